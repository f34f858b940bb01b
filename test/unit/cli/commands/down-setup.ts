// Runs `down` on a stopped cluster whose volumes a test fills.
import { join } from 'node:path';
import { vi } from 'vitest';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { openExpiringStore, openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
import { holdTime } from '../../../support/fake-time.ts';
import { createClusterOnDisk, listSavedRows } from '../../cluster/data/cluster-on-disk.ts';
import { enterForeground, runCommand, setTerminal } from '../stubbed-cluster.ts';

/** With `tee`, only stderr is a terminal. */
export type Caller = 'a terminal' | 'tee' | 'the background' | 'a script' | 'CI' | 'a terminal in CI';

export async function setUp(fields: Partial<PlannedRecord> = {}) {
  const setup = await createClusterOnDisk((record) => Object.assign(record, { phase: 'stopped' }, fields));
  const { cwd, env } = setup.project;
  holdTime();
  const run = async (line: string, caller: Caller = 'a script') => {
    if (caller === 'a script' || caller === 'CI') setTerminal(process.stderr, false);
    else enterForeground(caller !== 'the background');
    const written = { stdout: '', stderr: '', screen: '' };
    const { code } = await runCommand(
      { cwd, env: { ...env, ...(caller.endsWith('CI') && { CI: 'true' }) } },
      line.split(' '),
      {
        isTerminal: caller.startsWith('a terminal') || caller === 'the background',
        onOutput({ stdout, stderr }) {
          const screen = written.screen + stdout.slice(written.stdout.length) + stderr.slice(written.stderr.length);
          Object.assign(written, { stdout, stderr, screen });
          if (/skips this wait(, and saves no snapshot)?\.\n$/.test(stderr))
            setImmediate(() => vi.advanceTimersByTime(5000));
        },
      },
    );
    return { code, ...written };
  };
  const stores = { lasting: openSnapshotStore(env, 'test'), expiring: openExpiringStore(env, 'test') };
  const findSaved = () =>
    Object.entries(stores).flatMap(([kind, store]) => (listSavedRows(store).length > 0 ? kind : []));
  return { ...setup, run, stores, findSaved };
}

export type Setup = Awaited<ReturnType<typeof setUp>>;

export const locateRecord = (paths: Setup['paths']) => join(paths.cluster('test').folder, 'cluster.json');
export const countWaits = (stderr: string) => stderr.split('press Ctrl-C').length - 1;
