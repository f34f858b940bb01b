// Waits until a cluster's services are ready. A service is ready when its own probe succeeds and, for agents and
// Marathon, when the leading master lists it (the master's "register"). Events from the runtime trigger probes early;
// polling covers lost events.

import { type Component, components, componentTable } from '#protocols/devcluster/components';
import { createScope } from '#support/async/scope';
import { trace } from '#support/logging/trace';
import type { Health } from '../../components/definition.ts';
import { componentDefinitions } from '../../components/index.ts';
import type { UnitEvent } from '../../runtime/types.ts';
import { servicesOf, unitOf } from '../../topology/services.ts';
import type { NodePlan } from '../../topology/types.ts';
import { runComponentSteps } from './component-steps.ts';
import {
  awaitedChecksOf,
  failWait,
  isPending,
  type ReadinessOptions,
  type ReadinessResult,
  type ReadinessWait,
  type ServiceCheck,
} from './state.ts';
import { startTimeoutChecks } from './timeouts.ts';

export interface Readiness {
  /** Resolves when every service is ready by its own protocol, or when one has failed. @throws on abort */
  readonly result: Promise<ReadinessResult>;
  /** Passes on an event from the runtime. */
  event(event: UnitEvent): void;
  /** Suspends the timeouts of single services until `work`, the runtime's start of the units, has settled. */
  starting(work: Promise<void>): void;
}

/** A service that exits this often before it is ready won't become ready by another attempt. */
const maxExits = 3;
const probeTimeoutMs = 2_000;
const listedAgentTimeoutMs = 500;

/** Starts to wait for the services. All timers and probes end when there is a result. */
export function awaitReady(options: ReadinessOptions): Readiness {
  const { promise: result, resolve, reject } = Promise.withResolvers<ReadinessResult>();
  const { signal, eventsOnlyMs } = options;
  const scope = createScope();
  const checks = createChecks(options);
  const listeners = new Set<() => void>();
  const cleanUp = () => {
    void scope.close();
    for (const listener of listeners) listener();
  };
  const finish = (result: ReadinessResult) => {
    resolve(result);
    cleanUp();
  };
  const onAbort = () => {
    reject(signal.reason);
    cleanUp();
  };
  const initialState = {
    reported: new Set<string>(),
    register: undefined,
    isStarting: false,
    isPolling: eventsOnlyMs === 0,
  };
  const wait: ReadinessWait = {
    options,
    startedMs: performance.now(),
    checks,
    listeners,
    scope,
    finish,
    ...initialState,
  };
  const stepsEnded = runComponentSteps(wait);
  signal.addEventListener('abort', onAbort, { signal: scope.signal });
  if (signal.aborted) onAbort();
  const pollingTimer = setTimeout(() => {
    wait.isPolling = true;
    pollAllServices(wait);
  }, eventsOnlyMs);
  scope.defer(() => {
    for (const timer of [pollingTimer, ...checks.map(({ timer }) => timer)]) clearTimeout(timer);
  });
  startTimeoutChecks(wait);
  reportProgress(wait);
  return {
    result: result.finally(() => stepsEnded),
    event: (event) => onEvent(wait, event),
    starting(work) {
      wait.isStarting = true;
      const done = () => {
        wait.isStarting = false;
      };
      work.then(done, done);
    },
  };
}

/** Creates a check for each awaited service and for each master, in the order of the components' dependencies. */
function createChecks({ plan, nodes, only }: ReadinessOptions): ServiceCheck[] {
  const checks = plan.nodes.flatMap((node) =>
    servicesOf(node).map((service): ServiceCheck => {
      const { component } = service;
      return {
        id: `${node.name}/${component}`,
        node,
        service,
        awaited: nodes.some(({ name }) => name === node.name) && (!only || only.includes(component)),
        reportedReady: false,
        isHealthy: false,
        leads: false,
        reason: 'it is starting',
        exits: 0,
        waitedMs: 0,
      };
    }),
  );
  return components.flatMap((component) =>
    checks.filter((check) => check.service.component === component && (check.awaited || keepsRegister(check))),
  );
}

