import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import {
  type ForwardedNode,
  type ForwarderAnswer,
  type ForwarderQuestion,
  type ForwarderSpec,
  type ForwarderStatus,
  onLine,
} from '../../protocols/port-forwarder.ts';
import type { Clock } from '../../support/clock.ts';
import type { Logger } from '../../support/logger.ts';
import { type Admission, createNetwork, type Endpoint, type Network } from '../../support/network.ts';
import type { PortForward } from '../../support/port-forward.ts';
import { createNetlinkLookup } from '../access/netlink-lookup.ts';
import { createOwnerAccess } from '../access/owner-access.ts';
import { createSocketLookup } from '../access/socket-lookup.ts';
import { createNodePorts, type NodePorts } from './node-ports.ts';

export interface PortForwarder {
  /** Closes all ports and connections. The program itself doesn't call this: when it ends, the system closes them. */
  close(): void;
}

/**
 * Opens the cluster's ports on this machine's own addresses, and forwards the connections of the cluster's owner. Resolves
 * when the ports of all services were tried.
 * @param report called then, and at each change
 */
export async function startForwarder(
  spec: ForwarderSpec,
  clock: Clock,
  log: Logger,
  report: (status: ForwarderStatus) => void,
): Promise<PortForwarder> {
  const admission = createAdmission(spec, log);
  const network = createNetwork(undefined, admission.admit);
  const dialler = createDialler(network);
  const options = { network: { connect: dialler.connect, listen: network.listen }, clock };
  const tell = (problem?: string) => {
    if (problem !== undefined) log.warn(problem);
    const of = (ports: (node: Node) => NodePorts) => [...nodes.values()].flatMap((node) => ports(node).problems());
    const status: ForwarderStatus = { services: of(({ services }) => services), tasks: of(({ tasks }) => tasks) };
    report(status);
  };
  const isServed = (key: string): boolean => [...nodes.values()].some(({ tasks }) => tasks.holds(key));
  const createPorts = () => ({
    services: createNodePorts(options, tell),
    tasks: createNodePorts(options, tell, isServed),
  });
  const nodes: ReadonlyMap<string, Node> = new Map(
    spec.nodes.map((node) => [node.name, createNode(node, spec, createPorts())]),
  );
  const answer = async (question: ForwarderQuestion, host: Socket): Promise<ForwarderAnswer> => {
    const { id, node } = question;
    if ('taskPorts' in question)
      return {
        id,
        problems: (await nodes.get(node)?.tell(host, question.taskPorts, question.servicePorts ?? [])) ?? [
          `there is no node '${node}'`,
        ],
      };
    const { from, to } = question;
    return { id, admitted: (await dialler.hasDialled(from)) || (await admission.admit(to, from)) };
  };
  const closeLinks = await listenForHosts(spec.socketPath, answer, log, (host) => {
    for (const node of nodes.values()) node.left(host);
  });
  await Promise.all([...nodes.values()].map((node) => node.begin()));
  tell();
  return {
    close() {
      closeLinks();
      admission.close();
      for (const { services, tasks } of nodes.values()) void Promise.all([services.set([]), tasks.set([])]);
      network.close();
    },
  };
}

function createAdmission({ owner, perl }: ForwarderSpec, log: Logger): { admit: Admission; close(): void } {
  if (owner === undefined) return { admit: async () => true, close() {} };
  const { lookup, close } = createNetlinkLookup(perl, createSocketLookup());
  return { admit: createOwnerAccess({ uid: owner, lookup })(log), close };
}

interface Node {
  services: NodePorts;
  tasks: NodePorts;
  /** Opens the ports that stay open even without the node's host: clients then find out that the node is down. */
  begin(): Promise<unknown>;
  /**
   * Call it when the node's host has connected, or its tasks' ports have changed. @returns why some of them can't be
   * opened
   */
  tell(host: Socket, taskPorts: readonly number[], servicePorts: readonly number[]): Promise<string[]>;
  /** Call it when any host has disconnected. */
  left(host: Socket): void;
}

