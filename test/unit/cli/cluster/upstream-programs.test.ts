/** @module-tag extended */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Component } from '#protocols/devcluster/components';
import type { MesosClient } from '../../../../src/clients/mesos.ts';
import { createClusterClients } from '../../../../src/cluster/access/clients.ts';
import type { OpenCluster } from '../../../../src/cluster/context.ts';
import { createObservationSources } from '../../../../src/features/diagnosis/internal/fetch-observations.ts';
import { createSession } from '../../../../src/features/recovery/session.ts';
import { createManifestHeader } from '../../../../src/features/snapshots/internal/manifest.ts';
import { saveSnapshot } from '../../../../src/features/snapshots/save.ts';
import { createClusterDestination } from '../../../../src/features/targets/destination.ts';
import type { ClusterAccess } from '../../../../src/fixture/cluster/cluster-access.ts';
import { createDeploy } from '../../../../src/fixture/cluster/deploy.ts';
import type { HandleParts } from '../../../../src/fixture/cluster/handle.ts';
import { wholeCluster } from '../../../../src/fixture/cluster/namespace.ts';
import { createCallHistory } from '../../../../src/fixture/reports/history.ts';
import { servicesOf } from '../../../../src/topology/services.ts';
import { readMarathonNotFound } from '../../../support/recorded-not-found.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';
import { createApp } from '../../features/fake-data-cluster.ts';
import { createRecordingContext } from '../../features/recorded-progress.ts';
import { writeSnapshotFile } from '../../features/snapshots/snapshot-files.ts';
import { createProject } from '../recorded-cluster.ts';
import { recordClusterAt, respondWith, runCommand } from '../stubbed-cluster.ts';

const notFound = readMarathonNotFound();
const mesos: Component[] = ['mesos-master', 'mesos-agent'];
const database = createApp('/db');

/** Records a cluster with these upstream programs, and collects the changes and the requests for devcluster's routes. */
async function createCluster(upstream: readonly Component[], apps: object[] = []) {
  const project = await createProject();
  const [ownRequests, changes]: [string[], string[]] = [[], []];
  const respond = respondWith({
    '/v2/apps': { apps },
    '/v2/info': { version: '1.11.24', marathon_config: { mesos_role: 'marathon' } },
  });
  const url = await startStubServer((path, method) => {
    if (method !== 'GET') changes.push(`${method} ${path}`);
    if (!path.startsWith('/devcluster/')) return respond(path);
    ownRequests.push(path);
    return upstream.includes('marathon') ? { status: notFound.status, json: notFound.body } : { json: {} };
  });
  const { record, plan } = await recordClusterAt(project, url, ({ plan }) => {
    for (const service of plan.nodes.flatMap(servicesOf))
      if (upstream.includes(service.component)) Object.assign(service, { engine: 'mesos' });
  });
  const context = { ...(await createRecordingContext()).context, ...project };
  const cluster: OpenCluster = { record, runtime: fakeRuntime() };
  const runFailing = async (...args: string[]) =>
    JSON.parse((await runCommand(project, [...args, '--json'])).stdout).error;
  return { url, project, plan, context, cluster, runFailing, ownRequests, changes };
}

describe.each<[string, Component[]]>([
  ['the upstream Marathon', [...mesos, 'marathon']],
  ['the embedded Marathon', mesos],
])('upstream agents without sidecars, and %s', (_, upstream) => {
  const hint = expect.stringContaining('upstream agents that require credentials');

  it("refuse to save an app's volume, and stop nothing", async () => {
    const { runFailing, changes } = await createCluster(upstream, [database]);
    expect(await runFailing('snapshot', 'save')).toMatchObject({ code: 'NOTHING_TO_SAVE', hint });
    expect(changes).toEqual([]);
  });

  it("don't advise adding a volume for a snapshot", async () => {
    const { runFailing } = await createCluster(upstream);
    expect(await runFailing('snapshot', 'save')).toMatchObject({ code: 'NOTHING_TO_SAVE', hint });
  });

  it.each([
    ['is deployed', 'VOLUMES_NOT_COVERED', [database]],
    ["isn't deployed", 'NOTHING_TO_RESTORE', []],
  ])('refuse to restore the snapshot of an app that %s', async (_, code, apps) => {
    const { project, runFailing, changes } = await createCluster(upstream, apps);
    await writeSnapshotFile(join(project.cwd, 'seed.tar'), ['/db']);
    expect(await runFailing('snapshot', 'restore', '--file', 'seed.tar')).toMatchObject({ code, hint });
    expect(changes).toEqual([]);
  });

  it('say that they have no trash to restore from', async () => {
    const { runFailing } = await createCluster(upstream);
    expect(await runFailing('trash', 'restore', '/db')).toMatchObject({
      code: 'NOT_IN_TRASH',
      message: "/db can't be restored: these agents have no trash",
    });
  });

  it("allow the library's snapshot with data while no app has a volume", async () => {
    const { context, cluster } = await createCluster(upstream);
    const session = createSession(context, createClusterDestination(context, cluster), { timeoutSeconds: 5 });
    const request = { path: join(context.cwd, 'empty.tar'), header: createManifestHeader({ cluster: 'test' }) };
    expect(await saveSnapshot(session, { ...request, needsAllVolumes: true })).toMatchObject({ apps: [] });
  });
});

it("refuses the library's deployment of a volume if the upstream Marathon has no principal", async () => {
  const { project, plan, cluster, changes } = await createCluster([...mesos, 'marathon']);
  const parts = { ...cluster, env: project.env, namespace: wholeCluster } as unknown as HandleParts;
  const handle = { parts, history: createCallHistory(), ended: new AbortController(), advancedMs: 0 };
  const deploy = createDeploy(handle, { plan, ...createClusterClients(plan) } as ClusterAccess);
  const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }];
  await expect(deploy({ id: '/db', cmd: 'serve', container: { type: 'MESOS', volumes } })).rejects.toMatchObject({
    code: 'UNSUPPORTED_BY_MARATHON',
  });
  expect(changes).toEqual([]);
});

describe("devcluster's own routes", () => {
  async function requestAll(upstream: Component[]): Promise<string[]> {
    const { url, plan, context, ownRequests } = await createCluster(upstream);
    const { marathon } = createClusterClients(plan);
    await Promise.all([marathon.activity({}), marathon.clearActivity('/'), marathon.stopTimes()]);
    const client = { sandbox: async () => ({ agentUrl: url }) } as unknown as MesosClient;
    const { agents, monitors, dns } = createObservationSources(plan, (query) => query(client), context);
    await Promise.all([agents.inspect('web.1'), monitors.memoryExcesses(), dns.failedLookups('')]);
    return [...new Set(ownRequests)].map((path) => path.replace('/devcluster/', '')).sort();
  }

  it.each<[Component[], string[]]>([
    [[...mesos, 'marathon', 'mesos-dns'], []],
    [mesos, ['activity', 'failed', 'stop-times']],
    [['mesos-dns'], ['activity', 'inspect', 'memory', 'stop-times']],
  ])('are only requested from the embedded servers beside %j', async (upstream, routes) => {
    expect(await requestAll(upstream)).toEqual(routes);
  });
});
