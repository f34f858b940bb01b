import { setMaxListeners } from 'node:events';
import type Docker from 'dockerode';
import { exitCodeMarker } from '#protocols/devcluster/markers';
import { retry, sleep } from '#support/async/retry';
import { parseJsonLines } from '#support/text/json-lines';
import { labels, nodeContainerName } from '../../components/docker-names.ts';
import { nodeOf } from '../../topology/services.ts';
import type { ClusterPlan, UnitPlan } from '../../topology/types.ts';
import type { UnitEvent } from '../types.ts';
import { type ClusterContainer, isContainerAlive, listPlannedContainers } from './cluster-containers.ts';
import { containerName, hasHolder, isHost } from './container-specs.ts';
import { createLineReader } from './engine/log-stream.ts';
import { createInspectionCache, findUnitState } from './inspect.ts';
import { parseNumberedEvent, readStatus } from './status-file.ts';

/** How long an engine may take to restart. */
const engineRestartTimeoutMs = 2_000;
/** How many of a host's last lines certainly include all events of its start. */
const lastLines = 200;

/** The fields of an engine's event that are used here. */
interface EngineEvent {
  Action?: string;
  Actor?: { ID?: string; Attributes?: Record<string, string> };
}

/**
 * The state of watching a cluster's units. It has no times: the clocks of this machine and the engine's differ, and
 * both may be adjusted.
 */
interface Watch {
  readonly docker: Docker;
  readonly plan: ClusterPlan;
  /** By the names of their containers. */
  readonly units: ReadonlyMap<string, UnitPlan>;
  /** Names of containers whose end is expected. */
  readonly expectedExits: Set<string>;
  readonly onEvent: (event: UnitEvent) => void;
  readonly signal: AbortSignal;
  /** Names of the containers that were last known to be running. */
  readonly runningNames: Set<string>;
  /** The number of the last known event of each host, by the ids of their containers. */
  readonly lastEventNumbers: Map<string, number>;
}

/**
 * Reports events of the plan's units until the signal aborts: starts and ends of containers by the engine, and those of
 * services by the node hosts' logs. Resolves when no later event can be missed.
 * @param expectedExits names of containers that are being stopped, whose end is no failure
 */
