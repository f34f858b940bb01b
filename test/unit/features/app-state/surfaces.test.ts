import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { formatAppsTable } from '../../../../src/cli/commands/apps.ts';
import { formatStatusLines } from '../../../../src/cli/deploying/status-lines.ts';
import { formatHeadline } from '../../../../src/cli/status/app-sections.ts';
import { summarizeAppStatus } from '../../../../src/cli/status/app-status.ts';
import { describeStateChanges } from '../../../../src/cli/status/changes.ts';
import { formatDiagnoses } from '../../../../src/cli/status/text.ts';
import { renderStatusScreen } from '../../../../src/cli/status/watch-screen.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import type { LostNodes } from '../../../../src/components/outage.ts';
import { healths, matches } from '../../../../src/console/model/app-list.ts';
import { createNodeFinder } from '../../../../src/console/model/down-nodes.ts';
import { describeInstanceCount, needsAttention, summarizeWorkload } from '../../../../src/console/model/workloads.ts';
import { judgeWorkload, type WorkloadContext } from '../../../../src/features/app-state/judge.ts';
import { toListedApp } from '../../../../src/features/app-state/listing.ts';
import { observeApps, type StateQuery, toStatusSource } from '../../../../src/features/app-state/observe.ts';
import type { WorkloadState } from '../../../../src/features/app-state/state.ts';
import { type AppState, appStates } from '../../../../src/features/app-state/state.ts';
import type { FindTaskNode } from '../../../../src/features/diagnosis/lost-nodes.ts';
import { formatReason } from '../../../../src/features/diagnosis/text.ts';
import type { Incident } from '../../../../src/features/incidents/types.ts';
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

async function read(
  id: string,
  { lost = new Set(), ...query }: StateQuery & { lost?: LostNodes } = {},
  { marathon, mesos, plan } = replayCluster(),
): Promise<WorkloadState> {
  const source = toStatusSource(undefined, marathon as never, mesos, plan, lost);
  return (await observeApps(source, { isSelected: (each) => each === id, ...query }))[0]!;
}

function toRow(state: WorkloadState) {
  return { state, document: toListedApp(state, (host) => ({ host, node: findNode(host)?.name })) };
}

function showInApps(state: WorkloadState, isTerminal = true): string {
  const [, line] = formatAppsTable([toRow(state)], false, style, isTerminal).split('\n');
  return toCells(line).slice(1, 3).join(' ');
}

const showInStatus = ({ diagnosis }: WorkloadState) => (diagnosis ? formatDiagnoses([diagnosis], style)[0]![0] : '');

function showInAppStatus(state: WorkloadState): string {
  const inputs = { row: toRow(state), cluster: { nodes: [] }, version: undefined, volumes: [], secrets: [] };
  return toCells(formatHeadline(summarizeAppStatus({ ...inputs, incidentSearch: 'complete' }), style))[1]!;
}

function renderAppLine(state: WorkloadState): string | undefined {
  return renderStatusScreen(
    { status: { name: 'a', state: 'running', nodes: [] }, apps: [state] },
    { ...space, clean: String },
    style,
  ).at(-2);
}

function showOnScreen(state: WorkloadState): string {
  const [mark, , count] = toCells(renderAppLine(state));
  return `${mark} ${count}`;
}

function showInWatch(state: WorkloadState): string {
  const inputs = { name: 'a', isMarathonResponding: true, saveState: { apps: new Map() }, incidents: state.incidents };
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
  ['too-large',      '0/1 0 healthy',   '✖',    'waiting',   '! 0/1',        '! waiting',       'no node',       'RESET_TIMEOUT', 'waiting! [] 0 of 1 healthy'],
  ['stopped',        '0/0 0 healthy',   '',     'stopped',   '· 0/0',        '· stopped',       'resolves',      'resolves',      'stopped [] 0 of 0 healthy'],
  ['on-killed-node', '0/1 0 healthy',   '…',    'waiting',   '! 0/1',        '! waiting',       'unreachable',   'resolves',      'waiting! [] 0 of 1 healthy'],
  ['failed-upgrade', '1/1 1 healthy',   '✖',    'outdated',  '✖ 1/1',        '✖ outdated',      'exited with 3', 'RESET_TIMEOUT', 'outdated! [healthy] new version crashing; 1 old instance healthy'],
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
    expect([showInApps(state), showOnScreen(state)]).toEqual(['?/1 unknown', '! ?/1']);
    expect(showInApps(state, false)).toBe('?/1 unknown');
    expect(toRow(state).document.tasksHealthy).toBe(0);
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
    expect([showInStatus(state), showOnScreen(state), showInWatch(state)]).toEqual(['·', '! 0/1', '! waiting']);
  });
});

describe.each(['app', 'pod'])('every screen names the same state of the %s', (kind) => {
  const failure = {
    kind: 'requests',
    sentence: 'GET / returned 500',
    count: 1,
    lastAt: new Date(recorded.at).toISOString(),
  };
  const findSilentNode: FindTaskNode = (host) => ({ ...findNode(host)!, isSilent: true });

  it.each<[string, string, WorkloadContext?]>([
    ['running', 'healthy'],
    ['degraded', 'healthy', { incidents: [{ ...failure, app: `/${kind}/healthy` } as Incident] }],
    ['unknown', 'healthy', { findNode: findSilentNode }],
    ['crashing', 'crashing'],
    ['unhealthy', 'unhealthy'],
    ['finished', 'finished'],
    ['waiting', 'too-large'],
    ['waiting', 'on-killed-node'],
    ['stopped', 'stopped'],
    ['outdated', 'failed-upgrade'],
  ])('%s, for the one that is %s', async (word, name, extra) => {
    const { workload, diagnosis } = await read(`/${kind}/${name}`, { lost: killedNodes });
    const context = { diagnosis, deployments: recorded.deployments, findNode, ...extra };
    const state = judgeWorkload(workload, context);
    const [, row = ''] = formatAppsTable([toRow(state)], false, style).split('\n');
    const findWord = (text = '') => text.split(/[\s:]+/).find((each) => appStates.includes(each as AppState));
    const words = {
      // The cells up to the health have words of their own, and a running app has no note.
      apps: findWord(toCells(row).slice(3).join(' ')) ?? 'running',
      appStatus: showInAppStatus(state),
      statusWatch: findWord(renderAppLine(state)),
      statusWatchInPipe: findWord(describeStateChanges([], [state])[0]),
      deployWatch: findWord(showInWatch(state)),
      console: summarizeWorkload(workload, context).condition,
    };
    expect(words).toEqual({
      apps: word,
      appStatus: word,
      statusWatch: word,
      statusWatchInPipe: word,
      deployWatch: word,
      console: word,
    });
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
    expect([showInAppStatus(state), showOnScreen(state)]).toEqual(['outdated', '✖ 2/2']);
  });

  it("that was scaled beyond its constraints isn't told to stop old tasks", async () => {
    const reason = formatReason((await read('/pod/scaled-too-far', { inspectsTasks: true })).diagnosis!);
    expect(reason).toContain('Relax its constraints');
    expect(reason).not.toContain('old tasks');
  });
});
