import { createServer, type Server, type Socket } from 'node:net';
import { coalesce } from '#support/async/coalesce';
import { messageOf, systemCode } from '#support/errors';
import type { Balancer } from './balancer.ts';

/** The ports at the node's address, which come and go with the apps. */
export interface Listeners {
  /**
   * Closes the ports that are no longer needed at once, and opens the missing ones, including those that failed before.
   */
  update(): void;
  /**
   * Leaves these ports to the node's tasks. The agent reports them before it starts a task, whereas Marathon reports
   * them later.
   */
  yieldPorts(taskPorts: readonly number[]): void;
  listProblems(): string[];
  close(): Promise<void>;
}

export async function listenForClients(
  { context }: Balancer,
  at: { host: string; port: number },
  accept: (client: Socket) => void,
): Promise<Server> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, accept);
  await context.network.listen(server, { host: at.host, port: at.port, backlog: 4096, forApps: true });
  return server.on('error', () => {});
}

/** @param hasAddress whether this node opens the ports now, and not another node with the same address */
export function createListeners(
  balancer: Balancer,
  accept: (client: Socket) => void,
  hasAddress: () => boolean,
): Listeners {
  const { settings, context } = balancer;
  const servers = new Map<number, Server>();
  const failures = new Map<number, string>();
  let taskPorts: readonly number[] = [];
  let desiredPorts = new Set<number>();
  let announcedPorts = '';

  const openPort = async (port: number) => {
    try {
      const server = await listenForClients(balancer, { host: settings.address, port }, accept);
      if (desiredPorts.has(port)) servers.set(port, server);
      else server.close();
      failures.delete(port);
    } catch (error) {
      if (!failures.has(port)) context.log.warn('a port cannot be opened', { port, error: messageOf(error) });
      failures.set(port, describeListenError(error));
    }
  };
  const openMissing = coalesce(async () => {
    await Promise.all([...desiredPorts].filter((port) => !servers.has(port)).map(openPort));
    const servicePorts = [...servers.keys()].filter((port) => balancer.routes.byPort.get(port)?.service);
    if (servicePorts.join() === announcedPorts) return;
    announcedPorts = servicePorts.join();
    void context.openServicePorts?.(servicePorts);
  });
  const setDesiredPorts = (ports: readonly number[]) => {
    desiredPorts = new Set(ports);
    for (const port of failures.keys()) if (!desiredPorts.has(port)) failures.delete(port);
    for (const [port, server] of servers) if (!desiredPorts.has(port) && servers.delete(port)) server.close();
    return openMissing();
  };
  const update = () => void setDesiredPorts(hasAddress() ? listDesiredPorts(balancer, taskPorts) : []);
  return {
    update,
    yieldPorts(ports) {
      taskPorts = ports;
      update();
    },
    listProblems: () =>
      [...balancer.routes.byPort].flatMap(([port, { name }]) => {
        const reason = settings.reservedPorts.includes(port) ? reservedPortReason : failures.get(port);
        return reason ? `the load balancer doesn't serve ${name} on port ${port}: ${reason}` : [];
      }),
    close: () => setDesiredPorts([]),
  };
}

const reservedPortReason =
  'it belongs to the cluster or to network.fixedPorts. The label HAPROXY_0_PORT selects another';

function describeListenError(error: unknown): string {
  if (systemCode(error) === 'EADDRINUSE') return 'another program or cluster uses it';
  return systemCode(error) === 'EACCES' ? 'only root may open it' : messageOf(error);
}

/**
 * As in marathon-lb, the port of an app without healthy instances is closed. In HTTP mode, an app with only unhealthy
 * tasks keeps its port, which responds with 503.
 */
function listDesiredPorts({ settings, routes, context }: Balancer, taskPorts: readonly number[]): number[] {
  if (!settings.ports) return [];
  // `isReplaced` means that the user runs their own marathon-lb, which needs all ports except those of VIPs and aliases.
  const backendPorts = [...routes.byPort].flatMap(([port, { service, instances, hasTasks }]) => {
    const isServed = instances.length > 0 || (hasTasks && service?.mode === 'http');
    return isServed && !(service && routes.isReplaced) ? port : [];
  });
  const isOwn = (port: number) => port === settings.ports?.http || !routes.byPort.has(port);
  const isOfAlias = (port: number) => context.sharedHttpsPort?.aliasServer?.ports.includes(port);
  const frontendPorts = Object.values(settings.ports).filter(routes.isReplaced ? isOfAlias : isOwn);
  const takenPorts = new Set([...settings.reservedPorts, ...taskPorts, ...routes.taskPorts]);
  return [...frontendPorts, ...backendPorts].filter((port) => !takenPorts.has(port));
}