export async function watchUnits(
  docker: Docker,
  plan: ClusterPlan,
  expectedExits: Set<string>,
  onEvent: (event: UnitEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  // There is a listener for every container, and all of them end with the signal.
  setMaxListeners(0, signal);
  const units = new Map(plan.nodes.flatMap((node) => node.units.map((unit) => [containerName(plan, unit), unit])));
  const watch: Watch = {
    docker,
    plan,
    units,
    expectedExits,
    onEvent,
    signal,
    runningNames: new Set(),
    lastEventNumbers: new Map(),
  };
  await subscribe(watch);
  await findChanges(watch);
}

/** Subscribes to the engine's events; earlier changes are found by `findChanges`. */
async function subscribe(watch: Watch): Promise<void> {
  const { docker, plan, signal } = watch;
  const events = await docker.getEvents({
    filters: { type: ['container'], event: ['start', 'die'], label: [`${labels.cluster}=${plan.name}`] },
    abortSignal: signal,
  } as Docker.GetEventsOptions);
  void follow(watch, events);
}

async function follow(watch: Watch, events: NodeJS.ReadableStream): Promise<void> {
  try {
    for await (const event of parseJsonLines<EngineEvent>(events)) onEngineEvent(watch, event);
  } catch {
    // The engine is gone, or the watch was ended.
  }
  await subscribeAgain(watch);
}

/** A restarted engine continues with the cluster's containers; one that doesn't come back has none of them. */
async function subscribeAgain(watch: Watch): Promise<void> {
  const { signal, units, onEvent } = watch;
  try {
    await sleep(250, signal);
    await retry(() => subscribe(watch), { delayMs: 250, maxDelayMs: 250, timeoutMs: engineRestartTimeoutMs, signal });
  } catch {
    if (signal.aborted) return;
    for (const unit of units.values())
      onEvent({ type: 'unit-exited', unit: unit.id, reason: 'the Docker engine has stopped' });
    return;
  }
  // If the engine is gone again, the subscription has ended too, and all of this is repeated.
  await findChanges(watch).catch(() => {});
}

function onEngineEvent(watch: Watch, { Action, Actor }: EngineEvent): void {
  const { units, expectedExits, runningNames, signal } = watch;
  const name = Actor?.Attributes?.name ?? '';
  const unit = units.get(name);
  if (!unit || signal.aborted) return;
  if (Action === 'start') {
    expectedExits.delete(name);
    runningNames.add(name);
    if (isHost(unit)) void watchHost(watch, Actor?.ID ?? name, unit.id, 'from its start');
  } else if (Action === 'die') {
    runningNames.delete(name);
    const { exitCode } = Actor?.Attributes ?? {};
    reportEnd(watch, name, unit, exitCode === undefined ? undefined : Number(exitCode));
  }
}

function reportEnd(
  { expectedExits, onEvent }: Watch,
  name: string,
  unit: UnitPlan,
  exitCode: number | undefined,
): void {
  if (expectedExits.has(name)) return;
  const reason = `its container ${exitCodeMarker} ${exitCode ?? '?'}`;
  if (isHost(unit)) onEvent({ type: 'unit-exited', unit: unit.id, reason });
  // The engine restarts upstream programs, which may exit because their dependencies aren't ready yet.
  else
    for (const { component } of unit.services)
      onEvent({ type: 'service-exited', unit: unit.id, component, code: exitCode ?? 1, reason });
}

/** Finds out what is running, and what has ended since the last event. */
async function findChanges(watch: Watch): Promise<void> {
  const { docker, plan, units, runningNames } = watch;
  const containers = await listPlannedContainers(docker, plan);
  const inspections = createInspectionCache(docker);
  await Promise.all(
    [...units].map(async ([name, unit]) => {
      const container = containers.get(name);
      if (container && isContainerAlive(container)) runningNames.add(name);
      else if (runningNames.delete(name)) reportEnd(watch, name, unit, container?.exitCode);
      if (!container || !isHost(unit)) return;
      const joinsHolder = hasHolder(nodeOf(plan, unit));
      const holder = containers.get(nodeContainerName(plan.name, unit.node));
      const state = await findUnitState(inspections, container, joinsHolder, holder);
      if (state === 'running') void watchHost(watch, container.id, unit.id, 'from now on');
      // A host that is down, or has lost its network, will be replaced. The errors in its log say nothing about the
      // next host.
      else await markSeen(watch, container);
    }),
  );
}

/** Marks everything that is in a host's log by now as belonging to earlier hosts. */
async function markSeen({ docker, lastEventNumbers }: Watch, { id, state }: ClusterContainer): Promise<void> {
  if (state === 'created') return;
  const lines = await docker.getContainer(id).logs({ stdout: false, stderr: true, timestamps: true, tail: lastLines });
  for (const { text } of createLineReader()(lines)) {
    const number = parseNumberedEvent(text)?.number ?? 0;
    if (number > (lastEventNumbers.get(id) ?? 0)) lastEventNumbers.set(id, number);
  }
}

/**
 * Follows a host's events until its container ends: beginning with its current state or, if it has just been started,
 * with its first event.
 */
async function watchHost(
  { docker, lastEventNumbers, onEvent, signal }: Watch,
  container: string,
  unit: string,
  startingPoint: 'from now on' | 'from its start',
): Promise<void> {
  const lastEarlierNumber = startingPoint === 'from its start' ? (lastEventNumbers.get(container) ?? 0) : 0;
  try {
    // Subscribes first, so that nothing is missed; events that appear twice are recognised by their number.
    const stream = (await docker.getContainer(container).logs({
      follow: true,
      stdout: false,
      stderr: true,
      timestamps: true,
      tail: lastLines,
      abortSignal: signal,
    })) as unknown as NodeJS.ReadableStream;
    stream.pause();
    stream.on('error', () => {});
    if (startingPoint === 'from now on') {
      const status = await readStatus(docker, container);
      for (const service of status?.services ?? [])
        if (service.state === 'ready') onEvent({ type: 'service-ready', unit, component: service.component });
      lastEventNumbers.set(container, Math.max(lastEventNumbers.get(container) ?? 0, status?.number ?? 0));
    }
    const read = createLineReader();
    stream.on('data', (chunk: Buffer) => {
      for (const { text } of read(chunk)) {
        const numbered = parseNumberedEvent(text);
        // The log still has the lines of earlier hosts. An event's `host` is the number at which its host began to
        // count.
        if (
          !numbered ||
          numbered.host <= lastEarlierNumber ||
          numbered.number <= (lastEventNumbers.get(container) ?? 0)
        )
          continue;
        lastEventNumbers.set(container, numbered.number);
        const { number: _, host: __, ...event } = numbered;
        if (event.type !== 'service-stopped' && !signal.aborted) onEvent({ ...event, unit });
      }
    });
    stream.resume();
  } catch {
    // The container isn't running. The engine reports its next start, and the services are probed anyway.
  }
}