/** Whether the service is a Mesos master, whose leader lists the registered agents and frameworks. */
const keepsRegister = ({ service }: ServiceCheck) => componentDefinitions[service.component].keepsRegister === true;

/** Whether the service has its own entry in the register, as each agent has. */
const registersItself = ({ service }: ServiceCheck) => componentDefinitions[service.component].registration?.each;

const isListed = ({ register }: ReadinessWait, { service, node }: ServiceCheck) =>
  register && componentDefinitions[service.component].registration?.isIn(register, node.allocation);

function onEvent(wait: ReadinessWait, event: UnitEvent): void {
  const { checks, scope } = wait;
  if (scope.closed) return;
  const unitChecks = checks.filter((check) => check.awaited && unitOf(check.node, check.service).id === event.unit);
  const failAt = (node: NodePlan, component: Component | undefined, reason: string) =>
    failWait(wait, { node: node.name, component, reason, limit: undefined });
  if (event.type === 'unit-exited') {
    if (unitChecks[0]) failAt(unitChecks[0].node, undefined, event.reason);
    return;
  }
  const check = unitChecks.find(({ service }) => service.component === event.component);
  if (!check) return;
  trace(`event ${event.type} ${check.id}`);
  const { registration } = componentDefinitions[event.component];
  if (event.type === 'service-ready') {
    check.reportedReady = true;
    if (isPending(check)) check.notReadyMs = performance.now();
    for (const each of checks)
      if (each === check || (registration && keepsRegister(each))) void pollService(wait, each);
    return;
  }
  check.reportedReady = false;
  check.readyMs = undefined;
  check.isHealthy = false;
  // The known register still lists the service that has exited.
  wait.register = undefined;
  check.reason = event.reason;
  reportProgress(wait);
  if (++check.exits >= maxExits) failAt(check.node, event.component, event.reason);
  else pollAllServices(wait);
}

/** Probes a service repeatedly, for as long as its response is needed. */
async function pollService(wait: ReadinessWait, check: ServiceCheck): Promise<void> {
  const { scope, startedMs } = wait;
  if (scope.closed || !needsProbe(wait, check)) return;
  // If a probe is under way, its result may be outdated, so the next probe follows it without a pause.
  check.probeAgain = check.isProbing;
  if (check.isProbing) return;
  clearTimeout(check.timer);
  check.isProbing = true;
  const probedMs = performance.now();
  const health = await probeService(wait, check);
  if (scope.closed) return;
  applyProbeResult(wait, check, health, probedMs);
  check.isProbing = false;
  // The pause is 1% of the time so far: a quick start is noticed quickly, and a slow program isn't slowed by probes.
  const pauseMs = Math.min(Math.max(25, (performance.now() - startedMs) / 100), 200);
  check.timer = setTimeout(() => void pollService(wait, check), check.probeAgain ? 0 : pauseMs);
}

/** An agent is asked only when the leading master lists it. If it can't be reached from here, that list decides alone. */
async function probeService(wait: ReadinessWait, check: ServiceCheck): Promise<Health> {
  const { registration } = componentDefinitions[check.service.component];
  const probe = (timeoutMs: number) =>
    wait.options.probe(check.service, check.node, { timeoutMs, signal: wait.scope.signal });
  if (!registration?.each) return probe(probeTimeoutMs);
  if (!isListed(wait, check)) return { ready: false, reason: registration.missing };
  const health = await probe(listedAgentTimeoutMs);
  return health.ready || health.isRegistering ? health : { ready: true, leader: false };
}

function pollAllServices(wait: ReadinessWait): void {
  for (const check of wait.checks) if (!check.isProbing) void pollService(wait, check);
}

/**
 * A service is probed until it is healthy. Masters are also probed for their register while an agent or a healthy
 * service still has to appear in it: only the leader, or all masters if no leader is known.
 */
