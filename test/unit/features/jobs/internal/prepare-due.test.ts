import { expect, it } from 'vitest';
import { isDue } from '../../../../../src/features/jobs/internal/prepare-due.ts';
import { createInputs } from '../../../../../src/features/jobs/internal/prepare-inputs.ts';
import { openPrepareRecord } from '../../../../../src/features/jobs/prepare-record.ts';
import { createFakeCluster } from '../../fake-data-cluster.ts';

const defineApp = (image: string, content: string) => ({
  id: '/api',
  container: { docker: { image } },
  labels: { 'devcluster.image': content, 'devcluster.image-ids': `${image}=sha256:1` },
});

it.each([
  ["isn't due if a save leaves it alone", true, defineApp('api:1', 'a'), false],
  ["isn't due for a new tag that it doesn't get", true, defineApp('api:2', 'a'), false],
  ['is due if it last ran with another image', true, defineApp('api:2', 'b'), true],
  ['is due if a deployment starts it', false, defineApp('api:1', 'a'), true],
])('the job of a stopped app %s', async (_, isKept, desired, expected) => {
  const { context, destination } = await createFakeCluster([]);
  const deployed = defineApp('api:1', 'a');
  Object.assign(destination.marathon, { app: async () => ({ ...deployed, instances: 0 }) });
  const app = { batch: { apps: [], groups: [] }, folder: context.cwd, startsInFolder: false, isKept };
  const inputsOf = (definition: typeof deployed) =>
    createInputs(context, destination, { ...app, definition, commands: [] });
  const record = openPrepareRecord(context, destination, '/api');
  await record.recordSuccess('migrate', await inputsOf(deployed).readState({ data: {}, volumes: [] }, undefined));
  expect(await isDue(record, 'migrate', inputsOf(desired), () => false)).toBe(expected);
});
