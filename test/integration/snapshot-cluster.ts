// A cluster whose apps log the data that they start with, and the checks that its data and snapshots are whole.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { valueOr } from '#support/errors';
import { withSnapshotFile } from '../../src/features/snapshots/internal/file.ts';
import { listSavedVolumes } from '../../src/features/snapshots/internal/manifest.ts';
import { eventually } from '../support/eventually.ts';
import { listAgentFolders, listRunningTasks, listVolumeFolders, volumeApp, volumePod } from './volume-apps.ts';
import type { Workspace } from './workspace.ts';

export interface SnapshotCluster {
  workspace: Workspace;
  /** The state folder as this process sees it, and the cluster's name. */
  location: Pick<Workspace, 'stateHome' | 'cluster'>;
  /** How often the volumes were filled. */
  fillCount: number;
}

/** The data before a command: the labels of the volumes and of the snapshot, and the ids in the trash. */
export interface Baseline {
  label: string;
  savedLabel: string;
  trashIds: string[];
}

export const snapshotName = 'kept';
export const instanceCounts = { '/data/db': 2, '/data/pair': 1 };
const volumeCount = 4;
/** An upload of this size has several chunks. */
const padding = Buffer.alloc(1_100_000, '.');

const startLogOf = ({ workspace }: SnapshotCluster) => join(workspace.folder, 'starts.log');
const storeOf = ({ location }: SnapshotCluster) => join(location.stateHome, 'devcluster/.snapshots', location.cluster);
const listRows = (label: string) => Array.from({ length: volumeCount }, (_, i) => `rows:${label}:${i};`);

/** At each start, a task logs its id, what it finds in its own volumes, and what all volumes of the cluster contain. */
function defineApps(cluster: SnapshotCluster): object[] {
  const { environment, cluster: name } = cluster.workspace;
  const allRows = `${environment.XDG_STATE_HOME}/devcluster/${name}/nodes/*/data/mesos-agent/volumes/roles/data/*/rows`;
  const logStart = (ownRows: string) =>
    `echo "$MESOS_TASK_ID $(cat ${ownRows} 2>&1) $(cat ${allRows})" >> ${startLogOf(cluster)}; exec sleep 100000`;
  const pod = volumePod('/data/pair');
  const container = {
    ...pod.containers[0],
    exec: { command: { shell: logStart('a/rows b/rows') } },
  };
  const constraints = [
    ['node', 'LIKE', 'node-[12]'],
    ['node', 'UNIQUE'],
  ];
  const placement = { constraints: [{ fieldName: 'node', operator: 'IS', value: 'node-2' }] };
  return [
    volumeApp('/data/db', { instances: 2, constraints, cmd: logStart('data/rows') }),
    { ...pod, containers: [container], scheduling: { placement } },
  ];
}

/** Starts an app on node-1 and node-2, and a pod with two volumes on node-2, and saves a first snapshot. */
export async function startSnapshotCluster(
  workspace: Workspace,
  nodes: readonly { control: boolean }[],
  stateHome = workspace.stateHome,
): Promise<SnapshotCluster> {
  const cluster = { workspace, location: { stateHome, cluster: workspace.cluster }, fillCount: 0 };
  const apps = ['db.json', 'pair.json'];
  for (const [i, app] of defineApps(cluster).entries())
    writeFileSync(join(workspace.folder, apps[i]!), JSON.stringify(app));
  const config = join(workspace.folder, 'devcluster.yml');
  writeFileSync(config, JSON.stringify({ nodes, apps, samples: false }));
  await workspace.run('up', '--config', config, '--json').json();
  fillWithNewLabel(cluster);
  await workspace.run('snapshot', 'save', snapshotName, '--json').json();
  await expectRunningApps(cluster);
  return cluster;
}

function fillWithNewLabel(cluster: SnapshotCluster): string {
  const label = `fill-${++cluster.fillCount}`;
  for (const [i, folder] of listVolumeFolders(cluster.location).entries()) {
    writeFileSync(join(folder, 'rows'), listRows(label)[i]!);
    writeFileSync(join(folder, 'padding'), padding);
  }
  return label;
}

/** Gives the volumes data that neither the snapshot nor the trash has, and empties the log of starts. */
export function prepareBaseline(cluster: SnapshotCluster): Promise<Baseline> {
  const label = fillWithNewLabel(cluster);
  writeFileSync(startLogOf(cluster), '');
  const trashIds = listTrashFolders(cluster);
  return readSavedLabel(cluster).then((savedLabel) => ({ label, savedLabel, trashIds }));
}

const listNames = (folder: string) => valueOr(() => readdirSync(folder), []);

function listTrashFolders({ location }: SnapshotCluster): string[] {
  const trashes = listAgentFolders(location).map((agent) => join(agent, 'trash'));
  return trashes.flatMap((trash) => listNames(trash).map((id) => join(trash, id, 'data'))).filter(existsSync);
}

