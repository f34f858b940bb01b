import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fallBackTo } from '#support/ignored-errors';
import { packageRoot } from '#support/package/package-root';
import type { GroupInput, MarathonClient } from '../../clients/marathon.ts';
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import type { PlannedRecord } from '../../cluster/state/record.ts';
import { componentsIn, hasService } from '../../topology/services.ts';
import type { Allocation } from '../../topology/types.ts';
import { samplesGroup } from '../definitions/own-groups.ts';
import { sampleDefinitions } from '../definitions/samples.ts';
import type { Deployment } from '../rollout/run-deployment.ts';

/** The package's templates. */
export const templatesDir = join(packageRoot(), 'templates');

/** The group of the sample apps, filled in for a cluster. */
export async function renderSampleGroup({
  record: { plan, allocation, config },
  runtime,
}: OpenCluster): Promise<GroupInput> {
  const hasUpstreamAgents = plan.nodes.some((node) => hasService(node, 'mesos-agent', 'mesos'));
  const image = hasUpstreamAgents ? await runtime.docker?.samplesImage() : undefined;
  // The cluster may have been started by a devcluster or Node.js that was moved since.
  const existingOr = (path: string, currentPath: string) =>
    plan.runtime === 'process' && !existsSync(path) ? currentPath : path;
  return sampleDefinitions(templatesDir, {
    cluster: { name: plan.name, domain: plan.domain },
    node: existingOr(allocation.nodeBinary, process.execPath),
    samplesDir: existingOr(allocation.samplesDir, join(templatesDir, 'samples')),
    nodes: plan.nodes.length,
    leastMem: Math.min(...config.nodes.map(({ mem }) => mem)),
    image,
  });
}

/** Whether the samples' group has apps or pods, which deploying the samples could replace. */
export async function isSampleGroupInUse(marathon: MarathonClient, { plan }: PlannedRecord): Promise<boolean> {
  if (!componentsIn(plan).includes('marathon')) return false;
  const deployed = await fetchDeployedDefinitions(marathon);
  return [...deployed.keys()].some((id) => `${id}/`.startsWith(`${samplesGroup}/`));
}

/**
 * Plans the repair of samples that run as local processes. Their arguments contain the paths of Node.js and of
 * devcluster's files; paths that no longer exist are replaced by the current ones, and everything else is kept.
 * @returns undefined if there is nothing to repair
 */
export async function planSampleRepair(
  marathon: MarathonClient,
  { plan, allocation }: PlannedRecord,
): Promise<Deployment | undefined> {
  if (plan.runtime !== 'process' || !componentsIn(plan).includes('marathon')) return undefined;
  // The cluster is ready even without its samples, so a failed request is ignored.
  const apps = await marathon.apps().catch(fallBackTo([]));
  const brokenApps = apps.flatMap(({ id, version, args }) => {
    const repaired = id.startsWith(`${samplesGroup}/`) ? repairedArgs(args ?? [], allocation) : undefined;
    return repaired ? [{ id, version, args: repaired }] : [];
  });
  if (brokenApps.length === 0) return undefined;
  const definitions = await Promise.all(
    brokenApps.map(async ({ id, version, args }) => {
      const { version: _, versionInfo: __, ...definition } = await marathon.version(id, version);
      return { ...definition, args };
    }),
  );
  return {
    title: 'Updating the paths of the sample apps',
    apps: brokenApps.map(({ id }) => id),
    change: { kind: 'putApps', apps: definitions, options: { force: true } },
  };
}

/** @returns undefined unless these are a sample's arguments, with a file that is gone */
function repairedArgs(args: readonly string[], { nodeBinary, samplesDir }: Allocation): string[] | undefined {
  const [node = '', program = '', ...rest] = args;
  const currentProgram = join(samplesDir, basename(program));
  if (!dirname(program).endsWith('/templates/samples') || !existsSync(currentProgram)) return undefined;
  const isGone = (path: string) => path.startsWith('/') && !existsSync(path);
  if (!isGone(node) && !isGone(program)) return undefined;
  return [isGone(node) ? nodeBinary : node, isGone(program) ? currentProgram : program, ...rest];
}
