// Runs `down` on a stopped cluster whose volumes a test fills.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createRecordStore, type PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
import { createClusterOnDisk, writeFile } from '../../cluster/data/cluster-on-disk.ts';
import { writeSnapshotFile } from '../../features/snapshots/snapshot-files.ts';
import { enterForeground, runCommand, setTerminal } from '../stubbed-cluster.ts';

export type Caller = 'a terminal' | 'a script' | 'CI';

export async function setUp(fields: Partial<PlannedRecord> = {}) {
  const setup = await createClusterOnDisk((record) => Object.assign(record, { phase: 'stopped' }, fields));
  const { cwd, env } = setup.project;
  const run = (line: string, caller: Caller = 'a script') => {
    if (caller === 'a terminal') enterForeground();
    else setTerminal(process.stderr, false);
    const project = { cwd, env: { ...env, ...(caller === 'CI' && { CI: 'true' }) } };
    return runCommand(project, line.split(' '), { isTerminal: caller === 'a terminal' });
  };
  const readPhase = async () => (await createRecordStore(env).read('test'))?.phase;
  return { ...setup, run, readPhase, store: openSnapshotStore(env, 'test') };
}

export type Setup = Awaited<ReturnType<typeof setUp>>;

export const locateRecord = (paths: Setup['paths']) => join(paths.cluster('test').folder, 'cluster.json');

export const addSecret = ({ paths }: Setup, name: string) =>
  writeFile(join(paths.cluster('test').secretsDir, name), 'value');

/** Writes a snapshot as the `down` of 0.15.0 did on a day of March 2026. @returns its name */
export async function addSnapshotOfDown({ store }: Setup, day = '01'): Promise<string> {
  const name = `down-2026-03-${day}-140509`;
  mkdirSync(store.folder, { recursive: true });
  const header = { id: name, cluster: 'test', createdAt: `2026-03-${day}T14:05:09.000Z`, undo: {} };
  await writeSnapshotFile(store.pathOf(name), ['/db'], header);
  return name;
}
