import { describe, expect, it } from 'vitest';
import { formatAppStatus } from '../../../../src/cli/status/app-screen.ts';
import { type AppStatusInputs, summarizeAppStatus } from '../../../../src/cli/status/app-status.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import { wrapText } from '../../../../src/cli/terminal/wrap.ts';
import { judgeWorkload } from '../../../../src/features/app-state/judge.ts';
import { toListedApp } from '../../../../src/features/app-state/listing.ts';
import { listAppVolumes } from '../../../../src/features/volumes/app-volumes.ts';

const now = Date.parse('2026-01-01T00:10:00Z');
const uuid = (i: number) => `${String(i).padStart(8, '0')}-1111-2222-3333-444444444444`;

interface Given {
  id?: string;
  instances?: number;
  volumes?: string[];
  incidents?: number;
  app?: object;
  /** The fields of the last task. */
  lastTask?: object;
  trouble?: object;
  node?: object;
  agent?: object;
  isSilent?: true;
  inputs?: object;
}

/** Creates the status of a healthy app on node-1, unless the test gives something else. */
function createStatus({ id = '/db', instances = 1, volumes: names = [], incidents = 0, ...given }: Given = {}) {
  const tasks = Array.from({ length: instances }, (_, i) => ({
    id: `db.instance-${uuid(i)}._app.1`,
    state: 'TASK_RUNNING',
    host: '10.0.0.1',
    ports: [31_000 + i],
    healthCheckResults: [{ alive: true }],
    localVolumes: names.map((name) => ({ persistenceId: `db#${name}#${uuid(i)}` })),
    ...(i === instances - 1 && given.lastTask),
  }));
  const container = { volumes: names.map((containerPath) => ({ containerPath, persistent: { size: 10 } })) };
  const counts = { instances, tasksRunning: instances, tasksHealthy: instances };
  const workload = { id, version: 'v2', ...counts, healthChecks: [{}], tasks, container, ...given.app } as never;
  const createIncident = (_: unknown, i: number) => ({
    app: id,
    kind: 'requests',
    count: 1,
    lastAt: '2026-01-01T00:09:00Z',
    sentence: `GET /${i}/${'long '.repeat(i * 10)}\u001b[2J returned 500`,
    observations: [{ rule: 'last-lines', fact: `It wrote: \`${'x'.repeat(i * 100)}\`` }],
  });
  const findNode = () => ({ name: 'node-1', address: '10.0.0.1', down: false, isSilent: given.isSilent === true });
  const incidentList = Array.from({ length: incidents }, createIncident) as never;
  const state = judgeWorkload(workload, { diagnosis: given.trouble as never, findNode, incidents: incidentList }, now);
  const row = {
    document: toListedApp(state, (host) => ({ host, node: 'node-1' })),
    state,
    incidents: incidentList,
    url: `http://${id.slice(1)}.dev.localhost:8000/`,
  };
  const agent = { component: 'mesos-agent', ready: true, engine: 'embedded', ...given.agent };
  const cluster = { nodes: [{ name: 'node-1', state: 'running', services: [agent], ...given.node }] };
  const bytes = given.agent ? undefined : 2048;
  const volumes = listAppVolumes(workload, () => 'node-1').map((each) => ({ ...each, bytes: each.id && bytes }));
  const version = { version: 'v2', current: true, commit: 'abcdef012345', branch: 'main' };
  const inputs = { row, cluster, volumes, version, secrets: [], incidentSearch: 'complete', ...given.inputs };
  return summarizeAppStatus(inputs as unknown as AppStatusInputs);
}

const window = { isTTY: true, columns: 80, write() {} };
const show = (given?: Given, rows = 24) => formatAppStatus(createStatus(given), createStyle(false, window), rows, now);
const countRows = (text: string) =>
  wrapText(text, 80)
    .split('\n')
    .reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / 80)), 0);

it('shows the state, URL, version, commit, tasks and volumes', () => {
  expect(show({ volumes: ['data'] })).toBe(`/db  running  1/1 instances, 1 healthy
URL       http://db.dev.localhost:8000/
Version   v2
Commit    abcdef0 (main)

TASK      STATE    HEALTH   NODE    WHERE
00000000  running  healthy  node-1  10.0.0.1:31000

VOLUME  NODE    USED  SIZE
data    node-1  2 kB  10 MB`);
});

