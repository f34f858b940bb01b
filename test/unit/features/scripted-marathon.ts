import { EventEmitter, on } from 'node:events';
import { DevclusterError } from '#support/errors';
import type { MarathonClient } from '../../../src/clients/marathon.ts';
import { buildMarathonClient } from '../../support/builders.ts';

type Workload = { id: string } & Record<string, unknown>;

export const notFound = () => Promise.reject(new DevclusterError('notFound', 'MARATHON_NOT_FOUND', 'not found'));

/** An app at version 2 with one healthy instance. */
export const healthyApp = (id: string, fields: object = {}): Workload => ({
  id,
  version: '2',
  versionInfo: { lastConfigChangeAt: '2' },
  instances: 1,
  tasksRunning: 1,
  tasksHealthy: 1,
  healthChecks: [{ protocol: 'TCP' }],
  ...fields,
});

/** The fields of an app whose task has an earlier definition. */
export const withOldTask = { tasks: [{ id: 'old', state: 'TASK_RUNNING', version: '1', healthCheckResults: [] }] };

/** The fields of an app whose task has exited. */
export const crashed = (status: number, taskId = 'task') => ({
  tasksRunning: 0,
  lastTaskFailure: { taskId, message: `Command exited with status ${status}`, version: '2' },
});

/** The status of a pod at version 2 without instances. It has a container for each of the health checks. */
export function idlePod(id: string, healthChecks: (object | undefined)[] = [{}], fields: object = {}) {
  const containers = healthChecks.map((healthCheck) => ({ name: 'c', resources: { cpus: 1, mem: 1 }, healthCheck }));
  return { id, instances: [], spec: { id, version: '2', scaling: { instances: 0 }, containers, ...fields } };
}

/** A Marathon in memory, whose state and events the test decides. */
export function createScriptedMarathon(initial: { apps?: Workload[]; pods?: Workload[]; deployments?: object[] } = {}) {
  const state = { apps: [], pods: [], deployments: [], ...initial, checks: 0 };
  const emitter = new EventEmitter();
  const emit = (event: object) => emitter.emit('event', event);
  let count = 0;
  const client = buildMarathonClient({
    ...emptyState,
    async *events(signal: AbortSignal) {
      const events = on(emitter, 'event', { signal });
      yield { eventType: 'event_stream_attached' };
      for await (const [event] of events) yield event;
    },
    async appsWithTasks() {
      state.checks++;
      return state.apps;
    },
    apps: async () => state.apps,
    app: async (id: string) => state.apps.find((each) => each.id === id) ?? notFound(),
    versions: async () => [],
    version: async () => notFound(),
    podVersions: async () => [],
    activity: async () => undefined,
    info: async () => ({ version: '1.11.24', buildref: 'embedded' }),
    workloads: async () => [...state.apps, ...state.pods],
    pods: async () => state.pods,
    deployments: async () => state.deployments,
    queue: async () => [],
  });
  /** Responds to a change with the deployment d1, d2 and so on, which ends at once unless `end` is `never`. */
  const accept = async (apps: string[], end: 'success' | 'failed' | 'never' = 'success') => {
    const id = `d${++count}`;
    const plan = { id, steps: [{ actions: apps.map((app) => ({ action: 'RestartApplication', app })) }] };
    if (end !== 'never') emit({ eventType: `deployment_${end}`, id, plan });
    return { deploymentId: id, version: '2' };
  };
  return { client, state, accept, emit, countSubscribers: () => emitter.listenerCount('event') };
}

/** The reads that precede a change, for a Marathon without apps. */
export const emptyState: Pick<MarathonClient, 'leader' | 'app' | 'deployments'> = {
  leader: async () => 'leader:8080',
  app: notFound,
  deployments: async () => [],
};
