/** @module-tag release */
// Kills `trash restore` at each of its steps. DEVCLUSTER_TEST_FAULTS=all tries both repairs after each.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { httpJson } from '#support/http/client';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { statePaths } from '../../src/runtime/paths.ts';
import { removeApps } from './cleanup.ts';
import { follow } from './lost-data.ts';
import { runWithPause } from './snapshot-fault-run.ts';
import { deploy, fillVolumes, listRunningTasks, readVolumes, volumePod } from './volume-apps.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
/** The data of the removed pod, and that of the new one on another node. */
let removedRows: string[];
let presentRows: string[];

const restore = ['trash', 'restore', '/data/old', '--as', '/data/new'];
const numberSteps = (kind: string, count: number) => Array.from({ length: count }, (_, i) => `${kind} ${i + 1}`);
const stepsBeforeSwap = [
  ...numberSteps('entry', 4),
  ...numberSteps('copy', 2),
  ...numberSteps('delete', 2),
  ...numberSteps('journal', 4),
  'stop 1',
];
const stepsFromSwap = [
  'entry 5',
  'entry 6',
  ...numberSteps('swap', 2),
  ...numberSteps('unmark', 2),
  'start 1',
  'close 1',
  'wait 1',
];
const steps = [...stepsBeforeSwap, ...stepsFromSwap];

function deployPod(id: string, node: string): Promise<void> {
  const placement = { constraints: [{ fieldName: 'node', operator: 'IS', value: node }] };
  return deploy(workspace, { ...volumePod(id), scheduling: { placement } });
}

const findJournal = () => statePaths(workspace.environment).cluster(workspace.cluster).snapshotJournal;
const killAt = (step: string, args = restore) =>
  runWithPause({ workspace }, args, { step, onPause: (child) => child.kill('SIGKILL') });
const listRemovals = async () =>
  (await workspace.run('trash', '--json').json<{ removals: { id: string }[] }>()).removals;

async function expectRestored(): Promise<void> {
  expect(readVolumes(workspace)).toEqual(removedRows);
  expect((await listRunningTasks(workspace))['/data/new']).toHaveLength(1);
  const removals = await listRemovals();
  expect(removals).toMatchObject([{ app: '/data/new', reason: 'replaced', state: 'complete' }]);
  expect((await workspace.run('status')).stderr).not.toContain('interrupted');
  await workspace.run('trash', 'restore', '/data/new', '--id', removals[0]!.id, '--json').json();
  expect(readVolumes(workspace)).toEqual(presentRows);
}

