// Warns of a task that doesn't listen on a port that no health check covers: its `containerPort`, or the port to which
// its URL leads. Nothing else would notice that. The sockets are read while the task has to stay up anyway.
// The upstream Marathon's `TCP` check doesn't cover a mapped port, since the node accepts the connection itself.

import { findUrlPortIndex } from '#protocols/marathon/app-url';
import { isPodStatus, listInstances, type Workload, type WorkloadTask } from '#protocols/marathon/workload';
import { sleep } from '#support/async/retry';
import { publishIgnoredError } from '#support/ignored-errors';
import { systemClock, waitAtMost } from '#support/time/clock';
import type { MarathonResponses } from './cause.ts';
import { type Evidence, gather } from './evidence.ts';
import { listServingSockets } from './internal/rules/debug-ports.ts';
import { findClosedMappedPort, findClosedUrlPort, findLoopbackPort, findOtherPort } from './internal/rules/ports.ts';
import { describeHealthCheck, describeTask, type ExpectedPort, type TaskProfile } from './task-profile.ts';

type Workloads = Pick<MarathonResponses, 'apps' | 'pods'>;

const maxWatchedTasks = 4;
/** A program needs a moment to open its ports, so its sockets are read again after each of these pauses. */
const pausesMs = [150, 300, 600, 1200];
/** A deployment waits this long for further readings of healthy tasks, which can withdraw a warning. */
const maxWaitMs = 1000;

export interface PortWatch {
  /** Starts to read the sockets of one new task of each app and container. */
  watch(workloads: Workloads): void;
  /**
   * Waits for the readings that have begun, since a busy agent can respond after the deployment's end.
   * @param timeLeftMs limits that wait
   */
  listWarnings(timeLeftMs: number): Promise<string[]>;
}

/** @param version the deployed version; tasks from before it are left alone */
export function watchUncheckedPorts(evidence: Evidence, version: string, signal: AbortSignal): PortWatch {
  /** The latest warning for each watched app or container. A later reading of its sockets can withdraw it. */
  const warnings = new Map<string, string | undefined>();
  const latestReadings = new Map<string, Promise<unknown>>();
  const healthyTaskWatches: Promise<unknown>[] = [];
  /** @returns whether another reading may change the result */
  const readSockets = async (key: string, watched: WatchedTask) => {
    const { task, workload } = watched;
    const reading = gather(evidence, `the sockets of ${task.id}`, () => evidence.agents?.inspect(task.id, 'sockets'));
    latestReadings.set(key, reading);
    const seen = await reading;
    if (!seen?.sockets) return false;
    const situation = { ...watched, seen };
    const closed = watched.tcpCheckedPorts.map((port) => findClosedMappedPort(situation, port)).find(Boolean);
    const ownResult =
      hasOnlyTcpPorts(workload) && isMeantToListen(task)
        ? (findLoopbackPort(situation) ?? findOtherPort(situation))
        : undefined;
    const { fact, remedy } = closed ?? ownResult ?? findClosedUrlPort(situation) ?? {};
    warnings.set(key, remedy && `${workload.id}: ${fact} Unless it is still starting: ${remedy}`);
    return fact !== undefined || listServingSockets(situation).length === 0;
  };
  const followTask = async (key: string, watched: WatchedTask) => {
    for (const pauseMs of pausesMs) {
      await sleep(pauseMs, signal);
      if (!(await readSockets(key, watched))) return;
    }
  };
  const readHealthyTask = async (key: string, watched: WatchedTask) => {
    // A `TCP` check can pass a moment before a sound program opens its port.
    if ((await readSockets(key, watched)) && watched.tcpCheckedPorts.length > 0) await followTask(key, watched);
  };
  return {
    watch(workloads) {
      for (const watched of evidence.agents ? listWatchedTasks(workloads, version) : []) {
        const key = `${watched.workload.id} ${watched.task.container}`;
        if (warnings.has(key) || warnings.size >= maxWatchedTasks) continue;
        warnings.set(key, undefined);
        if (watched.isHealthy) healthyTaskWatches.push(readHealthyTask(key, watched).catch(publishIgnoredError));
        else followTask(key, watched).catch(publishIgnoredError);
      }
    },
    async listWarnings(timeLeftMs) {
      await waitAtMost(systemClock, maxWaitMs, Promise.all(healthyTaskWatches), undefined);
      await waitAtMost(systemClock, timeLeftMs, Promise.all(latestReadings.values()), undefined);
      return [...warnings.values()].filter((warning) => warning !== undefined);
    },
  };
}

