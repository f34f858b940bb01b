// Explains why a task doesn't reach another service.

import type { FailedLookup } from '#protocols/devcluster/failed-lookups';
import { mangleRfc1123 } from '#protocols/dns/labels';
import { hostnameOf } from '#protocols/marathon/definition/path-id';
import {
  countDesiredInstances,
  definitionOf,
  isPodStatus,
  listInstances,
  type Workload,
} from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { findUndeployedApp } from '../../../app-index/names.ts';
import { findBrowserName } from '../../browser-names.ts';
import { proposeName, toDnsName } from '../../intended-name.ts';
import { describeLocalOnly } from '../../local-addresses.ts';
import { failedResolution, isHostIn, listWords, resolverError } from '../../name-mentions.ts';
import { quote } from '../../observation.ts';
import { findKindByPort } from '../../service-kinds.ts';
import { listServedPorts } from '../../task-profile.ts';
import { listOutput } from './output.ts';
import type { RuleResult, Situation } from './types.ts';
import { nameSubject } from './wording.ts';

const localhost = /\blocalhost\b|\b127\.0\.0\.1\b|::1\b/;
const localPort = /(?:localhost|127\.0\.0\.1|::1\]?)(?::|\W{1,4}port\W)(\d{2,5})\b/;
const failedConnection = /refused|(can't|cannot|could not|couldn't|failed to|unable to) connect/i;
const maxNames = 3;

export function findLocalhostConnection(situation: Situation): RuleResult {
  const { task, seen, workload } = situation;
  const isInContainer = seen.network
    ? seen.network !== 'machine'
    : task?.ports.some(({ source }) => source === 'containerPort');
  const lines = listOutput(situation).filter((line) => localhost.test(line) && failedConnection.test(line));
  if (!task || !isInContainer || lines.length === 0) return undefined;
  const readPort = (text: unknown) => Number(localPort.exec(String(text))?.[1]) || undefined;
  const loggedPort = lines.map(readPort).findLast(Boolean);
  const variables = Object.entries(task.env).filter(([, value]) => localhost.test(String(value)));
  const withPort = variables.filter(([, value]) => readPort(value) && (!loggedPort || readPort(value) === loggedPort));
  const [name, value] = withPort.length === 1 ? withPort[0]! : [];
  const port = loggedPort ?? readPort(value);
  // The containers of a pod reach each other at localhost, and a program may wait for its own port.
  const ownPorts = [...listServedPorts(workload), ...(seen.sockets ?? []).map((socket) => socket.port)];
  if (port === undefined ? task.container !== undefined : ownPorts.includes(port)) return undefined;
  const owner = seen.network === 'node' ? "its node's" : 'its own';
  // Programs such as curl resolve every name below localhost to the loopback address themselves.
  const browserName = findBrowserName([...lines, value].join('\n'));
  return {
    fact: `${nameSubject(task)} failed to connect to localhost${port ? `:${port}` : ''}, which is ${owner} container.`,
    remedy: browserName
      ? proposeName(browserName.name, { ...situation, projectApps: [] }, workload.id)
      : proposeHost(situation, port, name ?? "the program's settings"),
  };
}

/** Finds a variable that has another app's name with a port that this app doesn't have, if connecting there has failed. */
export function findWrongPeerPort(situation: Situation): RuleResult {
  const { task, peers, domain } = situation;
  const failures = listWords(
    listOutput(situation)
      .filter((line) => failedConnection.test(line))
      .join('\n'),
  );
  for (const [name, value] of Object.entries(failures.size > 0 ? (task?.env ?? {}) : {})) {
    const [, label = '', suffix, port = ''] = /([\w.-]{1,200})\.marathon\.([\w.-]+):(\d+)/.exec(String(value)) ?? [];
    const peer = peers.find(({ id }) => mangleRfc1123(hostnameOf(id)) === mangleRfc1123(label));
    const served = peer ? listServedPorts(peer).filter(Boolean) : [];
    if (peer && suffix === domain && failures.has(port) && served.length > 0 && !served.includes(Number(port)))
      return {
        fact: `${nameSubject(task)} failed to connect to port ${port} of ${peer.id}, whose definition has ${served.join(' and ')}.`,
        remedy: `In ${name}, replace ${port} by ${served.join(' or ')}.${describeLocalOnly([definitionOf(peer)])}`,
      };
  }
  return undefined;
}