beforeAll(async () => {
  workspace = await createWorkspace();
  const config = { samples: false, nodes: [{ control: true }, { control: false }] };
  writeFileSync(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
  await workspace.run('up', '--json').json();
});
afterAll(() => workspace.close());

beforeEach(async () => {
  await workspace.run('start', '--json').json();
  await removeApps(workspace);
  for (const { id } of await listRemovals()) await workspace.run('trash', 'empty', '--id', id, '--json').json();
  await deployPod('/data/old', 'node-1');
  removedRows = fillVolumes(workspace, 'removed');
  await workspace.run('remove', '/data/old', '--json').json();
  await listRemovals();
  await deployPod('/data/new', 'node-2');
  presentRows = fillVolumes(workspace, 'present');
});

it('has no steps that the kills leave out', async () => {
  const { stderr } = await runWithPause({ workspace }, restore, { step: 'close 1', onPause() {} });
  expect([...stderr.matchAll(/\[step: (.*)\]/g)].map(([, step]) => step).sort()).toEqual(steps.toSorted());
  await expectRestored();
});

const selectSteps = (parity: number) =>
  steps.filter((_, i) => process.env.DEVCLUSTER_TEST_FAULTS === 'all' || i % 2 === parity);

it.for(selectSteps(0))('succeeds when it is repeated after a kill at %s', async (step) => {
  await killAt(step);
  await workspace.run(...restore, '--json').json();
  await expectRestored();
});

it.for(selectSteps(1))('is undone or finished by `start` after a kill at %s', async (step) => {
  await killAt(step);
  await workspace.run('start', '--json').json();
  if (stepsBeforeSwap.includes(step)) {
    expect(readVolumes(workspace)).toEqual(presentRows);
    expect((await listRunningTasks(workspace))['/data/new']).toHaveLength(1);
  } else expect(readVolumes(workspace)).toEqual(removedRows);
  await workspace.run(...restore, '--json').json();
  await expectRestored();
});

it.for(['stop 1', 'entry 5'])('keeps its data from `trash empty` after a kill at %s', async (step) => {
  await killAt(step);
  expect((await workspace.run('apps')).stderr).toMatch(/interrupted `trash restore`.*`devcluster start`/);
  await follow(workspace, await workspace.run('trash', 'empty'), /^trash restore \/data\/old .* --as \/data\/new/);
  await expectRestored();
});

it('succeeds by the command that `trash empty` suggests between two swaps', async () => {
  await killAt('swap 1');
  await follow(workspace, await workspace.run('trash', 'empty'), /^trash restore/);
  expect(readVolumes(workspace)).toEqual(removedRows);
});

it("doesn't count data that was deleted between two swaps as restored", async () => {
  await killAt('swap 1');
  for (const { id } of await listRemovals()) await workspace.run('trash', 'empty', '--id', id, '--json').json();
  const { stderr } = await workspace.run('start');
  expect(stderr).toMatch(/has left the trash.*scale \/data\/new 1/);
  expect(stderr).not.toContain('now has');
  expect((await workspace.run(...restore)).code).toBe(5);
});

it('remembers the real data of an app that an undone restore has left on empty volumes', async () => {
  await workspace.run('remove', '/data/new', '--json').json();
  await killAt('stop 1', ['trash', 'restore', '/data/old']);
  await workspace.run('start', '--json').json();
  await workspace.run('trash', 'empty', '--json').json();
  fillVolumes(workspace, 'fresh');
  await workspace.run('remove', '/data/old', '--json').json();
  await workspace.run('trash', 'restore', '/data/old', '--json').json();
  expect(readVolumes(workspace)).toEqual(removedRows);
});

it('finishes a restore from the nested journal of 0.14.0', async () => {
  await killAt('swap 1');
  const trashRestore = JSON.parse(readFileSync(findJournal(), 'utf8'));
  writeFileSync(findJournal(), JSON.stringify({ command: 'restore', apps: [], trashRestore }));
  await workspace.run('start', '--json').json();
  expect(readVolumes(workspace)).toEqual(removedRows);
});

it('keeps the volumes together if the pod is removed between two marks', async () => {
  const { endpoints } = await workspace.run('status', '--json').json<StatusDocument>();
  await killAt('entry 5');
  await httpJson(`${endpoints?.marathon}/v2/pods/data/new`, { method: 'DELETE' });
  await listRemovals();
  await workspace.run('trash', 'restore', '/data/new', '--json').json();
  expect(readVolumes(workspace)).toEqual(removedRows);
});

it('lets other commands lock the cluster while it waits for the app', async () => {
  const onPause = () => workspace.run('up', '--json').json();
  expect((await runWithPause({ workspace }, restore, { step: 'wait 1', onPause })).code).toBe(0);
});

it('goes on from the marks between two swaps, which is all that earlier releases left', async () => {
  await killAt('swap 1');
  rmSync(findJournal());
  await workspace.run('trash', 'restore', '/data/new', '--json').json();
  await expectRestored();
});

it("keeps the volumes together if the pod is removed through Marathon's API between two swaps", async () => {
  const { endpoints } = await workspace.run('status', '--json').json<StatusDocument>();
  await killAt('swap 1');
  await httpJson(`${endpoints?.marathon}/v2/pods/data/new`, { method: 'DELETE' });
  await listRemovals();
  await follow(workspace, await workspace.run('start'), /^trash restore \/data\/new$/);
  expect(readVolumes(workspace)).toEqual(removedRows);
});
