import { readFileSync, writeFileSync } from 'node:fs';
import type { Component } from '#protocols/devcluster/components';
import type { Access, ControlEvent, HostSpec } from '#protocols/devcluster/control';
import type { PortHooks } from '#protocols/devcluster/service';
import { valueOr } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import { type Admission, createNetwork } from '#support/net/network';
import { createPeerKeys } from '#support/net/peer-keys';
import { seededRandom } from '#support/values/random';
import { createNetworkAccess } from '../access/network-access.ts';
import { createOwnerAccess } from '../access/owner-access.ts';
import type { ComponentLoaders } from './components.ts';
import type { ControlServer } from './control-server.ts';
import type { ForwarderLink } from './forwarder-link.ts';
import { type HostContext, listServiceStatuses } from './host-context.ts';
import { wrapProgramAsService } from './program.ts';
import { createStatusReporter } from './status-file.ts';
import { createLogStream } from './stream-log.ts';
import { createSupervisor, type Supervisor } from './supervisor.ts';

/**
 * Creates a supervisor for each of the node's services, without starting any. Each service gets its own log, network
 * and random numbers.
 */
export function createSupervisors(
  host: HostContext,
  loaders: ComponentLoaders,
  control: ControlServer,
  forwarder: ForwarderLink | undefined,
): Map<Component, Supervisor> {
  const { spec, clock, appClock } = host;
  const supervisors = new Map<Component, Supervisor>();
  const seed = spec.seed === undefined ? undefined : `${spec.seed}/${spec.node}/${incrementStartCount(spec)}`;
  const peerKeys = spec.keysDir === undefined ? undefined : createPeerKeys(spec.keysDir);
  const createAdmission = selectAdmission(spec.access, forwarder);
  const portHooks = createPortHooks(spec, forwarder);
  const onEvent = createEventPublisher(host, control);
  for (const service of spec.services) {
    const { component, program } = service;
    const { file, log } = host.logs.open(component);
    const supervisor = createSupervisor({
      service,
      // A service with a `program` runs the upstream program instead of the embedded server.
      load: program ? async () => wrapProgramAsService(program, file.write) : loaders[component],
      log,
      clock,
      appClock,
      random: seed === undefined ? Math.random : seededRandom(`${seed}/${component}`),
      createNetwork: () => ({
        ...createNetwork(spec.address, createAdmission?.(log), peerKeys, spec.credentials),
        domain: spec.domain,
      }),
      portHooks,
      cut: host.cut,
      onEvent,
    });
    supervisors.set(component, supervisor);
  }
  return supervisors;
}

/** @returns a function that creates a service's check of incoming connections; undefined if everybody may connect */
export function selectAdmission(access: Access, forwarder?: ForwarderLink): ((log: Logger) => Admission) | undefined {
  if (access.to === 'owner') return createOwnerAccess(access);
  if (access.to === 'network') return () => createNetworkAccess(access, forwarder);
  return undefined;
}

/** @returns a function that passes a service's event to the host's log, the control socket and any status file */
function createEventPublisher(host: HostContext, control: ControlServer): (event: ControlEvent) => void {
  const { statusFile } = host.spec;
  const reporter =
    statusFile === undefined
      ? undefined
      : createStatusReporter(statusFile, createLogStream(2), () => listServiceStatuses(host), host.clock.lostMs);
  if (reporter) host.scope.defer(host.clock.every(5000, reporter.refresh));
  return (event) => {
    logEvent(host.log, event);
    control.publish(event);
    reporter?.report(event);
  };
}

function logEvent(log: Logger, event: ControlEvent): void {
  if (event.type === 'service-exited')
    log.error(`${event.component} ended`, { code: event.code, reason: event.reason });
  else log.info(`${event.component} ${event.type === 'service-ready' ? 'is ready' : 'was stopped'}`);
}

/** Counts the node's starts in a file. The count is part of the seed, so that a restarted node generates new ids. */
function incrementStartCount(spec: HostSpec): number {
  const file = `${spec.pidFile}.starts`;
  // At the first start, there is no file.
  const count = 1 + valueOr(() => Number(readFileSync(file, 'utf8')), 0);
  try {
    // Overwriting the file needs no free disk space, and leaves no old digits, since the number only grows.
    writeFileSync(file, String(count), { mode: 0o600, flag: count === 1 ? 'w' : 'r+' });
    return count;
  } catch {
    // The disk is full. Any number that no other start has used will do.
    return Date.now();
  }
}

/** Passes the ports of the node's tasks to the load balancer, which gives them up, and to the port forwarder. */
function createPortHooks({ services }: HostSpec, forwarder: ForwarderLink | undefined): PortHooks {
  const forwarding = forwarder && {
    openTaskPorts: forwarder.openTaskPorts,
    openServicePorts: forwarder.openServicePorts,
  };
  if (!services.some(({ component }) => component === 'load-balancer')) return forwarding ?? {};
  const listeners = new Set<(ports: readonly number[]) => void>();
  let taskPorts: readonly number[] = [];
  return {
    ...forwarding,
    sharedHttpsPort: {},
    async openTaskPorts(ports) {
      taskPorts = ports;
      for (const listener of listeners) listener(ports);
      await forwarder?.openTaskPorts(ports);
    },
    watchTaskPorts(listener) {
      listeners.add(listener);
      listener(taskPorts);
      return () => void listeners.delete(listener);
    },
  };
}
