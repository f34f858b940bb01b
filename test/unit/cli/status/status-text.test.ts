// What `status`, `up` and `deploy` say about a cluster and its apps.

import { describe, expect, it } from 'vitest';
import { reportDeployments } from '../../../../src/cli/deploying/change-apps.ts';
import { fetchAppUrls, formatAppUrls, withAppUrls } from '../../../../src/cli/status/app-urls.ts';
import { formatDiagnoses, formatStatus } from '../../../../src/cli/status/text.ts';
import { formatUpSummary } from '../../../../src/cli/status/up-summary.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import { createOutput } from '../../../../src/cli/terminal/output.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import { timeoutReason } from '../../../../src/cluster/readiness/probes.ts';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import type { NodeReport, StatusDocument } from '../../../../src/cluster/status.ts';
import type { Diagnosis } from '../../../../src/features/diagnosis/diagnose.ts';
import type { BringUpResult } from '../../../../src/features/project/up.ts';
import type { Deployed } from '../../../../src/features/rollout/run-deployment.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';
import { createProject, recordCluster } from '../recorded-cluster.ts';

const style = createStyle(false);
const success = (apps: string[], removed: string[] = []): Deployed => ({
  id: 'd',
  version: '',
  seconds: 1,
  state: 'success',
  apps,
  removed,
});

async function createRecord(url: string): Promise<PlannedRecord> {
  let record!: PlannedRecord;
  await recordCluster(await createProject(), url, (created) => (record = created));
  return record;
}

