// Interrupts a snapshot command at one of its steps, repairs the cluster as the output advises, and checks the result.

import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { timeoutUnderTest } from '../support/deadline.ts';
import { follow } from './lost-data.ts';
import type { Result } from './shell.ts';
import {
  expectNoRollback,
  expectWholeCluster,
  instanceCounts,
  listLeftovers,
  prepareBaseline,
  type SnapshotCluster,
  snapshotName,
} from './snapshot-cluster.ts';
import type { Fault, FaultCase, Operation } from './snapshot-fault-cases.ts';

const preload = fileURLToPath(new URL('pause-at-step.cjs', import.meta.url));

export const commandLines: Record<Operation, string[]> = {
  save: ['snapshot', 'save', snapshotName, '--force'],
  restore: ['snapshot', 'restore', snapshotName],
};

export interface Pause {
  step: string;
  /** Is called while the command is blocked at the step. */
  onPause(command: ChildProcess): unknown;
}

/** Runs a command that must reach the step. Its stderr has a line for each of its steps. */
export async function runWithPause(
  { workspace }: Pick<SnapshotCluster, 'workspace'>,
  args: string[],
  pause: Pause,
): Promise<Result> {
  const { step, onPause } = pause;
  const resumeFile = join(workspace.folder, `resume-${randomUUID()}`);
  const env = { NODE_OPTIONS: `--require "${preload}"`, PAUSE_STEP: step, RESUME_FILE: resumeFile };
  const { child, ended, waitForOutput } = workspace.with({ env }).spawn(...args);
  onTestFinished(() => void child.kill('SIGKILL'));
  let stderr = '';
  child.stderr?.on('data', (chunk) => {
    stderr += chunk;
  });
  onTestFailed(() => console.log(`devcluster ${args.join(' ')}\n${stderr}`));
  await waitForOutput(`[step: ${step}]`);
  await onPause(child);
  writeFileSync(resumeFile, '');
  return ended;
}

interface FaultActions {
  begin(command: ChildProcess): unknown;
  /** Does what the user has to do before any command can help. */
  end?(): unknown;
}

/**
 * A command that waits for a lost node or a full disk gives up after this time, and may fail for that reason anyway.
 * The preload stops the command's clock until the step.
 */
const shortTimeout = ['--timeout', timeoutUnderTest('3')];

export async function testFault(cluster: SnapshotCluster, faultCase: FaultCase, actions: FaultActions): Promise<void> {
  const { operation, step, fault } = faultCase;
  const { workspace } = cluster;
  const baseline = await prepareBaseline(cluster);
  const args = [...commandLines[operation], ...(fault === 'Ctrl-C' || fault === 'kill -9' ? [] : shortTimeout)];
  const result = await runWithPause(cluster, args, { step, onPause: actions.begin }).finally(actions.end);

  if (fault === 'kill -9') await repairAfterKill(cluster);
  else if (fault === 'Ctrl-C') expect(result.stderr).not.toMatch(/ start`/);
  else if (/ start`/.test(result.stderr)) await follow(workspace, result, /^start/);
  else await expectNoRepairIsNeeded(cluster, fault, result);

  const { isSaved, isRestored } = await expectWholeCluster(cluster, baseline);
  const [isDone, isOtherDone] = operation === 'save' ? [isSaved, isRestored] : [isRestored, isSaved];
  expect(isOtherDone).toBe(false);
  if (result.code === 0 || /The snapshot is saved|The data is restored|finishes the restore/.test(result.stderr))
    expect(isDone, 'the output says that the job is done').toBe(true);
  if (fault === 'Ctrl-C' && isRestored) expect(result.stderr).toMatch(/The data is restored.*trash restore \S+ --id/s);
  if (/Nothing was saved|No data was changed|Nothing was changed/.test(result.stderr))
    expect(isDone, 'the output says that nothing was done').toBe(false);
  expect(result.code, 'the exit code of an unexpected error').not.toBe(1);
  await expectNoRollback(cluster);
}

/** A killed command can't print anything, so `apps` and `status` must name the repair if one is needed. */
async function repairAfterKill(cluster: SnapshotCluster): Promise<void> {
  const { workspace } = cluster;
  if (listLeftovers(cluster).length === 0) return;
  const [apps, status] = await Promise.all([workspace.run('apps'), workspace.run('status')]);
  for (const { stderr } of [apps, status]) expect(stderr).toMatch(/interrupted `snapshot .*`devcluster start`/);
  await follow(workspace, apps, /^start/);
}

/** A command that names no repair must have finished, although the cluster may still have to recover from the fault. */
async function expectNoRepairIsNeeded(cluster: SnapshotCluster, fault: Fault, { code }: Result): Promise<void> {
  if (fault === 'a lost node') expect(code, 'the exit code without a named repair').toBe(0);
  expect(listLeftovers(cluster), 'leftovers without a named repair').toEqual([]);
  // Without a journal, `start` only starts the nodes. So apps that were left stopped fail the later checks.
  if (fault !== 'a full disk') await cluster.workspace.run('start', '--json').json();
}

/** Leaves a working cluster to the next test after a failure. */
export async function resetApps({ workspace }: SnapshotCluster): Promise<void> {
  await workspace.run('start');
  for (const [id, count] of Object.entries(instanceCounts)) await workspace.run('scale', id, String(count), '--force');
  await workspace.run('trash', 'empty');
}
