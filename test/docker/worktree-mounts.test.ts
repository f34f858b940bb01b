import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import Docker from 'dockerode';
import { expect, it, onTestFinished } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { createClusterContext } from '../../src/cluster/context.ts';
import { mayHaveOwnMounts } from '../../src/cluster/data/own-mounts.ts';
import { down } from '../../src/cluster/down.ts';
import { skipped } from '../support/skipped.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../support/worktrees.ts';
import { createDockerWorkspace, listClusterObjects } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = noGit || skipped(await engineAnswers(), 'own mounts of worktrees', 'no Docker engine answers');

it.skipIf(none)("gives a worktree's cluster a folder and a volume that last as long as its data", async () => {
  const workspace = await createDockerWorkspace();
  const [name, volume] = [`${workspace.cluster}-fix`, `rows-${workspace.cluster}`];
  const context = createClusterContext({
    env: workspace.environment,
    progress: noProgress,
    signal: AbortSignal.any([]),
  });
  const deleteCluster = () => down(context, name, { keepData: false, wait: true });
  onTestFinished(async () => {
    await deleteCluster();
    await workspace.close();
    await testEngine.call('DELETE', `/volumes/${volume}`);
  });
  await makeTinyImage(testEngine);
  const runOnSharedVolume = async (script: string): Promise<number> => {
    const HostConfig = { Binds: [`${volume}:/rows`], NetworkMode: 'none' };
    const container = await new Docker().createContainer({ Image: tinyImage, Cmd: ['sh', '-c', script], HostConfig });
    await container.start();
    return (await container.wait().finally(() => container.remove())).StatusCode;
  };
  await runOnSharedVolume(': >/rows/precious');
  const [uploads, main] = [join(workspace.folder, 'uploads'), join(workspace.folder, 'shop')];
  for (const folder of [uploads, main]) await mkdir(folder);
  await writeFile(join(uploads, 'precious'), '');
  const app = {
    ...{ id: '/web', cmd: 'trap exit TERM; sleep 1000 & wait', cpus: 0.1, mem: 32, portDefinitions: [] },
    container: {
      type: 'DOCKER',
      docker: { image: tinyImage, parameters: [{ key: 'volume', value: `${volume}:/rows` }] },
      volumes: [{ hostPath: uploads, containerPath: '/uploads', mode: 'RW' }],
    },
  };
  const prepare = [{ app: '/web', run: 'echo job >>/uploads/list; echo job >>/rows/list' }];
  const settings = {
    name: workspace.cluster,
    nodes: [{ ports: 4 }],
    samples: false,
    apps: ['web.json'],
    prepare,
  };
  await writeFile(join(main, 'web.json'), JSON.stringify(app));
  await writeFile(join(main, 'devcluster.yml'), JSON.stringify(settings));
  commitAndAddWorktrees(main, '../fix');
  const enter = (path: string) =>
    workspace.with({ folder: join(workspace.folder, path), env: { DEVCLUSTER_NAME: '' } });
  const [fix, moved] = [enter('fix'), enter('moved')];
  const listTasks = () => testEngine.withLabel(`devcluster.cluster=${name}`, 'devcluster.kind=task');

  const first = await fix.run('up');
  expect(first.code, first.stderr).toBe(0);
  expect(first.stderr).toContain(`gives /web an empty folder in place of ${uploads}.`);
  expect(first.stderr).toContain(`gives /web the empty Docker volume devcluster-${name}.volume.${volume}`);
  const tasks = await listTasks();
  expect(tasks).not.toEqual([]);
  const second = await fix.run('up');
  expect([second.code, second.stderr, await listTasks()]).toEqual([
    0,
    expect.not.stringMatching(/in place of|warning/),
    tasks,
  ]);
  expect(await fix.run('diff', '--json').json()).toMatchObject({ changes: [{ id: '/web', change: 'none' }] });
  await fix.spawn('job', 'run', '--app', '/web', '--', 'sh', '-c', 'echo run >>/uploads/list; echo run >>/rows/list');

  expect((await fix.run('down')).stdout).toContain('Kept for the next `up`: its host folders and Docker volumes.');
  runGit(main, 'worktree', 'move', '../fix', '../moved');
  await moved.run('up', '--json').json();
  for (const command of ['stop', 'start']) await moved.run(command, '--json').json();
  const { stdout } = await moved.spawn('exec', '/web', '--', 'cat', '/uploads/list', '/rows/list');
  expect(stdout).toMatch(/^(job\nrun\n(job\n)?){2}$/);

  await writeFile(join(context.records.paths.cluster(name).folder, 'cluster.json'), '{');
  expect(await mayHaveOwnMounts(context, name)).toBe(true);
  await deleteCluster();
  expect([await listClusterObjects(name), await mayHaveOwnMounts(context, name)]).toEqual([[], false]);
  expect(await readdir(uploads)).toEqual(['precious']);
  expect(await runOnSharedVolume('test "$(ls /rows)" = precious')).toBe(0);
});
