// Runs `down` on a stopped cluster whose volumes a test fills.
import { join } from 'node:path';
import { createRecordStore, type PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
import { createAgentFolder, createClusterOnDisk, listSavedRows } from '../../cluster/data/cluster-on-disk.ts';
import { enterForeground, runCommand, setTerminal } from '../stubbed-cluster.ts';

/** With `tee`, only stderr is a terminal. */
export type Caller = 'a terminal' | 'tee' | 'a script' | 'CI';

export async function setUp(fields: Partial<PlannedRecord> = {}) {
  const setup = await createClusterOnDisk((record) => Object.assign(record, { phase: 'stopped' }, fields));
  const { cwd, env } = setup.project;
  const run = (line: string, caller: Caller = 'a script') => {
    if (caller === 'a script' || caller === 'CI') setTerminal(process.stderr, false);
    else enterForeground();
    const project = { cwd, env: { ...env, ...(caller === 'CI' && { CI: 'true' }) } };
    return runCommand(project, line.split(' '), { isTerminal: caller === 'a terminal' });
  };
  const store = openSnapshotStore(env, 'test');
  return { ...setup, run, store, listSaved: () => listSavedRows(store) };
}

export type Setup = Awaited<ReturnType<typeof setUp>>;

export const locateRecord = (paths: Setup['paths']) => join(paths.cluster('test').folder, 'cluster.json');

/** Fills the cluster again and removes it. @returns the command's output and the snapshot's name */
export async function fillAndRemove({ project, cluster, folder, run }: Setup) {
  await createRecordStore(project.env).write(cluster.record);
  createAgentFolder(folder.path).addVolume('/db');
  const { stdout, stderr } = await run('down');
  return { stderr, name: /snapshot restore (\S+)/.exec(stdout)![1]! };
}
