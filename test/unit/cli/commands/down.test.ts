// What `down` says and does beside its rule, which down-rule.test.ts has.
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { exitCodes } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { withClusterLock } from '../../../../src/cluster/state/lock.ts';
import { createRecordStore, type PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { decideDown } from '../../../../src/features/down/decide.ts';
import { planDown, runDown } from '../../../../src/features/down/down.ts';
import { predictFinalSave } from '../../../../src/features/snapshots/predict-final-save.ts';
import {
  createAgentFolder,
  createClusterOnDisk,
  stubFreeSpace,
  useUpstreamAgents,
  writeFile,
} from '../../cluster/data/cluster-on-disk.ts';
import { inScript, inTerminal } from '../../features/down-calls.ts';
import { createProject } from '../recorded-cluster.ts';
import { enterForeground, runCautiously, runCommand } from '../stubbed-cluster.ts';
import { type Caller, countWaits, locateRecord, type Setup, setUp } from './down-setup.ts';

beforeEach(() => stubFreeSpace(100));

const unknown = { isKnown: false, found: [], reason: 'its work_dir lies elsewhere' };

it('says in a terminal what `down --all` has done with each cluster', async () => {
  const { folder, run, project, paths, cluster } = await setUp();
  folder.addVolume('/db');
  await createRecordStore(project.env).write({
    ...cluster.record,
    name: 'empty',
    plan: { ...cluster.plan, name: 'empty', nodes: [] },
  });
  createAgentFolder(folder.path.replace(paths.cluster('test').folder, paths.cluster('lost').folder)).addVolume('/db');
  const { stdout, stderr } = await run('down --all', 'a terminal');
  expect(stdout.split('\n')).toEqual([
    'Removed empty. Its data is deleted.',
    'Removed test.',
    "The cluster 'lost' is removed. Its data is kept for the next `up`.",
    '`devcluster down -c lost --yes` deletes it.',
    '',
  ]);
  expect(stderr).toContain("No snapshot of 'lost' could be saved, so its data is kept. Its record is missing");
});

it('says that `down --all` has kept data, although it fails for another cluster', async () => {
  const { folder, run, paths } = await setUp();
  createAgentFolder(folder.path.replace(paths.cluster('test').folder, paths.cluster('lost').folder)).addVolume('/db');
  const { code, stderr } = await withClusterLock(paths, 'test', { command: 'up', wait: false }, () =>
    run('down --all', 'a terminal'),
  );
  expect([code, stderr]).toEqual([exitCodes.conflict, expect.stringContaining('so its data is kept')]);
});

it.each([
  'data/earlier',
  'earlier',
  'data/agents/earlier',
  'agents/earlier',
  'data/mesos-agent/earlier',
  '.',
  'volumes',
  'data/volumes/agent',
  'data/slaves/earlier',
])('keeps the data that an agent has left in the work_dir %s', async (workDir) => {
  const { run, paths } = await setUp();
  const { folder, dataDir } = paths.cluster('test').node('node-1');
  createAgentFolder(join(dataDir, 'mesos-agent')).addVolume('/current');
  const volume = createAgentFolder(join(folder, workDir)).addVolume('/db');
  expect((await run('down', 'a terminal')).stderr).toContain('node-1 has left data in an earlier work_dir');
  expect(existsSync(volume)).toBe(true);
  rmSync(locateRecord(paths));
  await run('down', 'a terminal');
  expect(existsSync(volume)).toBe(true);
});

it('says in its help that --yes skips the snapshot', async () => {
  const { stdout } = await runCommand(await createProject(), ['down', '--help']);
  expect(stdout).toMatch(/--yes +skip the snapshot/);
});

it.each([
  { what: 'a damaged record, which would stop `up`', text: '{', stays: false },
  { what: "a newer version's record", text: '{"format":2}', stays: true },
])('keeps the data beside $what, and that record: $stays', async ({ text, stays }) => {
  const { folder, run, paths } = await setUp();
  const volume = folder.addVolume('/db');
  writeFile(locateRecord(paths), text);
  await run('down', 'a terminal');
  expect([existsSync(volume), existsSync(locateRecord(paths))]).toEqual([true, stays]);
});

it('removes a cluster without a record and without data, and says nothing of snapshots', async () => {
  const { folder, run, paths } = await setUp();
  folder.addVolume('/db', { isEmpty: true });
  rmSync(locateRecord(paths));
  expect([(await run('down', 'a terminal')).stderr, existsSync(paths.root)]).toEqual([
    expect.not.stringContaining('napshot'),
    false,
  ]);
});

it.each<[string, Caller]>([
  ['down', 'a terminal'],
  ['down', 'a script'],
])('`%s` in %s says in four lines what it has saved, with the trash', async (line, caller) => {
  const { folder, run } = await setUp();
  folder.addVolume('/db');
  for (const app of ['/old', '/older']) folder.addRemoval(app);
  const { stdout, stderr } = await run(line, caller);
  const [, text] =
    /^((?:The|A copy of the) data.* is saved \(.*)/ms.exec(caller === 'a script' ? stderr : stdout) ?? [];
  expect(text?.split('\n').filter((each) => each && !each.includes('Removing'))).toHaveLength(4);
});

it.each(['down', 'down --all'])('`%s` in a script keeps the data after SIGTERM, and fails', async (line) => {
  const { folder, project, findSaved, cluster } = await setUp();
  const volume = folder.addVolume('/db');
  const records = createRecordStore(project.env);
  await records.write({ ...cluster.record, name: 'the-next', plan: { ...cluster.plan, name: 'the-next' } });
  const { code, stdout, stderr } = await runCommand(project, line.split(' '), {
    onOutput: ({ stderr }, interrupt) => stderr.includes('copy the volumes') && interrupt('SIGTERM'),
  });
  expect([code, stdout, existsSync(volume), findSaved()]).toEqual([130, '', true, []]);
  const kept = line === 'down' ? 'test' : 'test, the-next';
  expect(stderr).toContain(`The data of ${kept} is kept for the next \`up\`.`);
  expect((await records.read('the-next'))?.phase).toBe(line === 'down' ? 'stopped' : 'kept');
});

it('has the command wait for the removal that follows a save, in case of a signal', async () => {
  const { folder, project } = await setUp();
  folder.addVolume('/db');
  const pendingCleanups = new Set<Promise<unknown>>();
  const awaited: Record<string, boolean> = {};
  const steps = (titles: readonly string[]) => {
    for (const title of titles) awaited[title] = pendingCleanups.size > 0;
    return noProgress.steps(titles);
  };
  const context = {
    ...project,
    progress: { ...noProgress, steps },
    signal: new AbortController().signal,
    pendingCleanups,
  };
  await runDown(context, await planDown(context, inScript, { cluster: 'test' }), {
    wait: false,
    describeWayBack: () => '',
  });
  expect(awaited["Removing the cluster 'test'"]).toBe(true);
});

it.each(['down', 'down --all'])('`%s` finishes its removal after a signal, and names the snapshot', async (line) => {
  const { folder, project, findSaved } = await setUp();
  folder.addVolume('/db');
  const { code, stdout, stderr } = await runCommand(project, line.split(' '), {
    onOutput: ({ stderr }, interrupt) => stderr.includes('Removing the cluster') && interrupt('SIGTERM'),
  });
  expect([code, stdout, existsSync(folder.path), findSaved()]).toEqual([130, '', false, ['expiring']]);
  expect(stderr).toContain('snapshot restore undo-');
});

it('goes on to the next cluster after SIGTERM during the removal of a temporary one', async () => {
  const { project, cluster } = await setUp();
  const temporary = { name: 'temp', plan: { ...cluster.plan, name: 'temp' }, owner: { pid: process.pid } as never };
  await createRecordStore(project.env).write({ ...cluster.record, ...temporary });
  const onInterrupt = vi.fn();
  await runCommand(project, ['down', '--all'], {
    onOutput: ({ stderr }, interrupt) => stderr.includes("Removing the cluster 'temp'") && interrupt('SIGTERM'),
    onInterrupt,
  });
  expect(onInterrupt).toHaveBeenCalledWith(true);
});

it('keeps the data of a later cluster without a record after SIGTERM', async () => {
  const { folder, project, paths } = await setUp();
  folder.addVolume('/db');
  const unrecorded = createAgentFolder(
    folder.path.replace(paths.cluster('test').folder, paths.cluster('the-next').folder),
  );
  const volume = unrecorded.addVolume('/db');
  const { code, stderr } = await runCommand(project, ['down', '--all'], {
    onOutput: ({ stderr }, interrupt) => stderr.includes('copy the volumes') && interrupt('SIGTERM'),
  });
  expect([code, existsSync(volume)]).toEqual([130, true]);
  expect(stderr).toContain('The data of test, the-next is kept');
});

it.each([
  { localVolumes: [], outcome: 'deleted' },
  { localVolumes: [{ persistenceId: 'db#data#1' }], outcome: 'kept' },
])("with an upstream agent's own work_dir and the volumes $localVolumes, the data is $outcome", async (row) => {
  const tasks = [{ id: 'db.1', state: 'TASK_RUNNING', localVolumes: row.localVolumes }];
  const moveAgent = (record: PlannedRecord) => {
    useUpstreamAgents(record);
    record.plan.nodes[0]!.agentDir = '/var/lib/own';
  };
  const { project, cluster } = await createClusterOnDisk(moveAgent, { '/v2/apps': { apps: [{ id: '/db', tasks }] } });
  const data = { nodes: [{ node: 'node-1', volumes: unknown, trash: unknown }], removedNodes: [], secrets: unknown };
  const forecast = await predictFinalSave(project as never, cluster, data as never);
  const { reasonToKeep } = decideDown(inTerminal, { cluster: 'test', preview: { data: ['any volumes'], forecast } });
  expect(reasonToKeep ? 'kept' : 'deleted').toBe(row.outcome);
});

it.each<[string, string, string[]]>([
  ['a temporary cluster', 'down', []],
  ['a temporary cluster', 'down --all', []],
  ['a cluster of two checkouts', 'down --yes', ['lasting']],
  ['a cluster of two checkouts', 'down -c test', ['expiring']],
  ['a cluster of two checkouts', 'down --keep-data', []],
])('for %s, `%s` saves %j', async (kind, line, saves) => {
  const other = await createProject();
  const { folder, run, findSaved } = await setUp(
    kind.includes('temporary') ? { owner: { pid: process.pid } as never } : { configFolders: [other.cwd] },
  );
  folder.addVolume('/db');
  expect([(await run(line)).code, findSaved()]).toEqual([0, saves]);
});

it.each([
  ['down --json', (name: string) => ({ name: 'test', removed: true, undoSnapshot: name })],
  ['down --all --json', (name: string) => ({ removed: ['test'], undoSnapshot: { test: name } })],
])('`%s` names the snapshot, and has no countdown', async (line, toResult) => {
  const { folder, run, stores } = await setUp();
  folder.addVolume('/db');
  const { stdout, stderr } = await run(line, 'a terminal');
  const [name] = stores.expiring.listNames();
  expect([JSON.parse(stdout), countWaits(stderr)]).toEqual([toResult(name!), 0]);
  expect(stderr).toContain(`snapshot restore ${name}${line.includes('--all') ? ' -c test' : ''}\n`);
  expect(stderr).toContain('for up to 7 days.');
});

it('lists an expiring snapshot only in a terminal or with --all, and removes it by its name', async () => {
  const { folder, run, paths } = await setUp();
  folder.addVolume('/db');
  const { undoSnapshot } = JSON.parse((await run('down --json')).stdout);
  const isListed = async (line: string, caller?: Caller) => (await run(line, caller)).stdout.includes(undoSnapshot);
  expect([await isListed('snapshot list'), await isListed('snapshot list --json', 'a terminal')]).toEqual([
    false,
    false,
  ]);
  expect([await isListed('snapshot list', 'a terminal'), await isListed('snapshot list --all --json')]).toEqual([
    true,
    true,
  ]);
  expect((await run('snapshot list')).stderr).toContain('are left out; `devcluster snapshot list --all`');
  expect((await run('snapshot list --all')).stderr).toBe('');
  expect([(await run(`snapshot remove ${undoSnapshot}`)).code, existsSync(paths.root)]).toEqual([0, false]);
  expect((await run('snapshot list')).stderr).toBe('');
});

it('leads to an expiring snapshot from a mistyped name, and from another cluster', async () => {
  const { folder, run, stores } = await setUp();
  folder.addVolume('/db');
  const { undoSnapshot: name } = JSON.parse((await run('down --json')).stdout);
  for (const [line, hint] of [
    [`restore ${name.slice(0, -1)} -c test`, `Did you mean '${name}'?`],
    [`restore ${name} -c other`, `snapshot restore --file ${stores.expiring.pathOf(name)}`],
    [`remove ${name} -c other`, `snapshot remove ${name} -c test`],
    ['restore undo-1 -c other', 'snapshot list --all'],
    ['restore undo-1.tar -c other', 'write --file undo-1.tar'],
  ])
    expect(await run(`snapshot ${line}`)).toMatchObject({ code: 5, stderr: expect.stringContaining(hint!) });
});

it("names the project's folder in the way back, if it is called elsewhere", async () => {
  const { folder, project } = await setUp();
  folder.addVolume('/db');
  const { stderr } = await runCommand({ ...project, cwd: project.env.HOME }, ['down', '-c', 'test', '--json']);
  expect(stderr).toContain(`To restore it:\n  cd ${project.cwd} && devcluster up `);
});

it.each<[string, (setup: Setup) => void, RegExp]>([
  [
    'too little space',
    () => stubFreeSpace(0),
    /can't be undone\. The data needs.*\n.*\n.* start -c test\n.* snapshot save -c test/,
  ],
  [
    'an unreadable trash',
    ({ folder }) => writeFile(join(folder.path, 'trash'), ''),
    /can't cover the unreadable part of the trash on node-1/,
  ],
  [
    'a secret',
    ({ paths }) => writeFile(join(paths.cluster('test').secretsDir, 'KEY'), 'value'),
    /the secret KEY\nDeleting secrets can't be undone/,
  ],
  ['unreadable secrets', ({ paths }) => writeFile(paths.cluster('test').secretsDir, ''), /any secrets that it has/],
  ['a damaged record', ({ paths }) => writeFile(locateRecord(paths), '{'), /can't be listed.*\n.*can't be undone/],
])('names the loss from %s while Ctrl-C still keeps the data', async (_what, prepare, text) => {
  const setup = await setUp();
  const volume = setup.folder.addVolume('/db');
  prepare(setup);
  // Since stdout is no terminal, a failed save wouldn't keep the data.
  enterForeground();
  expect((await runCautiously(setup.project, 'down', '-c', 'test')).stderr).toMatch(text);
  expect([existsSync(volume), setup.findSaved()]).toEqual([true, []]);
});

it("keeps a volume that no snapshot can hold, if the countdown hasn't named it", () => {
  const forecast = { hasSnapshot: true, gaps: [], failures: [] };
  const found = { cluster: 'test', preview: { data: ['the volumes of /db'], forecast } };
  const { reasonToKeep } = decideDown(inTerminal, { ...found, save: { ...forecast, gaps: ['the volume of /late'] } });
  expect(reasonToKeep).toBe("Snapshots can't cover the volume of /late");
});