describe('the status of an isolated cluster', () => {
  const format = (state: StatusDocument['state'], router: Omit<NonNullable<StatusDocument['router']>, 'name'>) =>
    formatStatus({ name: 'test', state, nodes: [], router: { name: 'devcluster-test-router', ...router } }, style);

  it('names the first entries of the list', () => {
    const text = format('running', { state: 'running', allowed: [...'abcdefg'] });
    expect(text).toMatch(/apps reach only a, b, c, d, e and 2 more\.$/);
  });

  it('names a dead router, unless the whole cluster is stopped', () => {
    const problem = /✖ The router devcluster-test-router has failed, .* up` repairs it/;
    expect(format('degraded', { state: 'failed', allowed: [] })).toMatch(problem);
    expect(format('stopped', { state: 'stopped', allowed: [] })).not.toContain('✖');
  });
});

describe('the status', () => {
  const services = [
    { component: 'zookeeper', ready: true },
    { component: 'marathon', ready: false, reason: timeoutReason },
    { component: 'mesos-dns', ready: false, reason: 'it has crashed' },
  ];
  const overload = 'the machine is overloaded';
  const failures = [`✖ node-1/marathon: ${timeoutReason}`, '✖ node-1/mesos-dns: it has crashed'];

  it.each([
    ['names the unready services of a running node', { state: 'running' }, failures],
    ['names the unready services of a partitioned node', { state: 'partitioned' }, failures],
    ['names no services of a stopped node', { state: 'stopped' }, []],
    [
      "calls an overloaded node's services slow if they only time out",
      { state: 'running', warning: overload, isOverloaded: true },
      [failures[1], '… node-1: too slow to answer: marathon', `! node-1: ${overload}`],
    ],
  ])('%s', (_, fields, problems) => {
    const node = { name: 'node-1', address: '127.1.1.1', services, ...fields } as NodeReport;
    const lines = formatStatus({ name: 'a', state: 'degraded', nodes: [node] }, style).split('\n');
    expect(lines.filter((line) => /^[✖…!]/.test(line))).toEqual(problems);
  });

  it('has a row for the container that opens the ports', () => {
    const status = { name: 'a', state: 'running', nodes: [], portForwarder: { name: 'a-ports', state: 'running' } };
    expect(formatStatus(status as unknown as StatusDocument, style)).toContain(
      '\nports  this machine  running  opened by a-ports\n',
    );
  });

  it.each([
    ['starting', '…'],
    ['held', '…'],
    ['ended', '✖'],
  ])('marks an app that is %s with %s', (kind, mark) => {
    expect(formatDiagnoses([{ app: '/web', kind, sentence: 'why' }], style)).toEqual([`${mark} /web: why`]);
  });
});

describe("the apps' URLs", () => {
  it("are sorted by id, with the user's apps before the samples, and apps without a URL after those with one", () => {
    const urls = { '/samples/a': 'http://a/', '/web': 'http://web/', '/shop': 'http://shop/' };
    expect(formatAppUrls(urls, style, ['/db', '/web']).split('\n')).toEqual([
      '  /shop       http://shop/',
      '  /web        http://web/',
      '  /db',
      '  /samples/a  http://a/',
    ]);
  });

  it.each([
    [12, '  /l'],
    [13, '  and 1 more; see `devcluster apps`'],
  ])('of %i apps end with "%s"', (count, lastLine) => {
    const ids = [...'abcdefghijklm'].slice(0, count).map((name) => `/${name}`);
    expect(formatAppUrls({}, style, ids).split('\n').at(-1)).toBe(lastLine);
  });

  it.each([
    ['running', {}],
    ['degraded', undefined],
  ] as const)('in the status of a %s cluster are %j', async (state, appUrls) => {
    const status = { name: 'a', state, nodes: [] };
    expect(await withAppUrls(status, undefined)).toEqual({ ...status, appUrls });
  });

  it('are fetched for the listed apps that have instances', async () => {
    const app = (id: string, instances: number) => ({ id, instances, portDefinitions: [{ port: 80 }] });
    const url = await startStubServer(() => ({ json: { apps: [app('/web', 1), app('/idle', 0), app('/other', 1)] } }));
    const { plan } = await createRecord(url);
    Object.assign(plan.nodes[0]!.allocation.published, { 'console-apps': { host: '127.0.0.1', port: 8000 } });
    expect(await fetchAppUrls(plan, (id) => id !== '/other')).toEqual({ '/web': 'http://web.test.localhost:8000/' });
  });
});

describe('the summary of `up`', () => {
  let record: PlannedRecord | undefined;
  /** @returns the lines, with one for all servers */
  async function summarize(
    fields: Partial<BringUpResult>,
    { isTerminal = false, suggestsCommands = false, urls = {}, diagnoses = [] as Diagnosis[] } = {},
  ) {
    record ??= await createRecord('http://127.0.0.1:1');
    const result = {
      record,
      runtime: fakeRuntime(),
      leaders: {},
      outcome: 'unchanged',
      seconds: 1,
      preparedIds: [],
      deployed: [],
      ...fields,
    };
    return formatUpSummary(result as BringUpResult, { diagnoses, urls, suggestsCommands }, { style, isTerminal })
      .replace(/(^ {2}[A-Z].* {2}(http|127).*\n)*^ {2}ZooKeeper.*/m, 'SERVERS')
      .split('\n');
  }
  const engine = "These are devcluster's embedded servers as local processes";
  const openNote =
    'Not isolated: local processes reach everything that this machine reaches. The runtime is `process`, as an option or a variable of `up` has set it.';
  const servers = ['SERVERS', '', openNote];
  const changed = { deployed: [success(['/web', '/db', '/old'], ['/old'])] };
  const urls = { '/web': 'http://web/' };

  it('begins with the outcome in a pipe', async () => {
    expect(await summarize(changed, { urls })).toEqual([
      "Cluster 'test' is ready; only apps were changed (1.00 s)",
      ...[engine, '', ...servers, '', '  Apps: /web, /db', '', '  /web  http://web/', '', '  Removed: /old'],
    ]);
  });

  it.each([
    [true, ['/samples', '/catalog/postgres', '/web'], '/web'],
    [true, ['/catalog/postgres', '/samples'], '/samples'],
    [false, ['/catalog/postgres', '/web'], '/web'],
  ])('suggests logs (terminal: %s) among %j of %s', async (isTerminal, apps, suggested) => {
    const lines = await summarize(
      { outcome: 'created', deployed: [success(apps, [])] },
      { isTerminal, suggestsCommands: true },
    );
    expect(lines).toContain(`  devcluster logs ${suggested}`);
  });

  it('suggests the logs of an unchanged app rather than of a new catalog entry', async () => {
    const lines = await summarize({ deployed: [success(['/catalog/redis'], [])] }, { suggestsCommands: true, urls });
    expect(lines).toContain('  devcluster logs /web');
  });

  it('suggests the logs of a failing app', async () => {
    const diagnoses = [{ app: '/api', kind: 'ended', sentence: 'It crashes.' }] as Diagnosis[];
    const lines = await summarize(
      { ...changed, outcome: 'created' },
      { isTerminal: true, suggestsCommands: true, diagnoses },
    );
    expect(lines).toContain('  devcluster logs /api');
  });

  it('begins with the apps in a terminal', async () => {
    expect(await summarize({ ...changed, outcome: 'created' }, { urls, isTerminal: true })).toEqual([
      ...['Apps:', '  /web  http://web/', '  /db', 'Servers:', ...servers, '', '  Removed: /old', ''],
      "Cluster 'test' is ready in 1.00 s",
    ]);
  });

  it('has neither servers nor tips in a terminal if the cluster was running', async () => {
    expect(await summarize(changed, { urls, isTerminal: true, suggestsCommands: true })).toEqual([
      ...['Apps:', '  /web  http://web/', '  /db', '', openNote, '', '  Removed: /old', ''],
      "Cluster 'test' is ready; only apps were changed (1.00 s)",
    ]);
  });

  it.each([
    ['unchanged', ["Cluster 'test' is ready; nothing had to be changed (1.00 s)", engine, '', ...servers]],
    ['created', ["Cluster 'test' is ready in 1.00 s", '', ...servers]],
  ] as const)('has no lists for a cluster without apps that is %s', async (outcome, lines) => {
    expect(await summarize({ outcome })).toEqual(lines);
  });

  it.each([
    ['created', '  devcluster samples deploy'],
    ['unchanged', '  devcluster apps'],
  ] as const)('suggests for a cluster that is %s: %s', async (outcome, line) => {
    expect(await summarize({ outcome }, { suggestsCommands: true })).toContain(line);
  });
});

describe('the outcome of deployments', () => {
  function report(results: Deployed[], options: Parameters<typeof reportDeployments>[2], isTTY = false) {
    const printed = { stdout: '', notes: [] as string[] };
    const output = createOutput({ isTTY, write: (text) => (printed.stdout += text) }, { json: false, color: false });
    const context = { output, progress: { note: (text: string) => printed.notes.push(text) }, renderer: { style } };
    reportDeployments(context as unknown as CommandContext, results, options);
    return printed;
  }
  const definedIds = ['/web', '/db'];
  const appUrls = { '/web': 'http://web/' };
  const nothing = 'deployed: nothing to change\n';

  it.each<[string, Deployed[], string[], string]>([
    ['names the unchanged apps of several', [success(['/web']), success([])], definedIds, 'unchanged: /db\n'],
    ['names no unchanged apps of a single one', [success(['/web'])], definedIds, ''],
    ['has a line for each if the apps are unknown', [success(['/web']), success([])], [], nothing],
    [
      'names no unchanged apps while one goes on',
      [success(['/web']), { deploymentId: 'd2', version: '' }],
      definedIds,
      'deployment d2 goes on; see `devcluster apps`\n',
    ],
  ])('%s', (_, results, ids, rest) => {
    expect(report(results, { definedIds: ids }).stdout).toBe(`deployed: /web\n${rest}`);
  });

  it.each([
    ['keeps the URLs out of a pipe', false, ['/web'], 'deployed: /web\n', ['  /web  http://web/']],
    ['has a row for each app in a terminal', true, definedIds, 'deployed: /web  http://web/\ndeployed: /db\n', []],
    ['has all URLs in a terminal if nothing has changed', true, [], `${nothing}  /web  http://web/\n`, []],
  ])('%s', (_, isTTY, apps, stdout, notes) => {
    expect(report([success(apps)], { appUrls }, isTTY)).toEqual({ stdout, notes });
  });
});