describe('a status that is too long', () => {
  const observations = Array(12).fill({ rule: 'last-lines', fact: 'a fact '.repeat(30) });
  const trouble = { kind: 'unplaced', sentence: 'no node fits '.repeat(50), observations };

  it.each([3, 40, 120, 200])('fits 80 by 24 with an id of %i characters, and counts what it leaves out', (length) => {
    const id = `/${'a'.repeat(length)}`;
    const text = show({ id, instances: 30, volumes: ['data', 'v'.repeat(90)], incidents: 9, trouble });
    expect(countRows(text)).toBeLessThanOrEqual(22);
    const countOmitted = (noun: string) => Number(new RegExp(`Not shown:.*?(\\d+) ${noun}`).exec(text)?.[1]);
    const countShown = (pattern: RegExp) => text.match(pattern)?.length ?? 0;
    expect(countShown(/^0000/gm) + countOmitted('task')).toBe(30);
    expect(countShown(/10 MB$/gm) + countOmitted('volume')).toBe(60);
    expect(countShown(/^! GET/gm) + countOmitted('incident')).toBe(9);
    expect(text).toContain('✖ no node fits');
    expect(text).toContain(`devcluster status ${id} --json`);
  });

  it("shows the task that doesn't run before the others", () => {
    expect(show({ instances: 30, lastTask: { state: 'TASK_STAGING' } })).toMatch(/WHERE\n00000029 {2}staging/);
  });

  it('is whole in a window that is tall enough', () => {
    expect(show({ instances: 30 }, 50)).not.toContain('Not shown');
  });
});

describe('what is unknown', () => {
  it("includes the tasks and volumes of an agent that doesn't respond, though Marathon calls them healthy", () => {
    const given: Given = { volumes: ['data'], agent: { ready: false }, isSilent: true };
    expect(createStatus(given).document).toMatchObject({
      state: 'unknown',
      tasksHealthy: 0,
      tasks: [{ isStateUnknown: true, healthy: undefined }],
    });
    expect(show(given)).toMatch(/^data +node-1 +unknown +10 MB$/m);
    expect(show(given)).toContain("? A task's state is unknown: the agent of node-1 isn't ready.");
    expect(show(given)).not.toMatch(/running|healthy/);
  });

  it('includes all tasks while Mesos has no leader', () => {
    const text = show({ isSilent: true, inputs: { cluster: { nodes: [], mesos: { leader: null } } } });
    expect(text).toMatch(/^\/db {2}unknown.*Mesos has no leader/s);
  });

  it("includes the used space that a node hasn't measured, but not the state", () => {
    expect(createStatus({ volumes: ['data'], agent: { engine: 'mesos' } }).document).toMatchObject({
      state: 'running',
      unknown: ["A volume's used space is unknown: node-1 hasn't measured it."],
    });
  });

  it("includes incidents and a commit that couldn't be read", () => {
    const text = show({ inputs: { incidentSearch: 'failed', version: undefined } });
    expect(text).toMatch(/\? The commit is unknown.*\n\? Incidents may be missing/);
  });
});

it('says how to start an app without instances, and shows its volumes instead of its ended tasks', () => {
  const text = show({ volumes: ['data'], app: { instances: 0, tasksRunning: 0 }, lastTask: { state: 'TASK_KILLED' } });
  expect(text).toMatch(/^\/db {2}stopped.*data +node-1 +2 kB.*Start it with `devcluster start \/db`\.$/s);
  expect(text).not.toContain('killed');
});

it('masks secrets in mounts, and removes control sequences', () => {
  const app = { container: { volumes: [{ containerPath: 'x', hostPath: '/srv/hunter2-token/\u001b[31mx' }] } };
  const given = { app, incidents: 1, inputs: { secrets: ['hunter2-token'] } };
  expect(show(given)).toContain('/srv/');
  expect(show(given)).not.toContain('\u001b');
  expect(show(given) + JSON.stringify(createStatus(given).document)).not.toContain('hunter2');
});
