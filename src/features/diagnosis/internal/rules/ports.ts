// Compares where a task listens with where its definition and its check expect it.

import { isPodStatus } from '#protocols/marathon/workload';
import { labelKey } from '#protocols/marathon-lb/labels';
import type { ListeningSocket } from '#protocols/mesos/task-inspection';
import type { ExpectedPort } from '../../task-profile.ts';
import { listServingSockets } from './debug-ports.ts';
import type { RuleResult, Situation } from './types.ts';
import { nameSubject } from './wording.ts';

type PortSituation = Pick<Situation, 'task' | 'seen' | 'checkStatus'>;

const maxNamedSockets = 4;

export function findLoopbackPort(situation: PortSituation): RuleResult {
  const { task, seen } = situation;
  const expected = listUnservedPorts(situation);
  const sockets = seen.sockets?.filter(({ port }) => expected.some(({ number }) => number === port)) ?? [];
  if (sockets.length === 0) return undefined;
  const limit =
    seen.network === 'own'
      ? 'which nothing outside its container can reach; 0.0.0.0 is expected'
      : `but is called at $HOST, which is ${task?.host}; that or 0.0.0.0 is expected`;
  return {
    fact: `${nameSubject(task)} listens on ${formatSockets(sockets)}, ${limit}.`,
    remedy: `Make the program listen on ${nameAddress(situation)}.`,
  };
}

export function findOtherPort(situation: PortSituation): RuleResult {
  const { task } = situation;
  const expected = listUnservedPorts(situation);
  const [first] = expected;
  const serving = listServingSockets(situation);
  if (!first || serving.length === 0 || findLoopbackPort(situation)) return undefined;
  const undeclared = serving.filter(({ port }) => !task?.ports.some(({ number }) => number === port));
  const candidates = undeclared.length > 0 ? undeclared : serving;
  const socket = candidates.find((each) => isReachable(each, situation)) ?? candidates[0];
  const addressNote =
    socket && !isReachable(socket, situation) ? ` Its callers can't reach ${socket.address} either.` : '';
  const expectation = expected.map(({ source, number }) => `${source} is ${number}`).join(' and ');
  return {
    fact: `${nameSubject(task)} listens on ${formatSockets(serving)}, but ${expectation}.${addressNote}`,
    remedy: socket && proposePortEdit(situation, first, socket),
  };
}

export function findNoPort(situation: Situation): RuleResult {
  const { task, seen } = situation;
  const [expected] = task?.check ? listUnservedPorts(situation) : [];
  if (!expected || listServingSockets(situation).length > 0 || !seen.isRunning) return undefined;
  const exception = seen.sockets?.length ? " but its debugger's" : '';
  return { fact: `${nameSubject(task)} has no open port yet${exception}; ${expected.source} is ${expected.number}.` };
}

/** Finds a task that listens, but not on the port to which its URL leads. */
export function findClosedUrlPort(situation: PortSituation & Pick<Situation, 'workload' | 'urlPortIndex'>): RuleResult {
  const { task, seen, workload, urlPortIndex: index = -1 } = situation;
  const port = task?.ports[index];
  if (!port || isPodStatus(workload)) return undefined;
  // The URL's port is judged as if the health check used it.
  const asChecked = { seen, task: { ...task, check: { name: 'health check', port, path: undefined } as const } };
  const [loopback, otherPort] = [findLoopbackPort(asChecked), findOtherPort(asChecked)];
  if (!otherPort) return loopback;
  const serving = listServingSockets(situation);
  const fact = `It listens on ${formatSockets(serving)}, but its URL leads to ${port.source}, which is ${port.number}.`;
  const servedIndex = task.ports.findIndex(({ number }) => serving.some((socket) => socket.port === number));
  if (servedIndex < 0) return { fact, remedy: otherPort.remedy };
  const label = labelKey(index, 'VHOST');
  const list = workload.container?.portMappings ? 'portMappings' : 'portDefinitions';
  const edit = workload.labels?.[label]
    ? `Rename the label ${label} to ${labelKey(servedIndex, 'VHOST')}`
    : `Move the port with the index ${servedIndex} to the start of \`${list}\``;
  return {
    fact,
    remedy: `${edit}, or make the program listen on ${port.source.startsWith('$') ? port.source : port.number} too.`,
  };
}

