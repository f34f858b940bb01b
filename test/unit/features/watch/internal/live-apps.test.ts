import { dirname } from 'node:path';
import { expect, it, vi } from 'vitest';
import { selectLiveApps } from '../../../../../src/features/watch/internal/live-apps.ts';
import { createLiveState } from '../../../../../src/features/watch/internal/live-state.ts';
import { recordProgress } from '../../recorded-progress.ts';

/** Two items build the same image from the folder above this one, and only that of /web has `live`. */
function createPlanner({ isVisible }: { isVisible: boolean }) {
  const { progress, warnings } = recordProgress();
  const build = [{ app: '/web', live: { folders: { internal: '/app' } } }, { app: '/worker' }];
  const imageSet = {
    context: { cwd: dirname(import.meta.dirname), progress },
    local: { build },
    names: new Map(build.map((_, index) => [`build[${index}]`, 'shop:1'])),
  };
  const apps = build.map(({ app }) => ({ id: app, container: { docker: { image: 'shop:1' } } }));
  const cluster = { runtime: { docker: { seesFolder: async () => isVisible } } };
  const planner = { destination: { cluster }, files: { add: vi.fn() }, live: createLiveState() };
  const isolation = { apps: new Map(), attempt: (_errors: unknown, _key: string, work: () => unknown) => work() };
  const loaded = { definitions: [{ apps, groups: [] }], imageSet };
  const listLiveIds = async () => [
    ...(await selectLiveApps(planner as never, loaded as never, isolation as never)).keys(),
  ];
  return { listLiveIds, warnings };
}

it('gives live folders only to the app of their item, although another one has the same image', async () => {
  const { listLiveIds, warnings } = createPlanner({ isVisible: true });
  expect([await listLiveIds(), warnings]).toEqual([['/web'], []]);
});

it("gives no app live folders if the Docker daemon doesn't have the files, and says so once", async () => {
  const { listLiveIds, warnings } = createPlanner({ isVisible: false });
  expect([await listLiveIds(), await listLiveIds()]).toEqual([[], []]);
  expect(warnings).toEqual([expect.stringContaining('each save builds the image')]);
});
