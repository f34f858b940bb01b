import { appendFile, realpath, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { fileChangesPath, type KnownFile } from '#protocols/mesos/file-changes';
import { setScene, type TestAgent } from './harness.ts';

let agent: TestAgent;
let sandbox: string;

beforeAll(async () => {
  const scene = await setScene();
  agent = await scene.start();
  scene.master.launch('quiet', 'exec sleep 600');
  await scene.master.update('quiet', 'TASK_RUNNING');
  sandbox = await realpath(join(scene.work.path, 'slaves/latest/frameworks/framework-1/executors/quiet/runs/latest'));
  return scene.close;
});

const waitForChanges = async (...files: KnownFile[]) => (await agent.post(fileChangesPath, { files })).json;
const know = (name: string, size: number) => ({ path: join(sandbox, name), size });

test('responds when a file grows, and names only that file', async () => {
  const [growing, same, missing] = [know('growing', 3), know('same', 3), know('missing', 0)];
  for (const { path } of [growing, same]) await writeFile(path, 'one');
  const changed = waitForChanges(growing, same, missing);
  // The agent has measured the files of the first request by the time that it responds to a later one.
  await waitForChanges(growing, same, missing, know('same', 1));
  await appendFile(growing.path, 'two');
  expect(await changed).toEqual([growing.path]);
});

test('reports a file that was truncated', async () => {
  const file = know('truncated', 100);
  await writeFile(file.path, 'one');
  expect(await waitForChanges(file)).toEqual([file.path]);
});

test('takes a file outside of the sandboxes for a missing one', async () => {
  await symlink(import.meta.filename, join(sandbox, 'link'));
  const gone = know('gone', 1);
  expect(await waitForChanges({ path: import.meta.filename, size: 0 }, know('link', 0), gone)).toEqual([gone.path]);
});

test.each([{}, { files: [{ path: 1, size: 0 }] }])('rejects the body %j', async (body) => {
  expect((await agent.post(fileChangesPath, body)).status).toBe(400);
});
