// Gives apps the time to write their data, for the commands that refuse to go on without an agent: `stop`, and those
// that copy or replace data. Any other command only warns; see stop-grant.ts.

import { settleAll } from '#support/async/promises';
import { fetchNodeVolumes, type NodeVolumes } from '../../cluster/data/volumes.ts';
import type { OperationContext } from '../context.ts';
import { readInstanceCount } from '../definitions/definition.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import {
  canGrantTime,
  describeForcedKills,
  describeUpstreamAgent,
  listVolumeIds,
  planGracefulStop,
  type StoppingApp,
} from './grace-periods.ts';
import { type GrantingAgent, requestGracefulStop } from './internal/graceful-stops.ts';
import { warnOnce } from './internal/warn-once.ts';
import { assertNoneUnavailable } from './nodes.ts';
import { describeSpareVolumes } from './spare-volumes.ts';

export interface GracefulStopOptions {
  /** Whether apps get only their own grace period. The library sets this, since a test runner's hook may have only 10 s. */
  keepsGracePeriods?: boolean;
}

/** A working agent responds at once; a paused one never does. */
const timeoutMs = 10_000;

interface StopRun {
  context: OperationContext;
  destination: ClusterDestination;
  options?: GracefulStopOptions;
}

/** Warns of each app that had to be killed all the same. @param stop scales the apps to 0, and waits for their tasks' end */
export async function withGracePeriods(
  run: StopRun,
  apps: readonly StoppingApp[],
  stop: () => Promise<unknown>,
): Promise<void> {
  warnOfSpareVolumes(run, apps);
  const nodes = run.options?.keepsGracePeriods ? [] : await requestGracePeriods(run, apps);
  await stop();
  const withdrawals = nodes.map(async ({ node, withdraw }) => describeForcedKills(apps, node, await withdraw()));
  for (const warning of (await settleAll(withdrawals)).flat()) run.context.progress.warn(warning);
}

function warnOfSpareVolumes({ context, destination }: StopRun, apps: readonly StoppingApp[]): void {
  for (const { id, definition, holders } of apps) {
    const app = { id, instances: readInstanceCount(definition), holderCount: holders.length };
    const warning = describeSpareVolumes(destination.cluster.plan, app);
    if (warning) context.progress.warn(warning);
  }
}

/**
 * Passes the grace periods to the agents of the apps' volumes.
 * @returns the nodes that have accepted them
 * @throws DevclusterError if an agent is unreachable, which would kill its tasks too early when it returns
 */
async function requestGracePeriods(run: StopRun, apps: readonly StoppingApp[]): Promise<GrantingAgent[]> {
  const { signal } = run.context;
  const listAppsOn = ({ node }: NodeVolumes) =>
    apps.filter(({ holders }) => holders.some((each) => each.node === node));
  const sendRequest = (node: NodeVolumes) =>
    requestGracefulStop(node, planGracefulStop(apps, node.node), { timeoutMs, signal });
  const nodes = await settleAll(
    (await fetchNodeVolumes(run.destination.cluster, { signal }))
      .filter((node) => listAppsOn(node).length > 0)
      .map(sendRequest),
  );
  const selectNodes = (state: NodeVolumes['state']) => nodes.filter((node) => node.state === state);
  assertNoneUnavailable(
    selectNodes('unreachable')
      .flatMap(listAppsOn)
      .map(({ id }) => id),
    nodes,
  );
  const ungranted = apps.filter((app) => nodes.some((node) => runsOn(app, node) && !canGrantTime(node, app)));
  warnOnce(run.context, run.destination.cluster.plan, ungranted.flatMap(describeUpstreamAgent));
  return selectNodes('ready');
}

function runsOn(app: StoppingApp, { node, volumes }: NodeVolumes): boolean {
  return volumes.some(({ id, isInUse }) => isInUse && listVolumeIds(app, node).includes(id));
}
