// The report of where the time of an `up` went, which is shown among the progress details.

import { type Component, componentTable } from '#protocols/devcluster/components';
import { unitOf } from '../../topology/services.ts';
import type { ServiceCheck } from './state.ts';

/** When one service could start, and when it was known to be ready. All moments are by `performance.now()`. */
export interface ServiceTimings {
  /** `node-2/marathon` */
  id: string;
  component: Component;
  /** Components that it needs. */
  after: readonly Component[];
  /** When its container, or the process that hosts it, was started; undefined if it ran before. */
  startedMs: number | undefined;
  /** The last moment at which it was known not to be ready. */
  notReadyMs: number | undefined;
  readyMs: number;
}

/** The moments of one start, from having all images (`imagesMs`) to knowing that all services are ready. */
export interface StartupTimings {
  imagesMs: number;
  /** When the runtime began to start the first container or process. */
  firstStartMs: number;
  readyMs: number;
  services: readonly ServiceTimings[];
}

/** @param unitStartsMs when each unit was started, by its id */
export function collectStartupTimings(
  checks: readonly ServiceCheck[],
  unitStartsMs: ReadonlyMap<string, number>,
): ServiceTimings[] {
  return checks.map(({ id, node, service, notReadyMs, readyMs = 0 }) => {
    const startedMs = unitStartsMs.get(unitOf(node, service).id);
    return { id, component: service.component, after: service.after, startedMs, notReadyMs, readyMs };
  });
}

/**
 * Splits the duration of an `up` into the services' own time and devcluster's overhead.
 *
 * A service's own time begins when its container or process has been started and its dependencies are met, and ends
 * when the service is ready. A dependency is met by the first ready service of that component. Servers that elect a
 * leader also need a majority of their peers to be started.
 *
 * The slowest chain leads from the service that was ready last back to the one that it waited for, and so on, to a
 * service that only waited for its container. All time outside this chain is overhead of devcluster and Docker. The
 * exact moment at which a service became ready is unknown, so the time between the last failed probe and the first
 * successful one counts as overhead too. The overhead is therefore never understated.
 */
export function analyzeStartup({ imagesMs, firstStartMs, readyMs, services }: StartupTimings) {
  const firstReady = (component: Component) =>
    sortByReadyTime(services.filter((each) => each.component === component))[0];
  const startOf = (service: ServiceTimings) => {
    const ownStartMs = service.startedMs ?? imagesMs;
    if (!componentTable[service.component].quorum) return ownStartMs;
    const peerStartsMs = services
      .filter(({ component }) => component === service.component)
      .map(({ startedMs }) => startedMs ?? imagesMs);
    peerStartsMs.sort((a, b) => a - b);
    // A majority of the servers has started when the middle one has.
    return Math.max(ownStartMs, peerStartsMs[peerStartsMs.length >> 1] ?? ownStartMs);
  };
  /**
   * Finds when a service's own time began, and the dependency that it waited for until then, if any.
   * @param cutoffMs later moments are ignored
   */
  const findOwnTimeStart = (service: ServiceTimings, cutoffMs: number) => {
    const dependency = sortByReadyTime(service.after.flatMap((component) => firstReady(component) ?? [])).at(-1);
    const launchedMs = Math.min(startOf(service), cutoffMs);
    if (!dependency || dependency.readyMs <= launchedMs) return { ms: launchedMs, needed: undefined };
    return { ms: Math.min(dependency.readyMs, cutoffMs), needed: dependency };
  };

  /** The slowest chain, earliest service first. `noticedMs` is the time that polling took to notice the readiness. */
  const chain: { id: string; ownMs: number; noticedMs: number }[] = [];
  let chainStartMs = readyMs;
  let current = sortByReadyTime(services).at(-1);
  const lastReadyMs = current?.readyMs ?? readyMs;
  for (let cutoffMs = lastReadyMs; current;) {
    const ownTimeStart = findOwnTimeStart(current, cutoffMs);
    const knownMs = Math.min(Math.max(current.notReadyMs ?? ownTimeStart.ms, ownTimeStart.ms), cutoffMs);
    chain.unshift({ id: current.id, ownMs: knownMs - ownTimeStart.ms, noticedMs: cutoffMs - knownMs });
    chainStartMs = cutoffMs = ownTimeStart.ms;
    current = ownTimeStart.needed;
  }
  const chainMs = chain.reduce((sum, { ownMs }) => sum + ownMs, 0);
  return {
    totalMs: readyMs - imagesMs,
    services: sortByReadyTime(services).map((service) => ({
      id: service.id,
      startedMs: service.startedMs === undefined ? undefined : service.startedMs - imagesMs,
      readyMs: service.readyMs - imagesMs,
      ownMs: service.readyMs - findOwnTimeStart(service, service.readyMs).ms,
    })),
    chain,
    chainMs,
    /** The time that the services of the chain didn't take themselves. */
    rest: {
      totalMs: readyMs - imagesMs - chainMs,
      planningMs: Math.min(firstStartMs, chainStartMs) - imagesMs,
      /** Until the first service of the chain could start: mostly the Docker engine's work. */
      startingMs: Math.max(0, chainStartMs - firstStartMs),
      noticingMs: chain.reduce((sum, { noticedMs }) => sum + noticedMs, 0),
      afterMs: readyMs - lastReadyMs,
    },
  };
}

const sortByReadyTime = (services: readonly ServiceTimings[]) => [...services].sort((a, b) => a.readyMs - b.readyMs);

/** The report for the terminal: a line for each service, the slowest chain, and the rest. */
export function formatStartupReport({
  totalMs,
  services,
  chain,
  chainMs,
  rest,
}: ReturnType<typeof analyzeStartup>): string[] {
  if (services.length === 0) return [];
  const width = Math.max(...services.map(({ id }) => id.length));
  return [
    `Ready ${seconds(totalMs)} s after the images were there. Each service: started after, ready after, its own time`,
    ...services.map(({ id, startedMs, readyMs, ownMs }) => {
      const started = startedMs === undefined ? 'ran' : seconds(startedMs);
      return `  ${id.padEnd(width)}  ${[started, seconds(readyMs), seconds(ownMs)].map((each) => each.padStart(6)).join('  ')}`;
    }),
    `The slowest chain: ${seconds(chainMs)} s (${chain.map(({ id, ownMs }) => `${id} ${seconds(ownMs)}`).join(', ')})`,
    `devcluster's own: ${seconds(rest.totalMs)} s (planning ${seconds(rest.planningMs)}, first start ${seconds(rest.startingMs)}, polling ${seconds(rest.noticingMs)}, finishing ${seconds(rest.afterMs)})`,
  ];
}

const seconds = (ms: number) => (ms / 1000).toFixed(2);
