import { adaptCommands } from '#support/command-lines';
import { exitCodes } from '#support/errors';
import { findDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { runChecks } from '../../cluster/doctor/doctor.ts';
import { selectRelevantChecks } from '../../cluster/doctor/relevance.ts';
import { applyStoredOverrides } from '../../cluster/up/stored-overrides.ts';
import { awaitOnInterrupt } from '../../features/context.ts';
import { readConfiguration } from '../cluster/configuration.ts';
import { openCluster, readRecordIfIntact, toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { measureTrash } from '../failures/full-disk.ts';

/**
 * `doctor`: checks this machine for what clusters need. A check that can't be made is reported instead of thrown.
 * @param unlisted the names of checks that the caller reports itself
 */
export async function run(context: Context<'doctor'>, unlisted: readonly string[] = []): Promise<number> {
  // Errors of the cluster and the configuration are ignored here, since other commands report them.
  const cluster = await openCluster(context, { allowsIncompatibleNodes: true }).catch(() => undefined);
  const plan = cluster?.plan;
  const loaded = await readConfiguration(context).catch(() => undefined);
  // A cluster that can't be opened may still have a record, as after `down --keep-data`.
  const record = loaded ? await readRecordIfIntact(context, loaded.config.name) : cluster?.record;
  const kept = loaded && applyStoredOverrides(loaded, record);
  const config = kept && { ...loaded.config, runtime: kept.runtime, network: kept.network };
  const checking = runChecks({
    root: toClusterContext(context).records.paths.root,
    trashBytes: () => measureTrash(context),
    findDaemonMismatch: () => findDaemonMismatch(toClusterContext(context), record),
    cluster,
    plan,
    config,
    protections: { cluster, config, env: context.env },
    env: context.env,
    network: context.options.network === true,
    async findDockerNeed() {
      const { findDockerNeed } = await import('../../features/project/docker-need.ts');
      return findDockerNeed(context, loaded, record);
    },
  });
  // Some checks create containers and networks, which they must remove again.
  const checks = await awaitOnInterrupt(context, checking);
  context.signal.throwIfAborted();
  const listedChecks = context.globals.verbose ? checks : selectRelevantChecks(checks, { plan, config });
  const { style } = context.output;
  const mark = { ok: style.green('✔'), note: style.cyan('·'), warning: style.yellow('!'), failure: style.red('✖') };
  const lines = listedChecks
    .filter(({ name }) => !unlisted.includes(name))
    .flatMap(({ state, title, hint }) => [
      `${mark[state]} ${title}`,
      ...(hint && state !== 'ok' ? [`  ${style.dim(hint)}`] : []),
    ]);
  if (listedChecks.length < checks.length)
    lines.push(style.dim(adaptCommands('`devcluster doctor --verbose` adds the checks for other kinds of cluster.')));
  const healthy = checks.every(({ state }) => state !== 'failure');
  context.output.result({ healthy, checks }, lines.join('\n'));
  return healthy ? exitCodes.ok : exitCodes.missing;
}
