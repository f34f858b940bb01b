// A model of Marathon's definitions and deployments, whose changes lose their responses. It runs on fake timers.

import { sleep } from '#support/async/retry';
import { DevclusterError } from '#support/errors';
import { type AppInput, marathonError } from '../../../../src/clients/marathon.ts';
import type { ChangeRequest } from '../../../../src/features/rollout/change.ts';
import { buildMarathonClient } from '../../../support/builders.ts';

export interface StoreSchedule {
  /** Each entry loses one response. Marathon processes that request after so many milliseconds, or never. */
  losses: (number | 'dropped')[];
  isTimeout: boolean;
  /** The first loss starts an election of this length, unless it is 0. */
  electionMs: number;
  deploymentMs: number;
  /** Upstream Marathon shows new definitions later than their deployment. */
  definitionLagMs: number;
  maxLatencyMs: number;
  /** The share of reads that fail after the first loss. */
  lossRate: number;
  /** Whether another client changes the same apps at the first loss. */
  hasRival: boolean;
}

/** The new definitions by id, with undefined for a removal. */
type Effect = Record<string, AppInput | undefined>;

const [webId, dbId, podId] = ['/shop/web', '/shop/db', '/pod'];
const createApp = (id: string, cmd: string) => ({ id, cmd, instances: 1 });
const [oldWeb, web, db] = [createApp(webId, 'old'), createApp(webId, 'new'), createApp(dbId, 'new')];
const pod = { id: podId, containers: [{ name: 'c', resources: { cpus: 1, mem: 32 } }] };
const scaledPod = { ...pod, scaling: { kind: 'fixed', instances: 2 } };
const added = createApp('/added', 'new');

export const changes = {
  creation: [{ kind: 'putApp', app: added }, { [added.id]: added }],
  upgrade: [{ kind: 'putApp', app: web }, { [webId]: web }],
  'upgrade of two apps': [
    { kind: 'putApps', apps: [web, db] },
    { [webId]: web, [dbId]: db },
  ],
  'upgrade of a group': [
    { kind: 'putGroup', group: { id: '/shop', apps: [{ ...web, id: 'web' }] } },
    { [webId]: web, [dbId]: undefined },
  ],
  scaling: [{ kind: 'patchApp', id: webId, fields: { instances: 2 } }, { [webId]: { ...oldWeb, instances: 2 } }],
  'scaling of a pod': [{ kind: 'putPod', pod: scaledPod }, { [podId]: scaledPod }],
  restart: [{ kind: 'restartApp', id: webId }, { [webId]: oldWeb }],
  'restart of a pod': [{ kind: 'putPod', pod }, { [podId]: pod }],
  restore: [{ kind: 'restoreVersion', id: webId, version: 'earlier' }, { [webId]: web }],
  cancellation: [
    { kind: 'cancelDeployment', id: 'failed', apps: [webId, dbId] },
    { [webId]: undefined, [dbId]: undefined },
  ],
  removal: [{ kind: 'removeApp', id: webId }, { [webId]: undefined }],
  'removal of a pod': [{ kind: 'removePod', id: podId }, { [podId]: undefined }],
  'removal of a group': [
    { kind: 'removeGroup', id: '/shop' },
    { [webId]: undefined, [dbId]: undefined },
  ],
} satisfies Record<string, [ChangeRequest, Effect]>;

const toVersion = (count: number) => new Date(Date.UTC(2026, 0) + count).toISOString();
const createNetworkError = (extras = {}) =>
  new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'no response', extras);

export function createSimulatedStore(
  [{ kind }, effect]: [ChangeRequest, Effect],
  schedule: StoreSchedule,
  random: () => number,
) {
  const specs = new Map<string, AppInput>(
    [oldWeb, createApp(dbId, 'old'), pod].map((each) => [each.id, { ...each, version: toVersion(0) }]),
  );
  const deployments = new Set<object>();
  const log = { requests: 0, started: [] as { deploymentId: string; version: string }[] };
  let changeCount = 0;
  let leader: string | undefined = 'first';
  const deploy = (id: string, definitions: Effect) => {
    const deployment = { id, version: toVersion(++changeCount), affectedApps: Object.keys(definitions) };
    deployments.add(deployment);
    setTimeout(() => {
      for (const [app, definition] of Object.entries(definitions))
        if (definition) specs.set(app, { ...definition, version: deployment.version });
        else specs.delete(app);
      setTimeout(() => deployments.delete(deployment), schedule.deploymentMs);
    }, schedule.definitionLagMs);
    return { deploymentId: id, version: deployment.version };
  };
  const processChange = () => {
    if (log.started.length > 0 && kind !== 'restartApp' && kind !== 'putPod')
      return { deploymentId: 'empty', version: toVersion(++changeCount) };
    log.started.push(deploy(`d${log.started.length}`, effect));
    return log.started.at(-1);
  };
  const startFaults = () => {
    const ids = [...(schedule.hasRival ? Object.keys(effect) : []), '/foreign'];
    deploy('foreign', Object.fromEntries(ids.map((id) => [id, { ...specs.get(id), id, labels: { by: 'rival' } }])));
    if (schedule.electionMs === 0) return;
    leader = undefined;
    setTimeout(() => void (leader = 'second'), schedule.electionMs);
  };
  const send = async () => {
    const loss = schedule.losses[log.requests++];
    if (loss === undefined) return processChange();
    if (log.requests === 1) startFaults();
    if (loss !== 'dropped') setTimeout(processChange, loss);
    const cause = Object.assign(new Error('lost'), { code: schedule.isTimeout ? 'ETIMEDOUT' : 'ECONNRESET' });
    throw createNetworkError({ details: { unanswered: true }, cause });
  };
  const respond = async <T>(read: () => T) => {
    if (log.requests === 0) return read();
    if (schedule.maxLatencyMs > 0) await sleep(random() * schedule.maxLatencyMs);
    if (!leader || random() < schedule.lossRate) throw createNetworkError();
    return read();
  };
  const client = buildMarathonClient({
    [kind]: send,
    leader: () => respond(() => leader),
    app: async (id: string) => respond(() => specs.get(id) ?? Promise.reject(marathonError('GET', id, 404, ''))),
    apps: () => respond(() => [...specs.values()].filter(({ id }) => id !== podId)),
    pods: () => respond(() => (specs.has(podId) ? [{ spec: specs.get(podId) }] : [])),
    group: async () => log.started.at(-1),
    version: () => respond(() => web),
    deployments: () => respond(() => [...deployments]),
  });
  return { client, log };
}