/** Expects the rows of all four volumes, with the same label. @returns that label */
function expectWholeRows(rows: readonly string[]): string {
  const label = rows[0]?.split(':')[1] ?? 'none';
  expect(rows).toEqual(listRows(label));
  return label;
}

function readRows(folder: string): string {
  expect(readFileSync(join(folder, 'padding')).equals(padding), `the padding in ${folder}`).toBe(true);
  return readFileSync(join(folder, 'rows'), 'utf8');
}

/** Expects that the volumes are whole. @returns the label of their data */
export function readLabel({ location }: SnapshotCluster): string {
  return expectWholeRows(listVolumeFolders(location).map(readRows));
}

/** Expects that a snapshot is whole, by the checks of a restore. @returns the label of its data */
export function readSavedLabel(cluster: SnapshotCluster, name = snapshotName): Promise<string> {
  // The reader resolves links, which fails for a path into another mount namespace.
  const copy = join(cluster.workspace.folder, 'copy.tar');
  writeFileSync(copy, readFileSync(join(storeOf(cluster), `${name}.tar`)));
  return withSnapshotFile(copy, async (reader) => {
    const rows: string[] = [];
    for (const volume of reader.manifest.apps.flatMap(listSavedVolumes)) {
      let archive = '';
      for await (const chunk of reader.readVolume(volume)) archive += chunk.toString('latin1');
      rows.push(/rows:.*?;/.exec(archive)?.[0] ?? 'none');
    }
    return expectWholeRows(rows.sort());
  });
}

/** Lists the partial files, staged data and journals. */
export function listLeftovers(cluster: SnapshotCluster): string[] {
  const { stateHome, cluster: name } = cluster.location;
  return [
    ...listNames(storeOf(cluster)).filter((file) => !file.endsWith('.tar')),
    ...listNames(join(stateHome, 'devcluster', name)).filter((file) => file.startsWith('snapshot-journal')),
    ...listAgentFolders(cluster.location)
      .map((agent) => join(agent, 'staged'))
      .filter(existsSync),
  ];
}

/** Waits until each app has as many instances as at first. @returns the ids of their tasks */
function expectRunningApps({ workspace }: SnapshotCluster): Promise<string[]> {
  return eventually(async () => {
    const tasks = await listRunningTasks(workspace);
    expect(Object.fromEntries(Object.entries(tasks).map(([id, { length }]) => [id, length]))).toEqual(instanceCounts);
    return Object.values(tasks).flat();
  });
}

/** Expects that no task has started with a missing volume, or while the volumes differed. @returns the starts */
function expectWholeStarts(cluster: SnapshotCluster): { task: string; label: string }[] {
  const lines = readFileSync(startLogOf(cluster), 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => {
    const [, task = '', all = ''] = /^(\S+) (?:rows:\S+;)+ (\S+)$/.exec(line) ?? expect.fail(`A task found: ${line}`);
    return { task, label: expectWholeRows(all.split(/(?<=;)/)) };
  });
}

/** Expects that the trash has got the former data as one complete removal for each app, or else nothing. */
async function expectTrash(cluster: SnapshotCluster, baseline: Baseline, isReplaced: boolean): Promise<void> {
  const added = listTrashFolders(cluster).filter((folder) => !baseline.trashIds.includes(folder));
  expect(added.map(readRows).sort()).toEqual(isReplaced ? listRows(baseline.label) : []);
  if (!isReplaced) return;
  type Listed = { removals: { app: string; state: string }[] };
  const { removals } = await cluster.workspace.run('trash', '--json').json<Listed>();
  const newest = removals.slice(0, 2).map(({ app, state }) => `${app} ${state}`);
  expect(newest.sort()).toEqual(['/data/db complete', '/data/pair complete']);
  await cluster.workspace.run('trash', 'empty', '--json').json();
}

/** Expects everything that must hold once a command has ended, or has been repaired. @returns what has changed */
export async function expectWholeCluster(cluster: SnapshotCluster, baseline: Baseline) {
  const tasks = await expectRunningApps(cluster);
  const [label, savedLabel] = [readLabel(cluster), await readSavedLabel(cluster)];
  expect([baseline.label, baseline.savedLabel]).toContain(label);
  expect([baseline.label, baseline.savedLabel]).toContain(savedLabel);
  const isRestored = label !== baseline.label;
  await eventually(() => {
    const restarted = expectWholeStarts(cluster).filter((start) => start.label === label);
    if (isRestored) expect(restarted.map(({ task }) => task)).toEqual(expect.arrayContaining(tasks));
  });
  await expectTrash(cluster, baseline, isRestored);
  expect(listLeftovers(cluster)).toEqual([]);
  return { isRestored, isSaved: savedLabel !== baseline.savedLabel };
}

/** The app has had one definition, so any version that `rollback` finds is one with 0 instances. */
export async function expectNoRollback({ workspace }: SnapshotCluster): Promise<void> {
  const { stdout } = await workspace.run('rollback', '/data/db', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'NO_EARLIER_VERSION' } });
}
