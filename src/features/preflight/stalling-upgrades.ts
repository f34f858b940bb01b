// Warns of upgrades that the upstream Marathon never finishes. The embedded one does, so only production would show them.

import type { AppInfo } from '#protocols/marathon/types';
import {
  canStallUpgrades,
  forbidsExtraTask,
  mayStallCorrection,
  stallsUpgrade,
} from '#protocols/marathon/upgrade-stall';
import { fallBackTo } from '#support/ignored-errors';
import { chooseDestinationWording } from '#support/wording';
import type { MarathonClient } from '../../clients/marathon.ts';
import { describeMesosCheck, formatForcedRestart, formatScaleCommand } from '../diagnosis/upgrade-advice.ts';
import { createFinding } from './findings.ts';
import { acceptsOverCapacity } from './internal/demand.ts';
import type { Finding, ParsedDefinition } from './types.ts';
import { appOf } from './workloads.ts';

/** Matches the paths that decide who runs an app's checks, and whether an extra instance may start. */
const stallFields =
  /^(upgradeStrategy(\.maximumOverCapacity)?|check|(health|readiness)Checks(\[[^\]]*\]|\.\d+)?(\.protocol)?)$/;

/** Finds a definition whose tasks can't be replaced once they run. */
export function checkStallingDefinition(workload: ParsedDefinition): Finding[] {
  const app = appOf(workload);
  if (!app || !stallsUpgrade(app, app)) return [];
  const problem =
    'the upstream Marathon 1.11 never finishes an upgrade or restart of this app, since Mesos runs none of its health checks and no extra instance may start';
  const strategy = acceptsOverCapacity(workload) ? 'set `upgradeStrategy.maximumOverCapacity` to 1, or ' : '';
  const location = chooseDestinationWording({
    cluster: 'its definition, or the patch that overrides it',
    target: 'its definition',
  });
  const remedy = `In ${location}, ${strategy}${describeMesosCheck(app)}. If it already runs on that Marathon, scale it to 0 before you deploy another check, which keeps its data.`;
  const failsUpstream = !mayStallByPatch(workload);
  return [createFinding(workload, { kind: 'upgrade', field: 'healthChecks', problem, remedy, failsUpstream })];
}

/** Production never gets the patches. With its own number of instances, it may have room for an extra one. */
function mayStallByPatch({ spec, patchedFields = [] }: ParsedDefinition): boolean {
  if (patchedFields.includes('instances') && spec.upgradeStrategy.maximumOverCapacity > 0) return true;
  return patchedFields.some((path) => stallFields.test(path));
}

/** Finds the sound definitions whose deployment can stall all the same, because of the tasks that are running. */
export async function findStallingChanges(
  marathon: Pick<MarathonClient, 'app' | 'apps' | 'info'>,
  workloads: readonly ParsedDefinition[],
): Promise<Finding[]> {
  const candidates = workloads.filter(
    (each) => appOf(each) && forbidsExtraTask(each.spec) && checkStallingDefinition(each).length === 0,
  );
  if (candidates.length === 0) return [];
  // Neither a failed request nor a response without a list may stop the deployment.
  const running = (await marathon.apps().catch(fallBackTo(undefined))) ?? [];
  const stalling = candidates.filter(({ id, spec }) =>
    running.some((app) => app.id === id && stallsUpgrade(app, spec)),
  );
  const corrections = await findStallingCorrections(marathon, candidates, running).catch(fallBackTo([]));
  if (stalling.length === 0 || !(await marathon.info().then(canStallUpgrades, fallBackTo(false)))) return corrections;
  return [...stalling.map(describeStallingChange), ...corrections];
}

/** Finds the definitions that replace a crashing deployment. Only a single app's response has its last failure. */
async function findStallingCorrections(
  marathon: Pick<MarathonClient, 'app'>,
  workloads: readonly ParsedDefinition[],
  running: readonly AppInfo[],
): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const workload of workloads) {
    const app = running.find(({ id }) => id === workload.id);
    if (!app?.deployments?.length || !mayStallCorrection(app, workload.spec)) continue;
    const { lastTaskFailure, version } = await marathon.app(app.id);
    if (lastTaskFailure?.version === version) findings.push(describeStallingCorrection(workload));
  }
  return findings;
}

function describeStallingChange(workload: ParsedDefinition): Finding {
  return createFinding(workload, {
    kind: 'upgrade',
    field: 'healthChecks',
    problem:
      "this upgrade will stall, since Mesos runs none of the old tasks' health checks and no extra instance may start",
    remedy: `Run ${formatScaleCommand(workload.id, 0, { force: true })}, which keeps its data, and then deploy it.`,
    failsUpstream: true,
  });
}

function describeStallingCorrection(workload: ParsedDefinition): Finding {
  const prevention = acceptsOverCapacity(workload) ? 'maximumOverCapacity` to 1' : 'minimumHealthCapacity` to 0';
  return createFinding(workload, {
    kind: 'upgrade',
    field: 'upgradeStrategy',
    problem:
      'the upstream Marathon 1.11 can stall when it replaces the crashing tasks of its unfinished deployment, since no extra instance may start',
    remedy: `Set \`upgradeStrategy.${prevention}. If it has stalled already, run ${formatForcedRestart(workload.id)}.`,
  });
}