/** Finds a container that doesn't serve a mapped port, although a `TCP` check of that port has passed. */
export function findClosedMappedPort({ task, seen }: PortSituation, port: ExpectedPort): RuleResult {
  if (!task || seen.network !== 'own') return undefined;
  const asChecked = { seen, task: { ...task, check: { name: 'health check', port, path: undefined } as const } };
  if (listUnservedPorts(asChecked).length === 0) return undefined;
  const { fact, remedy } = findLoopbackPort(asChecked) ??
    findOtherPort(asChecked) ?? {
      fact: `Nothing listens on port ${port.number} of its container.`,
      remedy: `Make the program listen on 0.0.0.0:${port.source.startsWith('$') ? port.source : port.number}.`,
    };
  return { fact: `${fact} Its TCP check passes all the same, which MESOS_TCP wouldn't.`, remedy };
}

function proposePortEdit(situation: PortSituation, expected: ExpectedPort, socket: ListeningSocket): string {
  const { source, number, hostPort } = expected;
  const address = nameAddress(situation);
  const index = situation.task?.ports.findIndex((each) => each.number === socket.port) ?? -1;
  if (index >= 0 && isReachable(socket, situation))
    return `Point the check at ${socket.port}, the port with the index ${index}, or make the program listen on ${source.startsWith('$') ? source : number} too.`;
  const forProduction = address === '$HOST' ? ' In production, a check of Mesos also needs it at 127.0.0.1.' : '';
  if (source.startsWith('$'))
    return `Make the program listen on ${address}:${source}, which Marathon assigns to each task.${forProduction}`;
  if (socket.port === hostPort)
    return `Make the program listen on ${address}:${number}, or set ${source} to 0. $PORT and $PORT0 are the node's ports.`;
  if (!isReachable(socket, situation))
    return `Make the program listen on ${address}:${number}: both its address and its port must change.`;
  return `Set ${source} to ${socket.port}, or make the program listen on ${number}.`;
}

/** Lists the check's port if nobody can reach it. Without a check, it lists all ports if none can be reached. */
export function listUnservedPorts(situation: PortSituation): ExpectedPort[] {
  const { task, seen, checkStatus } = situation;
  if (!task || !seen.sockets || checkStatus !== undefined) return [];
  const ports = (task.check ? [task.check.port ?? []].flat() : task.ports).filter(({ number }) => number !== undefined);
  const isServed = seen.sockets.some(
    (socket) => isReachable(socket, situation) && ports.some(({ number }) => number === socket.port),
  );
  return isServed ? [] : ports;
}

/** Local nodes have loopback addresses themselves, so a task may listen on that of its node. */
function isReachable({ address }: ListeningSocket, { task, seen }: PortSituation): boolean {
  if (task?.check?.isCommand) return true;
  return !/^(127\.|::1$)/.test(address) || (seen.network !== 'own' && address === task?.host);
}

/** On the host machine, 0.0.0.0 would open the program to the network. */
function nameAddress({ seen }: PortSituation): string {
  return seen.network === 'machine' ? '$HOST' : '0.0.0.0';
}

function formatSockets(sockets: readonly ListeningSocket[]): string {
  const all = sockets.map(({ address, port }) => `${address.includes(':') ? `[${address}]` : address}:${port}`).sort();
  const more = all.length > maxNamedSockets ? [`${all.length - maxNamedSockets} more`] : [];
  return [...all.slice(0, maxNamedSockets), ...more].join(' and ');
}
