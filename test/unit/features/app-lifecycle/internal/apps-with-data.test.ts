import { expect, it } from 'vitest';
import { fetchAppsWithData } from '../../../../../src/features/app-lifecycle/internal/apps-with-data.ts';
import { createApp, createFakeCluster } from '../../fake-data-cluster.ts';

async function fetchWhileUnreachable(hasSidecar: boolean) {
  const app = createApp('/db');
  const { session } = await createFakeCluster([app], { state: 'unreachable', hasSidecar });
  return fetchAppsWithData(session as never, [{ id: app.id, definition: app } as never]);
}

it('refuses a stop if an embedded agent is unreachable', async () => {
  await expect(fetchWhileUnreachable(false)).rejects.toMatchObject({ code: 'NODE_NOT_RUNNING' });
});

it('lets a stop go on if a sidecar is unreachable', async () => {
  expect(await fetchWhileUnreachable(true)).toEqual([]);
});
