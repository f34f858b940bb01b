/** @module-tag release */
// Interrupts saves and restores by signals and lost nodes. snapshot-fault-cases.ts chooses the steps.
import type { ChildProcess } from 'node:child_process';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { httpJson } from '#support/http/client';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { statePaths } from '../../src/runtime/paths.ts';
import { killNode } from '../../src/runtime/process/lifecycle.ts';
import { eventually } from '../support/eventually.ts';
import type { SpawnedCommand } from './shell.ts';
import {
  expectWholeCluster,
  prepareBaseline,
  readLabel,
  readSavedLabel,
  type SnapshotCluster,
  startSnapshotCluster,
} from './snapshot-cluster.ts';
import { selectCases, steps } from './snapshot-fault-cases.ts';
import { commandLines, resetApps, runWithPause, testFault } from './snapshot-fault-run.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
let cluster: SnapshotCluster;

afterEach(({ task }) => (task.result?.state === 'fail' ? resetApps(cluster) : undefined));

/** Gives the tests of a suite a cluster, whose first two nodes have the volumes. */
function useCluster(nodes: readonly { control: boolean }[]): void {
  beforeAll(async () => {
    workspace = await createWorkspace();
    cluster = await startSnapshotCluster(workspace, nodes);
  });
  afterAll(() => workspace.close());
}

const pressCtrlC = (command: ChildProcess) => command.kill('SIGINT');
const killCommand = (command: ChildProcess) => command.kill('SIGKILL');

/** `node kill` would wait for the lock that the paused command holds. */
const loseNode = (name: string) => killNode(statePaths(workspace.environment).cluster(workspace.cluster).node(name));

function findMarathonLeader(): Promise<string> {
  return eventually(async () => {
    const { nodes } = await workspace.run('status', '--json').json<StatusDocument>();
    const leader = nodes.find(({ services }) => services.some((each) => each.component === 'marathon' && each.leader));
    return leader?.name ?? expect.fail('Marathon has no leader');
  });
}

const title = 'the old or the new data is whole after $fault at $step of a $operation';

describe('when a node fails', () => {
  // The volumes are on nodes of their own, so that losing one of them and losing a leader are different faults.
  useCluster([false, false, true, true, true].map((control) => ({ control })));

  it.for(selectCases('a lost node'))(title, (each) => testFault(cluster, each, { begin: () => loseNode('node-2') }));
  it.for(selectCases('a lost leader'))(title, async (each) => {
    const leader = await findMarathonLeader();
    await testFault(cluster, each, { begin: () => loseNode(leader) });
  });
});

describe('when the command is interrupted', () => {
  useCluster([{ control: true }, { control: false }]);

  it.for(selectCases('Ctrl-C'))(title, (each) => testFault(cluster, each, { begin: pressCtrlC }));

  it.for(selectCases('kill -9'))(title, (each) => testFault(cluster, each, { begin: killCommand }));

  it.for(['save', 'restore'] as const)('a %s has no steps that the faults leave out', async (operation) => {
    const baseline = await prepareBaseline(cluster);
    const { code, stderr } = await runWithPause(cluster, commandLines[operation], { step: 'wait 1', onPause() {} });
    // All nodes discard their staged data at once, which counts as one step.
    const reached = [...stderr.matchAll(/\[step: (?!discard [2-9])(.*)\]/g)].map(([, step]) => step);
    expect([code, reached.sort()]).toEqual([0, steps[operation].toSorted()]);
    const changes = await expectWholeCluster(cluster, baseline);
    expect(changes).toEqual({ isSaved: operation === 'save', isRestored: operation === 'restore' });
  });

  it.for([['up'], ['deploy', 'pair.json'], ['scale', '/data/db', '2'], commandLines.restore])(
    '`%s` first finishes a restore that was killed between two volumes',
    async (args) => {
      const baseline = await prepareBaseline(cluster);
      await runWithPause(cluster, commandLines.restore, { step: 'swap 1', onPause: killCommand });
      await workspace.run(...args, '--json').json();
      expect(await expectWholeCluster(cluster, baseline)).toMatchObject({ isRestored: true });
    },
  );

  it("the repair names an app that was started through Marathon's API between two of its volumes", async () => {
    const { endpoints } = await workspace.run('status', '--json').json<StatusDocument>();
    await prepareBaseline(cluster);
    await runWithPause(cluster, commandLines.restore, { step: 'swap 1', onPause: killCommand });
    await httpJson(`${endpoints?.marathon}/v2/apps/data/db`, { method: 'PUT', json: { instances: 2 } });
    expect((await workspace.run('start')).stderr).toMatch(/\/data\/db was changed .* Restore again/);
    await workspace.run(...commandLines.restore, '--json').json();
    await workspace.run('trash', 'empty', '--json').json();
    expect(readLabel(cluster)).toBe(await readSavedLabel(cluster));
  });

  it('a `deploy` during a save waits for it, and both succeed', async () => {
    const baseline = await prepareBaseline(cluster);
    let deploying: SpawnedCommand | undefined;
    const startDeploy = async () => {
      deploying = workspace.spawn('deploy', 'db.json', '--json');
      await deploying.waitForOutput('waiting for another command');
    };
    const saved = await runWithPause(cluster, commandLines.save, { step: 'download 2', onPause: startDeploy });
    await deploying?.json();
    expect(saved.code).toBe(0);
    expect(await expectWholeCluster(cluster, baseline)).toMatchObject({ isSaved: true });
  });
});
