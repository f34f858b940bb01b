import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Component } from '../../protocols/components.ts';
import type { ConsoleNode, ConsoleService, ConsoleSettings } from '../../protocols/console.ts';
import { fourLetterWord, serverMode } from '../../protocols/zookeeper/four-letter-word.ts';
import type { Clock } from '../../support/clock.ts';
import { httpCall } from '../../support/http-client.ts';
import type { Network } from '../../support/network.ts';
import { type ProcessIdentity, stateOf } from '../../support/process.ts';
import { type Services, splitAddress } from './services.ts';

/** Adds the state of nodes and their services, and which services lead. */
export type ProbeNodes = (nodes: readonly ConsoleNode[]) => Promise<ConsoleNode[]>;

/** A service that takes longer to respond is shown as down. The timeout is extended on a busy machine. */
const usualMs = 800;

/** Paths that each service can serve with very little work. ZooKeeper has no HTTP server, and is probed with `srvr`. */
const paths: Readonly<Partial<Record<Component, string>>> = {
  'mesos-master': '/health',
  'mesos-agent': '/health',
  marathon: '/ping',
  'mesos-dns': '/v1/version',
  console: '/health',
  'load-balancer': '/health',
};

export function createNodeProbe(
  { nodesDir }: ConsoleSettings,
  network: Network,
  services: Services,
  clock: Pick<Clock, 'patience'>,
): ProbeNodes {
  const answerMs = () => usualMs + clock.patience();
  const answers = async ({ component, address }: ConsoleService): Promise<'leader' | 'running' | 'down'> => {
    const path = paths[component];
    try {
      if (path !== undefined) {
        const { status } = await httpCall(`http://${address}${path}`, {
          agent: network.httpAgent,
          timeoutMs: answerMs(),
        });
        return status < 500 ? 'running' : 'down';
      }
      const [host, port] = splitAddress(address);
      const mode = serverMode(await fourLetterWord('srvr', network.connect(port, host), answerMs()));
      if (mode === undefined) return 'down';
      return mode === 'leader' || mode === 'standalone' ? 'leader' : 'running';
    } catch {
      return 'down';
    }
  };
  const leaders = async (): Promise<Set<string>> => {
    // This timeout isn't extended: the page may learn the leaders later, but must see promptly that a node is gone.
    const signal = AbortSignal.timeout(usualMs);
    const answers = await Promise.allSettled([
      services.leadingMaster(signal).then((url) => new URL(url).host),
      services.leadingMarathon(signal),
    ]);
    return new Set(answers.flatMap((each) => (each.status === 'fulfilled' ? (each.value ?? []) : [])));
  };
  return async (nodes) => {
    const leading = leaders();
    return Promise.all(
      nodes.map(async (node) => {
        const state = nodesDir === undefined ? undefined : nodeState(nodesDir, node.name);
        const runs = state === undefined || state === 'running' || state === 'partitioned';
        const probed = await Promise.all(
          node.services.map(async (service): Promise<ConsoleService> => {
            const answer = runs ? await answers(service) : 'down';
            const leads = answer === 'leader' || (answer === 'running' && (await leading).has(service.address));
            return { ...service, state: answer === 'down' ? 'down' : 'running', ...(leads ? { leader: true } : {}) };
          }),
        );
        return { ...node, ...(state === undefined ? {} : { state }), services: probed };
      }),
    );
  };
}

/** The state of a node that is a local process, from the cluster's files. */
function nodeState(nodesDir: string, name: string): NonNullable<ConsoleNode['state']> {
  const host = readJson<ProcessIdentity>(join(nodesDir, name, 'pid'));
  if (!host) return 'stopped';
  const state = stateOf(host);
  if (state === undefined) return 'failed';
  if (state === 'T') return 'paused';
  return readJson<string[]>(join(nodesDir, '..', 'partitions.json'))?.includes(name) ? 'partitioned' : 'running';
}

function readJson<T>(file: string): T | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as T;
  } catch {
    return undefined;
  }
}
