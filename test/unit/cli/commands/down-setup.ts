// Runs `down` on a stopped cluster whose volumes a test fills.
import { join } from 'node:path';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
import { createClusterOnDisk, listSavedRows } from '../../cluster/data/cluster-on-disk.ts';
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