interface WatchedTask {
  workload: Workload;
  task: TaskProfile;
  /** The position of the port to which the URL leads, unless a health check covers that port. */
  urlPortIndex: number | undefined;
  /** The mapped ports that only a `TCP` check connects to. */
  tcpCheckedPorts: ExpectedPort[];
  isHealthy: boolean | undefined;
}

/** Lists the new, running tasks with a port that no check covers. Those that are certainly meant to listen come first. */
function listWatchedTasks({ apps, pods }: Workloads, version: string): WatchedTask[] {
  const all = [...apps, ...pods].flatMap((workload) =>
    listInstances(workload)
      .filter((instance) => instance.version === version)
      .map(({ tasks }) => tasks.filter(({ state }) => state !== 'TASK_FINISHED'))
      .flatMap((tasks) => (tasks.every(isUp) ? tasks : []))
      .flatMap(({ id, isHealthy }) => {
        const task = describeTask(workload, id);
        if (!task) return [];
        const urlPortIndex = hasOnlyTcpPorts(workload) ? findUncheckedUrlPort(workload, task) : undefined;
        const tcpCheckedPorts = isHealthy ? listTcpCheckedPorts(workload, task) : [];
        return { workload, task, isHealthy, urlPortIndex, tcpCheckedPorts };
      }),
  );
  const listensUnchecked = ({ workload, task, tcpCheckedPorts }: WatchedTask) =>
    tcpCheckedPorts.length > 0 ||
    (hasOnlyTcpPorts(workload) && (isPodStatus(workload) || !workload.healthChecks?.length) && isMeantToListen(task));
  return [
    ...all.filter(listensUnchecked),
    ...all.filter((each) => !listensUnchecked(each) && each.urlPortIndex !== undefined),
  ];
}

/** Marathon gives every app a port, so only a `containerPort` shows that a task without a check is meant to listen. */
const isMeantToListen = ({ check, ports }: TaskProfile) =>
  !check && ports.some(({ source }) => source === 'containerPort');

function findUncheckedUrlPort(workload: Workload, { ports }: TaskProfile): number | undefined {
  if (isPodStatus(workload) || workload.intercepted) return undefined;
  const index = findUrlPortIndex(workload);
  const port = ports[index ?? -1]?.number;
  const isChecked = workload.healthChecks?.some(
    (check) => describeHealthCheck(workload, check, ports).port?.number === port,
  );
  return isChecked ? undefined : index;
}

function listTcpCheckedPorts(workload: Workload, { ports }: TaskProfile): ExpectedPort[] {
  if (isPodStatus(workload) || workload.intercepted || !workload.container?.portMappings) return [];
  const { healthChecks = [] } = workload;
  return ports.filter((port) => {
    const checks = healthChecks.filter((check) => describeHealthCheck(workload, check, ports).port === port);
    return checks.length > 0 && checks.every(({ protocol }) => protocol === 'TCP');
  });
}

const isUp = ({ state, isHealthy = true }: WorkloadTask) => state === 'TASK_RUNNING' && isHealthy;

/** An agent lists only TCP sockets. */
function hasOnlyTcpPorts(workload: Workload): boolean {
  const ports = isPodStatus(workload)
    ? workload.spec.containers.flatMap(({ endpoints = [] }) => endpoints)
    : (workload.container?.portMappings ?? []);
  return ports.every(({ protocol }) => String(protocol) !== 'udp');
}
