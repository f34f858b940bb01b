import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { samplesGroup } from '../apps/definitions/samples.ts';
import type { UpResult } from '../cluster/up.ts';
import { componentsIn } from '../plan/services.ts';
import type { Site } from '../plan/types.ts';
import { type Deployed, runDeployment } from './deploying/deploying.ts';
import { clusterApps } from './deploying/destination.ts';
import { clusterContext } from './open-cluster.ts';
import type { CommandContext } from './spec.ts';

/**
 * Samples that run as local processes have the paths of Node.js and of devcluster's own files. If these are gone, the
 * samples get the present ones; whatever else was changed in them stays.
 */
export async function repairSamples(
  context: CommandContext,
  { record, runtime, existing }: UpResult,
): Promise<Deployed[]> {
  const { plan, site, config } = record;
  if (existing === 'nothing' || plan.runtime !== 'process' || !componentsIn(plan).includes('marathon')) return [];
  const destination = clusterApps(clusterContext(context), { plan, record, runtime });
  const { marathon } = destination;
  // The cluster is ready without its samples.
  const apps = await marathon.apps().catch(() => []);
  const broken = apps.flatMap(({ id, version, args }) => {
    const repaired = id.startsWith(`${samplesGroup}/`) ? repairedArgs(args ?? [], site) : undefined;
    return repaired ? [{ id, version, args: repaired }] : [];
  });
  if (broken.length === 0) return [];
  const definitions = await Promise.all(
    broken.map(async ({ id, version, args }) => {
      const { version: _, versionInfo: __, ...definition } = await marathon.version(id, version);
      return { ...definition, args };
    }),
  );
  const own = { ...context, options: { ...context.options, timeout: config.timeouts.deployment, wait: true } };
  const deployed = await runDeployment(own, destination, {
    title: 'Updating the paths of the sample apps',
    apps: broken.map(({ id }) => id),
    change: () => marathon.putApps(definitions, { force: true }),
    instances: false,
    stayUpMs: 0,
  });
  return [deployed];
}

/** @returns undefined unless these are a sample's arguments, with a file that is gone */
function repairedArgs(args: readonly string[], { nodeBinary, samplesDir }: Site): string[] | undefined {
  const [node = '', program = '', ...rest] = args;
  const present = join(samplesDir, basename(program));
  if (!dirname(program).endsWith('/templates/samples') || !existsSync(present)) return undefined;
  const isGone = (path: string) => path.startsWith('/') && !existsSync(path);
  if (!isGone(node) && !isGone(program)) return undefined;
  return [isGone(node) ? nodeBinary : node, isGone(program) ? present : program, ...rest];
}
