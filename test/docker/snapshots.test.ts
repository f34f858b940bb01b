import { expect, it, onTestFinished } from 'vitest';
import { checkSavedDatabases, hasDatabases } from '../integration/saved-databases.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { makePostgresImage, makeRedisImage, standInVersion } from './guide-images.ts';
import { engineAnswers, testEngine } from './test-engine.ts';

const title = 'snapshots of PostgreSQL and Redis in Docker';
const none = skipped(hasDatabases && (await engineAnswers()), title, 'no Docker, git, postgresql or redis-server');

it.skipIf(none)(`${title} bring every row back, also in a second worktree and on a new cluster`, async () => {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  await makePostgresImage(testEngine);
  await makeRedisImage(testEngine);
  await checkSavedDatabases(workspace, { version: standInVersion });
  await workspace
    .with({ folder: `${workspace.folder}/main` })
    .run('down', '--delete-data', '--json')
    .json();
  expect(await workspace.remains()).toEqual([]);
});
