// Without a health check, nothing notices a task that listens on the wrong port. So its sockets are read while it has
// to stay up anyway. The deployment never waits for them.
import { sleep } from '../../support/async/retry.ts';
import { publishIgnoredError } from '../../support/ignored-errors.ts';
import { type Evidence, gather } from '../diagnosis/diagnose.ts';
import { findLoopbackPort, findOtherPort } from '../diagnosis/rules/ports.ts';
import { describeTask, type TaskProfile } from '../diagnosis/task-profile.ts';
import type { Workloads } from './stay-up.ts';

const maxWatchedTasks = 4;
/** The pauses before each reading of a task's sockets. */
const pausesMs = [150, 300, 600, 1200];

export interface PortWatch {
  /** Starts to read the sockets of one new task of each app and container. */
  watch(workloads: Workloads): void;
  listWarnings(): string[];
}

/** @param version the deployed version; tasks from before it are left alone */
export function watchUncheckedPorts(evidence: Evidence, version: string, signal: AbortSignal): PortWatch {
  const warnings = new Map<string, string | undefined>();
  const followTask = async (key: string, app: string, task: TaskProfile) => {
    for (const pauseMs of pausesMs) {
      await sleep(pauseMs, signal);
      const seen = await gather(evidence, `the sockets of ${task.id}`, () => evidence.inspect?.(task.id, 'sockets'));
      if (!seen?.sockets) return;
      const { fact, remedy } = findLoopbackPort({ task, seen }) ?? findOtherPort({ task, seen }) ?? {};
      warnings.set(key, remedy && `${app}: ${fact} Unless it is still starting: ${remedy}`);
      if (!fact && seen.sockets.length > 0) return;
    }
  };
  return {
    watch(workloads) {
      for (const { app, task } of evidence.inspect ? listUncheckedTasks(workloads, version) : []) {
        const key = `${app} ${task.container}`;
        if (warnings.has(key) || warnings.size >= maxWatchedTasks) continue;
        warnings.set(key, undefined);
        followTask(key, app, task).catch(publishIgnoredError);
      }
    },
    listWarnings: () => [...warnings.values()].filter((warning) => warning !== undefined),
  };
}

/** Marathon gives every app a port, so only a `containerPort` for TCP shows that the task is meant to listen. */
function listUncheckedTasks({ apps, pods }: Workloads, version: string): { app: string; task: TaskProfile }[] {
  const ofApps = apps
    .filter(
      ({ healthChecks = [], container }) =>
        healthChecks.length === 0 && container?.portMappings?.every(({ protocol }) => protocol !== 'udp'),
    )
    .flatMap((app) =>
      (app.tasks ?? [])
        .filter((task) => task.state === 'TASK_RUNNING' && task.version === version)
        .map(({ id }) => [app, id] as const),
    );
  const ofPods = pods
    .filter(({ spec }) =>
      spec.containers.every(({ endpoints = [] }) => endpoints.every(({ protocol }) => protocol?.join() !== 'udp')),
    )
    .flatMap((pod) =>
      pod.instances
        .filter(({ specReference, status }) => status === 'STABLE' && specReference.endsWith(version))
        .flatMap(({ containers }) => containers.map(({ containerId = '' }) => [pod, containerId] as const)),
    );
  return [...ofApps, ...ofPods].flatMap(([workload, id]) => {
    const task = describeTask(workload, id);
    return task && !task.check && task.ports.some(({ source }) => source === 'containerPort')
      ? { app: workload.id, task }
      : [];
  });
}
