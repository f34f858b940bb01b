import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { formatAppsTable } from '../../../../src/cli/commands/apps.ts';
import { formatStatusLines } from '../../../../src/cli/deploying/status-lines.ts';
import { formatHeadline } from '../../../../src/cli/status/app-sections.ts';
import { summarizeAppStatus } from '../../../../src/cli/status/app-status.ts';
import { formatDiagnoses } from '../../../../src/cli/status/text.ts';
import { renderStatusScreen } from '../../../../src/cli/status/watch-screen.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import type { LostNodes } from '../../../../src/components/outage.ts';
import { healths, matches } from '../../../../src/console/model/app-list.ts';
import { createNodeFinder } from '../../../../src/console/model/down-nodes.ts';
import { describeInstanceCount, needsAttention, summarizeWorkload } from '../../../../src/console/model/workloads.ts';
import type { WorkloadState } from '../../../../src/features/app-state/judge.ts';
import { toListedApp } from '../../../../src/features/app-state/listing.ts';
import { readWorkloadStates, type StateQuery } from '../../../../src/features/app-state/read.ts';
import { formatReason } from '../../../../src/features/diagnosis/text.ts';
import { summarizeStatus } from '../../../../src/features/watch/internal/summarize-status.ts';
import { waitForApp } from '../../../../src/fixture/cluster/cluster.ts';
import { awaitPods, readGroup, restoreGroup } from '../../../../src/fixture/reset/apps.ts';
import { recorded, replayCluster, replayForLibrary } from './recorded-cluster.ts';

beforeEach(() => void vi.setSystemTime(recorded.at));
afterEach(() => void vi.useRealTimers());

const style = createStyle(false);
const space = { columns: 300, rows: 40 };
const killedNodes: LostNodes = new Set(['node-3']);
const nodes = recorded.addresses.map((address, i) => ({ name: `node-${i + 1}`, address, down: i === 2 }));
const findNode = createNodeFinder(nodes, new Map());
const toCells = (line = '') => line.split(/ {2,}/);

async function read(id: string, query: StateQuery = {}, cluster = replayCluster()): Promise<WorkloadState> {
  return (await readWorkloadStates(cluster, { isSelected: (each) => each === id, ...query }))[0]!;
}

function toRow(state: WorkloadState, lost = killedNodes) {
  return { state, document: toListedApp(state, (host) => ({ host, node: findNode(host)?.name }), lost) };
}

function showInApps(state: WorkloadState, isTerminal = true, lost = killedNodes): string {
  const [, line] = formatAppsTable([toRow(state, lost)], false, style, isTerminal).split('\n');
  return toCells(line).slice(1, 3).join(' ');
}

const showInStatus = ({ diagnosis }: WorkloadState) => (diagnosis ? formatDiagnoses([diagnosis], style)[0]![0] : '');

function showInAppStatus(state: WorkloadState): string {
  const inputs = { row: toRow(state), cluster: { nodes: [] }, version: undefined, volumes: [], secrets: [] };
  return toCells(formatHeadline(summarizeAppStatus({ ...inputs, incidentSearch: 'complete' }, recorded.at), style))[1]!;
}

function showOnScreen(state: WorkloadState): string {
  const lines = renderStatusScreen(
    { status: { name: 'a', state: 'running', nodes: [] }, apps: [state] },
    { ...space, clean: String },
    style,
  );
  const [mark, , count] = toCells(lines.at(-2));
  return `${mark} ${count}`;
}

function showInWatch(state: WorkloadState): string {
  const inputs = { name: 'a', isMarathonResponding: true, saveState: { apps: new Map() }, incidents: [] };
  const [line = ''] = formatStatusLines(
    summarizeStatus({ ...inputs, apps: [{ ...state, url: undefined }] }, recorded.at),
    space,
    style,
  );
  return `${line[0]} ${toCells(line)[1]}`;
}

/** A `!` stands for the list of apps that need attention, and the brackets have the health filter that finds it. */
function showInConsole({ workload, diagnosis }: WorkloadState): string {
  const summary = summarizeWorkload(workload, { diagnosis, deployments: recorded.deployments, findNode });
  const filters = healths
    .slice(1)
    .filter((health) => matches(summary, { text: '', conditions: [], health, label: '', group: '/' }));
  return `${summary.condition}${needsAttention(summary) ? '!' : ''} [${filters}] ${describeInstanceCount(summary)}`;
}

