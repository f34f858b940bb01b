// `run --attach` gives a command the addresses of the user's running cluster, after deploying the edits of its apps.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { buildAttachedEnvironment } from '../../cluster/access/environment.ts';
import { inspectCluster } from '../../cluster/status.ts';
import { settingRows } from '../../config/settings.ts';
import { resolveScope } from '../cluster/configuration.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import { assertOwnCluster, claimVacantCluster } from '../cluster/owner.ts';
import type { Context } from '../commands.ts';
import { settingValues } from '../table/setting-options.ts';
import { deployEdits } from './deploy-edits.ts';

/** @throws DevclusterError usage for an option that describes a new cluster; notFound or missing if none is running */
export async function attachToCluster(
  context: Context<'run'>,
): Promise<{ cluster: CliCluster; environment: Record<string, string> }> {
  assertNoSettings(context);
  const cluster = await openCluster(context);
  const { record, runtime, plan } = cluster;
  const scope = await resolveScope(context);
  await assertOwnCluster(context, scope, record);
  await claimVacantCluster(context, scope, record);
  if (record.phase === 'stopped')
    throw new DevclusterError('missing', 'CLUSTER_STOPPED', `The cluster '${plan.name}' is stopped`, {
      hint: adaptCommands('Run `devcluster start` first.'),
    });
  await deployEdits(context, cluster);
  const { endpoints } = await inspectCluster(record, runtime);
  return { cluster, environment: buildAttachedEnvironment(plan, endpoints, new Date()) };
}

function assertNoSettings({ options }: Context<'run'>): void {
  const given = settingValues('run', options);
  const flags = settingRows.flatMap(([path, { flag }]) => (flag && path in given ? flag.flags.split(' <')[0]! : []));
  if (options.app?.length) flags.unshift('--app');
  if (flags.length === 0) return;
  const message = `--attach uses your running cluster, so it can't be combined with ${flags.join(', ')}`;
  throw new DevclusterError('usage', 'USAGE', message, {
    hint: adaptCommands('Change your cluster with `devcluster up`, or leave out --attach to get a temporary one.'),
  });
}
