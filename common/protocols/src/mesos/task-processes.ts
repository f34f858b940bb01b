/**
 * Finds the tasks of an embedded agent by the records in the sandboxes of its work folder, so that they can be listed,
 * paused or ended when the agent is gone.
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemCode } from '#support/errors';
import { listSubfolderNames, openRegularFile } from '#support/files/file-io';
import { identifyProcess, type ProcessIdentity, startTimeByPs } from '#support/processes/process';
import { parseTaskRecord, type TaskRecord, taskRecordFile } from './task-record.ts';

/** The path of an agent's journal. */
export function journalPath(workDir: string): string {
  return join(workDir, 'meta', 'journal');
}

/** The folder of a nested container in its executor's sandbox. */
export function nestedDirectory(executorDirectory: string, containerId: string): string {
  return join(executorDirectory, 'containers', containerId);
}

/**
 * This marker file in an agent's work folder says that the agent was stopped together with its tasks. At its next
 * start, the agent then knows that the tasks didn't end by themselves.
 */
const stopMarker = join('meta', 'stopped-with-tasks');

export async function writeStopMarker(workDir: string): Promise<void> {
  // A full disk must not keep a node from stopping.
  await writeFile(join(workDir, stopMarker), '').catch(() => {});
}

/** Removes the stop marker, which is only valid for one start. @returns whether there was one */
export async function takeStopMarker(workDir: string): Promise<boolean> {
  return rm(join(workDir, stopMarker))
    .then(() => true, ignoreMissing)
    .then((wasRemoved) => wasRemoved === true);
}

function ignoreMissing(error: unknown): void {
  if (systemCode(error) !== 'ENOENT') throw error;
}

/**
 * Converts a recorded identity to today's form. Outside of Linux, the task wrappers of older versions called `ps` in
 * English and in the system's time zone, since tasks don't get our TZ.
 * @returns the leader as `identifyProcess` returns it; if the leader has ended, with a start time that no process has
 */
function upgradeIdentity(leader: ProcessIdentity): ProcessIdentity {
  const { pid, startTime, utc } = leader;
  if (process.platform === 'linux' || utc !== undefined) return leader;
  const isStillRunning = startTimeByPs(pid, { TZ: undefined, LC_ALL: 'C' }) === startTime;
  return (isStillRunning && identifyProcess(pid)) || { pid, startTime: '' };
}

/** The record in a sandbox; undefined if there is none (yet). */
export async function readTaskRecord(sandbox: string): Promise<TaskRecord | undefined> {
  await using handle = await openRegularFile(join(sandbox, taskRecordFile)).catch(() => undefined);
  if (!handle) return undefined;
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(4096), 0, 4096, 0);
    const record = parseTaskRecord(buffer.toString('utf8', 0, bytesRead));
    return record && !record.end ? { leader: upgradeIdentity(record.leader) } : record;
  } catch {
    return undefined;
  }
}

/**
 * The records of all sandboxes in an agent's work folder, nested containers included. Unreadable folders are skipped.
 */
export async function findTaskRecords(workDir: string): Promise<{ sandbox: string; record: TaskRecord }[]> {
  const records: { sandbox: string; record: TaskRecord }[] = [];
  const visitSandbox = async (sandbox: string): Promise<void> => {
    const record = await readTaskRecord(sandbox);
    if (record) records.push({ sandbox, record });
    for (const name of await listSubfolderNames(join(sandbox, 'containers')))
      await visitSandbox(join(sandbox, 'containers', name));
  };
  for (const agent of await listSubfolderNames(join(workDir, 'slaves'))) {
    const frameworks = join(workDir, 'slaves', agent, 'frameworks');
    for (const framework of await listSubfolderNames(frameworks)) {
      const executors = join(frameworks, framework, 'executors');
      for (const executor of await listSubfolderNames(executors)) {
        const runs = join(executors, executor, 'runs');
        for (const run of await listSubfolderNames(runs)) await visitSandbox(join(runs, run));
      }
    }
  }
  return records;
}
