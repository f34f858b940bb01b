// A stub of a Docker daemon that several jobs share. It lists and removes the parts of their clusters, and runs nothing.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { onTestFinished } from 'vitest';
import { labels } from '../../../src/components/docker-names.ts';
import { statePaths } from '../../../src/runtime/paths.ts';
import type { Project } from '../cli/recorded-cluster.ts';

interface Part {
  kind: 'containers' | 'networks' | 'volumes' | 'images';
  Id: string;
  Name: string;
  Labels: Record<string, string>;
  isRunning?: boolean;
  RepoTags?: string[];
  Created?: number;
  Size?: number;
}

export interface SharedDaemon {
  parts: Part[];
  /** Is called with `METHOD /path` before each request is carried out. */
  onRequest(request: string): void;
}

/** @param job a hexadecimal digit */
const toJobId = (job: string) => job.repeat(64);

export function addJobContainer(daemon: SharedDaemon, job: string, fields: Partial<Part> = {}): void {
  daemon.parts.push({ kind: 'containers', Id: toJobId(job), Name: `job-${job}`, Labels: {}, ...fields });
}

/** Replaces the cluster 'test' with one of this job, as that job's `up` does. */
export function startJobCluster(daemon: SharedDaemon, { env }: Project, job: string, isTemporary = false): void {
  const owner = { [labels.cluster]: 'test', [labels.folder]: statePaths(env).cluster('test').folder };
  const claim = JSON.stringify({ id: toJobId(job), isInEngine: true, isTemporary });
  const createPart = (kind: Part['kind'], Name: string, Labels = {}): Part => {
    return { kind, Id: `${kind}-of-${job}`, Name, Labels: { ...owner, ...Labels } };
  };
  daemon.parts = [
    ...daemon.parts.filter(({ Labels }) => !Labels[labels.cluster]),
    createPart('containers', 'devcluster-test-node-1', { [labels.kind]: 'node' }),
    createPart('networks', 'devcluster-test'),
    createPart('volumes', 'devcluster-test-node-1', { [labels.node]: 'node-1' }),
    createPart('volumes', 'devcluster-test-port-forwarder', { [labels.ciJob]: claim }),
  ];
}

export function countClusterParts({ parts }: SharedDaemon): number {
  return parts.filter(({ Labels }) => Labels[labels.cluster]).length;
}

export async function startSharedDaemon({ env }: Project): Promise<SharedDaemon> {
  const daemon: SharedDaemon = { parts: [], onRequest() {} };
  const server = createServer(({ method = '', url = '' }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://docker');
    daemon.onRequest(`${method} ${pathname}`);
    const body = respond(daemon, method, pathname, JSON.parse(searchParams.get('filters') ?? '{}').label ?? []);
    const status = method === 'DELETE' && !Array.isArray(body) ? 204 : 200;
    response.writeHead(body ? status : 404).end(JSON.stringify(body ?? { message: 'not found' }));
  });
  await once(server.listen(env.DOCKER_HOST.slice('unix://'.length)), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return daemon;
}

function respond(daemon: SharedDaemon, method: string, path: string, filters: string[]): object | undefined {
  const [, kind, key = 'json'] = path.split('/');
  if (kind === 'version' || kind === 'info') return { ApiVersion: '1.41', SystemTime: new Date().toISOString() };
  const parts = daemon.parts.filter((part) => part.kind === kind);
  if (key === 'json') {
    const listed = parts
      .filter(({ Labels }) => {
        const matching = Object.entries(Labels).flatMap(([name, value]) => [name, `${name}=${value}`]);
        return filters.every((filter) => matching.includes(filter));
      })
      .map((part) => ({ ...part, Names: [`/${part.Name}`], Command: '', State: 'exited' }));
    return kind === 'volumes' ? { Volumes: listed } : listed;
  }
  const part = parts.find(({ Id, Name }) => key === Id || key === Name);
  if (method === 'DELETE') daemon.parts = daemon.parts.filter((each) => each !== part);
  if (method === 'DELETE' && kind === 'images') return part && [{ Deleted: part.Id }];
  return part && { ...part, State: { Running: part.isRunning === true } };
}