/** Returns the cause in the error. A wait that has to time out is kept short. */
async function runWaitFor({ workload: { id }, diagnosis }: WorkloadState): Promise<string> {
  return waitForApp(await replayForLibrary(id), id, { timeoutMs: diagnosis ? 50 : 30_000 }).then(
    () => 'resolves',
    ({ message }) => /exited with \d|unhealthy(?=: `)|no node|unreachable/.exec(message)?.[0] ?? message,
  );
}

/** Runs the wait of a reset to an unchanged definition. That wait trusts Marathon, and asks no agent. */
async function runReset({ workload: { id } }: WorkloadState): Promise<string> {
  const access = await replayForLibrary(id);
  const options = { timeoutMs: 0, signal: new AbortController().signal };
  return restoreGroup(access, await readGroup(access.marathon, '/'), options)
    .then(() => awaitPods(access, [id], options))
    .then(
      () => 'resolves',
      (error) => error.code ?? error,
    );
}

const surfaces = [
  showInApps,
  showInStatus,
  showInAppStatus,
  showOnScreen,
  showInWatch,
  runWaitFor,
  runReset,
  showInConsole,
];

// biome-ignore format: the columns are aligned.
const createTable = (resetIfFinished: string) => [
  // state           apps               status  status APP   status --watch  deploy --watch     waitFor          reset            console
  ['healthy',        '1/1 1 healthy',   '',     'running',   '✔ 1/1',        '✔ running',       'resolves',      'resolves',      'running [healthy] 1 of 1 healthy'],
  ['crashing',       '0/1 –',           '✖',    'crashing',  '✖ 0/1',        '✖ crashing',      'exited with 3', 'RESET_TIMEOUT', 'crashing! [unchecked] 0 of 1 running'],
  ['unhealthy',      '1/1 1 unhealthy', '✖',    'unhealthy', '✖ 1/1',        '✖ unhealthy',     'unhealthy',     'RESET_TIMEOUT', 'unhealthy! [unhealthy] 0 of 1 healthy'],
  ['finished',       '0/1 –',           '·',    'finished',  '· 0/1',        '· finished',      'exited with 0', resetIfFinished, 'finished [unchecked] 0 of 1 running'],
  ['too-large',      '0/1 0 healthy',   '✖',    'waiting',   '✖ 0/1',        '! waiting',       'no node',       'RESET_TIMEOUT', 'waiting! [] 0 of 1 healthy'],
  ['stopped',        '0/0 0 healthy',   '',     'stopped',   '· 0/0',        '· stopped',       'resolves',      'resolves',      'stopped [] 0 of 0 healthy'],
  ['on-killed-node', '0/1 0 healthy',   '…',    'waiting',   '… 0/1',        '! waiting',       'unreachable',   'resolves',      'waiting! [] 0 of 1 healthy'],
  ['failed-upgrade', '1/1 1 healthy',   '✖',    'outdated',  '✖ 1/1',        '✖ outdated',      'exited with 3', 'RESET_TIMEOUT', 'crashing! [healthy] new version crashing; 1 old instance healthy'],
];

describe.each(['app', 'pod'])('the %s', (kind) => {
  // A reset takes a pod that exits with 0 to have done its work.
  const table = createTable(kind === 'pod' ? 'resolves' : 'RESET_TIMEOUT');

  it.each(table)('that is %s is shown so on every surface', async (name, ...cells) => {
    const state = await read(`/${kind}/${name}`, { lost: killedNodes });
    expect(await Promise.all(surfaces.map((show) => show(state)))).toEqual(cells);
  });

  it('on a partitioned node has an unknown count, also in a pipe', async () => {
    const lost = Object.assign(new Set(['node-3']), { partitioned: ['node-3'] });
    const state = await read(`/${kind}/on-killed-node`, { lost });
    expect([showInApps(state, true, lost), showOnScreen(state)]).toEqual(['?/1 unknown', '… ?/1']);
    expect(showInApps(state, false, lost)).toBe('?/1 unknown');
  });

  it("that fails during a snapshot isn't marked as broken", async () => {
    const app = `/${kind}/crashing`;
    const { taskId } = (await read(app)).diagnosis as { taskId: string };
    const crash = {
      type: 'crash',
      app,
      taskId,
      count: 1,
      message: 'Command exited with status 3',
      whileStopped: '/db',
    };
    const state = await read(app, {}, replayCluster({}, [crash]));
    expect([showInStatus(state), showOnScreen(state), showInWatch(state)]).toEqual(['·', '· 0/1', '! waiting']);
  });
});

describe('a pod', () => {
  it('is crashing between two crashes, until it has run for longer', async () => {
    expect(showInWatch(await read('/pod/between-crashes'))).toBe('✖ crashing');
    vi.setSystemTime(recorded.at + 20_000);
    expect(showInWatch(await read('/pod/between-crashes'))).toBe('✔ running');
  });

  it('that was scaled and is sound costs no further request', async () => {
    const cluster = replayCluster();
    expect(showOnScreen(await read('/pod/scaled', {}, cluster))).toBe('✔ 2/2');
    expect(cluster.marathon.podVersion).not.toHaveBeenCalled();
    expect(cluster.marathon.activity).not.toHaveBeenCalled();
  });

  it("that was scaled doesn't run old code, which a watch finds out once", async () => {
    const [cluster, podVersions] = [replayCluster(), new Map()];
    await read('/pod/scaled', { podVersions }, cluster);
    expect(showInWatch(await read('/pod/scaled', { podVersions }, cluster))).toBe('✔ running 2/2');
    expect(cluster.marathon.podVersion).toHaveBeenCalledOnce();
  });

  it('whose upgrade was cancelled is outdated', async () => {
    const cluster = replayCluster({ podVersions: recorded.podVersions.map((pod) => ({ ...pod, user: 'earlier' })) });
    const state = await read('/pod/scaled', { podVersions: new Map() }, cluster);
    expect([showInAppStatus(state), showOnScreen(state)]).toEqual(['outdated', '! 2/2']);
  });

  it("that was scaled beyond its constraints isn't told to stop old tasks", async () => {
    const reason = formatReason((await read('/pod/scaled-too-far', { inspectsTasks: true })).diagnosis!);
    expect(reason).toContain('Relax its constraints');
    expect(reason).not.toContain('old tasks');
  });
});