function proposeHost({ peers, domain }: Situation, port: number | undefined, setting: string): string {
  const replaceBy = (host: string) => `In ${setting}, replace localhost by ${host}`;
  const servers = peers.filter((peer) => port !== undefined && listServedPorts(peer).includes(port)).slice(0, maxNames);
  if (servers.length > 0)
    return `${replaceBy(servers.map(({ id }) => `${toDnsName(id, domain)} (${id})`).join(' or '))}.${describeLocalOnly(servers.map(definitionOf))}`;
  const kind = findKindByPort(port);
  if (!kind) return `${replaceBy(`the other app's name, such as db.marathon.${domain} for /db`)}.`;
  if (kind.isOwn) return `${replaceBy(`leader.${domain}`)}.`;
  const id = `/catalog/${kind.name}`;
  return adaptCommands`${replaceBy(toDnsName(id, domain))}, and start that server with \`devcluster catalog add ${kind.name}\`.${describeLocalOnly([{ id }])}`;
}

export function findFailedLookups(situation: Situation): RuleResult {
  const { lookups, areOwn } = selectLookups(situation);
  if (!lookups[0]) return undefined;
  const names = [...new Set(lookups.map(({ name }) => quote(name)))].slice(0, maxNames).sort().join(', ');
  const { peers, workload, projectApps = [], domain } = situation;
  const workloads = [workload, ...peers];
  // The remedy is for one name, so a name that certainly means an app comes first.
  const { name } = lookups.find((each) => findUndeployedApp(each.name, projectApps, workloads, domain)) ?? lookups[0];
  const ownSubject = situation.task?.container === undefined ? 'It' : 'The pod';
  return {
    fact: `${areOwn ? ownSubject : 'While it ran, it or another program'} looked up ${names}, which didn't resolve.`,
    remedy: proposeName(name, { peers, projectApps, domain }, workload.id),
  };
}

/**
 * A look-up is certainly the task's if its output says so, or if it came from its own address while it ran. Tasks in their
 * node's network share an address. There, a look-up may be the task's if its definition or its output has the name, if
 * it has written a resolver's error without one, or if it has crashed and no other app's task could have asked.
 */
export function selectLookups(situation: Situation): { lookups: FailedLookup[]; areOwn: boolean } {
  const { cause, task, seen, peers } = situation;
  const { startedAt, endedAt = Infinity, addresses = [] } = seen;
  const recent = situation.lookups.filter(({ lastAt }) => startedAt !== undefined && lastAt >= startedAt);
  if (!task || recent.length === 0) return { lookups: [], areOwn: true };
  const output = listOutput(situation);
  const loggedWords = listWords(output.filter((line) => failedResolution.test(line)).join('\n'));
  const settingWords = listWords([task.cmd, ...task.args, ...Object.values(task.env)].join('\n'));
  const isMentioned = (name: string) => settingWords.has(name) || isHostIn(output.join('\n'), name);
  // A task that has succeeded could do without a name that it never mentions, such as one that a library probes.
  const hasSucceeded = cause.kind === 'ended' && cause.reason.exitCode === 0;
  const meanwhile = recent.filter(({ name, lastAt }) => lastAt <= endedAt && (!hasSucceeded || isMentioned(name)));
  const own = [
    ...recent.filter(({ name }) => loggedWords.has(name)),
    ...meanwhile.filter(({ client }) => addresses.includes(client)),
  ];
  if (own.length > 0 || seen.network === 'own') return { lookups: own, areOwn: true };
  const fromNode = meanwhile.filter(({ client }) => client === task.host || client.startsWith('127.'));
  const mentioned = fromNode.filter(({ name }) => isMentioned(name));
  if (mentioned.length > 0) return { lookups: mentioned, areOwn: false };
  if (!output.some((line) => resolverError.test(line))) {
    const isAlone = cause.kind === 'ended' && !peers.some((peer) => mayShareAddress(peer, task.host));
    return { lookups: isAlone ? fromNode : [], areOwn: false };
  }
  const peerWords = listWords(JSON.stringify(peers));
  return { lookups: fromNode.filter(({ name }) => !peerWords.has(name)), areOwn: false };
}

/** Whether an app may have had a task with this node's address. One that lacks a task may have had it on any node. */
function mayShareAddress(peer: Workload, host: string | undefined): boolean {
  const running = listInstances(peer).filter(({ state }) => state === 'TASK_RUNNING');
  const hasFailedThere = !isPodStatus(peer) && peer.lastTaskFailure?.host === host && peer.instances > 0;
  if (running.length > 0 && running.every(({ addresses }) => addresses.length > 0)) return false;
  return (
    hasFailedThere ||
    running.length < countDesiredInstances(peer) ||
    running.some((each) => !host || each.host === host)
  );
}