function needsProbe(wait: ReadinessWait, check: ServiceCheck): boolean {
  if (isPending(check) && !check.isHealthy) return mayBeReady(wait, check);
  if (!keepsRegister(check) || (wait.register && !check.leads)) return false;
  return wait.checks.some(
    (each) => isPending(each) && (each.isHealthy || registersItself(each)) && mayBeReady(wait, each),
  );
}

/**
 * Whether a probe of the service is worthwhile. It is if an event has reported the service as ready. Otherwise,
 * `eventsOnlyMs` must have passed, and each component that the service needs must have a ready service.
 */
function mayBeReady({ isPolling, checks }: ReadinessWait, { reportedReady, service }: ServiceCheck): boolean {
  if (reportedReady) return true;
  if (!isPolling) return false;
  return service.after.every((component) => {
    const dependencies = awaitedChecksOf(checks, component);
    return dependencies.length === 0 || !dependencies.every(isPending);
  });
}

/** Updates what is known of a service, and of the services whose readiness depends on the leading master's register. */
function applyProbeResult(wait: ReadinessWait, check: ServiceCheck, health: Health, probedMs: number): void {
  const { isHealthy: wasHealthy, leads: wasLeader } = check;
  check.isHealthy = health.ready;
  check.leads = health.ready && health.leader;
  if (!health.ready) check.reason = health.reason;
  else if (isPending(check)) reportNewWarnings(wait, check, health.troubles ?? []);

  const affectsRegister = keepsRegister(check) && (check.leads || wasLeader);
  if (affectsRegister) updateRegister(wait, check, health);
  const affectedChecks = wait.checks.filter(
    (each) => isPending(each) && (each === check || (affectsRegister && each.isHealthy)),
  );
  for (const each of affectedChecks) updateReadiness(wait, each, probedMs);
  reportProgress(wait);

  // Other services may have been waiting for this change.
  if (check.isHealthy !== wasHealthy || check.leads !== wasLeader || !affectedChecks.every(isPending))
    pollAllServices(wait);
}

/** Servers that share their data have the same warnings, so each warning is reported once. */
function reportNewWarnings(
  { reported, options }: ReadinessWait,
  check: ServiceCheck,
  warnings: readonly string[],
): void {
  for (const warning of warnings.filter((each) => !reported.has(each))) {
    options.progress.warn(`${check.id}: ${warning}`);
    reported.add(warning);
  }
}

/** @param master a master that leads, or has just stopped leading */
function updateRegister(wait: ReadinessWait, master: ServiceCheck, health: Health): void {
  wait.register = health.ready && health.leader ? health.register : undefined;
  for (const each of wait.checks) if (each !== master && keepsRegister(each)) each.leads = false;
}

/** Marks a service as ready, or notes what it still lacks. */
function updateReadiness(wait: ReadinessWait, check: ServiceCheck, probedMs: number): void {
  const { register, options, startedMs } = wait;
  const { component } = check.service;
  const { registration } = componentDefinitions[component];
  if (check.isHealthy && registration && !isListed(wait, check)) check.reason = registration.missing;
  else if (check.isHealthy && keepsRegister(check) && !register)
    check.reason = `no ${componentTable[component].label} leads`;
  else if (check.isHealthy) {
    check.readyMs = performance.now();
    trace(`ready ${check.id}${check.leads ? ' (leader)' : ''}`);
    options.progress.detail(`${check.id} was ready after ${((check.readyMs - startedMs) / 1000).toFixed(2)} s`);
    return;
  }
  check.notReadyMs = probedMs;
}

/** Shows what each component is waiting for, and ends the wait when all services are ready. */
function reportProgress({ checks, listeners, finish }: ReadinessWait): void {
  for (const listener of listeners) listener();
  if (checks.some(isPending)) return;
  const leaders = checks.filter(({ leads }) => leads).map(({ service, node }) => [service.component, node.name]);
  finish({ ready: true, leaders: Object.fromEntries(leaders), checks });
}