function createNode(
  spec: ForwardedNode,
  cluster: ForwarderSpec,
  { services, tasks }: Pick<Node, 'services' | 'tasks'>,
): Node {
  const { address } = spec;
  let present: Socket | undefined;
  const openServices = () =>
    services.set(spec.services.map(({ protocol, at, port }) => ({ protocol, at, to: () => ({ address, port }) })));
  const { begin, end } = spec.taskPorts ?? { begin: 0, end: -1 };
  const alwaysOpen = Array.from({ length: end - begin + 1 }, (_, i) => begin + i);
  const openTasks = (ports: readonly number[], servicePorts: readonly number[] = []) =>
    tasks.set([
      ...(spec.taskPorts ? alwaysOpen : ports).flatMap((port) =>
        (['tcp', 'udp'] as const).map((protocol) => ({
          protocol,
          at: { address: spec.tasksAt, port },
          to: () => ({ address, port }),
        })),
      ),
      ...listServicePortForwards(spec, cluster, servicePorts),
    ]);
  return {
    services,
    tasks,
    begin: () => Promise.all([present ? undefined : openServices(), spec.taskPorts ? openTasks([]) : undefined]),
    async tell(host, taskPorts, servicePorts) {
      present = host;
      await openServices();
      return openTasks(taskPorts, servicePorts);
    },
    left(host) {
      if (host !== present) return;
      present = undefined;
      if (!spec.lasting) void services.set([]);
      void openTasks([]);
    },
  };
}

/**
 * Service ports are opened at the node's loopback address, so that several clusters can have the same ones. Of nodes that
 * share an address, the first gets them.
 */
function listServicePortForwards(
  node: ForwardedNode,
  { nodes }: ForwarderSpec,
  ports: readonly number[],
): PortForward[] {
  const host = node.services[0]?.at.address;
  const neighbours = nodes.filter(({ services }) => services[0]?.at.address === host);
  if (host === undefined || neighbours[0] !== node) return [];
  const taken = neighbours.flatMap(({ services }) => services.map(({ at }) => at.port));
  return ports
    .filter((port) => !taken.includes(port))
    .map((port) => ({ protocol: 'tcp', at: { address: host, port }, to: () => ({ address: node.address, port }) }));
}

/** Records the connections that the forwarder makes, since nodes ask who they come from. */
function createDialler(network: Network): {
  connect: Network['connect'];
  hasDialled(from: Endpoint): Promise<boolean>;
} {
  const ends = new Set<string>();
  const text = ({ address, port }: Endpoint) => `${address}:${port}`;
  return {
    connect(port, host, options) {
      const socket = network.connect(port, host, options);
      socket.once('connect', () => {
        const end = text({ address: socket.localAddress ?? '', port: socket.localPort ?? 0 });
        ends.add(end);
        socket.once('close', () => ends.delete(end));
      });
      return socket;
    },
    async hasDialled(from) {
      // The node may notice the connection first.
      await setImmediate();
      return ends.has(text(from));
    },
  };
}

/** Accepts the connections of the node hosts. @returns a function that closes them and stops accepting */
async function listenForHosts(
  path: string,
  answer: (question: ForwarderQuestion, host: Socket) => Promise<ForwarderAnswer>,
  log: Logger,
  onLeft: (host: Socket) => void,
): Promise<() => void> {
  const hosts = new Set<Socket>();
  const server = createServer((host) => {
    hosts.add(host);
    onLine(host, async (line) => {
      try {
        const reply = await answer(JSON.parse(line) as ForwarderQuestion, host);
        if (host.writable) host.write(`${JSON.stringify(reply)}\n`);
      } catch (error) {
        log.warn('a question without an answer', { error });
        host.destroy();
      }
    });
    host.on('error', () => {});
    host.once('close', () => {
      hosts.delete(host);
      onLeft(host);
    });
  });
  rmSync(path, { force: true });
  server.listen(path);
  await once(server, 'listening');
  return () => {
    server.close();
    for (const host of hosts) host.destroy();
  };
}
