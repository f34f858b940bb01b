// Reports the protections that the user's cluster lacks, or that it would lack if `up` created it now.

import { fallBackTo } from '#support/ignored-errors';
import { listUpstreamComponents } from '../../components/image-sets.ts';
import { isPublished, resolveEngine } from '../../config/defaults.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { Route } from '../../runtime/docker/route.ts';
import type { Inspector } from '../../runtime/types.ts';
import {
  describeImpossibleGate,
  describeWeakUserCheck,
  findMissingProtections,
  type MissingProtection,
  type ProtectedCluster,
} from '../access/protections.ts';
import type { DoctorCheck } from './check.ts';

export interface ProtectionsInput {
  /** The user's cluster, if it exists. */
  cluster?: { record: ProtectedCluster; runtime: Inspector } | undefined;
  config?: ClusterConfig | undefined;
  env: Readonly<Record<string, string | undefined>>;
}

/** What a new cluster in Docker would get. */
interface DockerOutlook {
  route: Route;
  hasPerl: boolean;
}

/** Never throws, since other checks report a Docker that can't be used. */
export async function checkProtections(input: ProtectionsInput): Promise<DoctorCheck[]> {
  const missing = await inspectProtections(input).catch(fallBackTo([]));
  return missing.map(({ name, title, hint }) => ({ name, state: 'warning', title, hint }));
}

async function inspectProtections({ cluster, config, env }: ProtectionsInput): Promise<MissingProtection[]> {
  if (!cluster) {
    if (!config || config.network.share || config.network.credentials) return [];
    const docker = config.runtime === 'process' ? undefined : await probeDocker(env, config);
    return predictMissingProtections(config, docker);
  }
  const { record, runtime } = cluster;
  const ports = await runtime.docker?.inspectPorts(record.plan).catch(fallBackTo(undefined));
  return findMissingProtections(record, ports);
}

async function probeDocker(env: ProtectionsInput['env'], config: ClusterConfig): Promise<DockerOutlook> {
  const [{ openEngine }, { predictRoute }, { preferredImage }, { findTool }] = await Promise.all([
    import('../../runtime/docker/engine/engine.ts'),
    import('./route.ts'),
    import('../../runtime/docker/images/embedded-image.ts'),
    import('../../runtime/docker/images/machine-tools.ts'),
  ]);
  const engine = openEngine(env);
  const { source } = preferredImage(await engine.version());
  const route = predictRoute(await engine.machine(), config);
  // The official Node.js image has a Perl of its own.
  return { route, hasPerl: source.kind !== 'machine' || findTool('perl') !== undefined };
}

/** @param docker is undefined for local processes @internal */
export function predictMissingProtections(
  config: ClusterConfig,
  docker: DockerOutlook | undefined,
): MissingProtection[] {
  const upstreamComponents = listUpstreamComponents(config, resolveEngine(config));
  const gate = upstreamComponents.length > 0 ? predictMissingGate(config, docker) : undefined;
  // A tunnel checks the users itself, without Perl.
  const userCheck = docker?.route === 'forwarder' && !docker.hasPerl ? describeWeakUserCheck('perl') : undefined;
  return [gate, userCheck].filter((each) => each !== undefined);
}

function predictMissingGate({ network }: ClusterConfig, docker?: DockerOutlook): MissingProtection | undefined {
  if (!docker) return describeImpossibleGate('local-processes');
  if (isPublished(network)) return describeImpossibleGate('published-address');
  if (docker.route === 'published') return describeImpossibleGate('published-ports');
  if (docker.hasPerl) return undefined;
  return {
    name: 'gate',
    title: 'Without Perl, the upstream programs get no gate against other users and web pages',
    hint: 'Install Perl.',
  };
}
