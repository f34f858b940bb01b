import { settleAll } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { noProgress, type Progress } from '#support/logging/progress';
import { describeBuild, thisBuild } from '#support/package/build-info';
import { runSteps } from '#support/steps/run-steps';
import type { UnitStatus } from '../../runtime/types.ts';
import { nodeOf } from '../../topology/services.ts';
import type { ClusterPlan, UnitPlan } from '../../topology/types.ts';
import { defectDescriptions } from '../nodes/node-failure.ts';
import { resumeNodes, runStartActions, type StartAction } from '../nodes/start-actions.ts';
import { startAndWait, type WaitOptions } from '../readiness/wait.ts';

/** A running unit that has to restart, and why. */
export interface UnitRestart {
  unit: UnitPlan;
  title: string;
  /** Whether the unit's node host has lost its control socket, and so can't receive requests. */
  isUnreachable?: boolean;
}

/**
 * Finds the running units that need a restart: those with an outdated configuration, an outdated build, or a defect.
 * Units of a newer devcluster are left alone, and returned as `newer`.
 * @param changedUnitIds the units whose configuration has changed
 */
export function findUnitsToRestart(
  plan: ClusterPlan,
  statuses: readonly UnitStatus[],
  changedUnitIds: readonly string[],
): { restarts: UnitRestart[]; unitsOfNewerBuild: string[] } {
  const runningUnits = plan.nodes
    .flatMap((node) => node.units)
    .flatMap((unit) => {
      const status = statuses.find(({ id }) => id === unit.id);
      return status?.state === 'running' || status?.state === 'paused'
        ? [{ unit, age: status.other?.age, defect: status.defect }]
        : [];
    });
  return {
    unitsOfNewerBuild: runningUnits.flatMap(({ unit, age }) => (age === 'newer' ? [unit.id] : [])),
    restarts: runningUnits.flatMap(({ unit, age, defect }): UnitRestart[] => {
      if (defect && age !== 'newer')
        return [
          {
            unit,
            title: `Restarting ${unit.id}: ${defectDescriptions[defect]}`,
            isUnreachable: defect === 'no-control-socket',
          },
        ];
      // `age` is only set for a unit that runs another build of devcluster.
      const isUpToDate = !age && !changedUnitIds.includes(unit.id);
      if (age === 'newer' || isUpToDate) return [];
      // A new build often plans a unit differently although the user has changed nothing.
      const reason = age ? adaptCommands`devcluster ${describeBuild(thisBuild())}` : 'its new configuration';
      return [{ unit, title: `Restarting ${unit.id} with ${reason}` }];
    }),
  };
}

/**
 * Restarts units one after the other, which keeps a quorum for most of the time. A restarted unit may need the other
 * nodes to get ready, so everything that is partitioned, paused or down is brought back along with the first unit.
 * @returns the remaining actions: stopped services are started once more, since their nodes may only be able to start
 * them after the restart
 */
export async function runRollingRestart(
  restarts: readonly UnitRestart[],
  actions: readonly StartAction[],
  options: Omit<WaitOptions, 'nodes'>,
  { stop, onRestarted }: Record<'stop' | 'onRestarted', (unit: UnitPlan) => Promise<void>>,
): Promise<readonly StartAction[]> {
  if (restarts.length === 0) return actions;
  const { runtime, plan, signal, progress } = options;
  // A node host without a control socket only learns at its start that a partition has ended. So all such hosts restart
  // along with the first unit.
  const unreachableRestarts = actions.some(({ kind }) => kind === 'heal')
    ? restarts.filter(({ isUnreachable }) => isUnreachable)
    : [];
  await settleAll(unreachableRestarts.map(({ unit }) => stop(unit)));
  const remainingActions = await resumeNodes(runtime, plan, actions, signal);
  const actionsOfKind = (desiredKind: StartAction['kind']) =>
    remainingActions.filter(({ kind }) => kind === desiredKind);
  // A failure is ignored here, because these actions are returned to the caller for a second attempt.
  await runStartActions(runtime, plan, actionsOfKind('start-services'), { signal }).catch(() => {});
  let pendingStarts = [
    ...actionsOfKind('start'),
    ...unreachableRestarts.map(({ unit }): StartAction => ({ kind: 'start', unit })),
  ];
  const restartUnit = async (unit: UnitPlan) => {
    const node = nodeOf(plan, unit);
    await stop(unit);
    await startAndWait({ ...options, nodes: [node], progress: withoutSteps(progress) }, async (limitedRuntime) => {
      await settleAll([runStartActions(limitedRuntime, plan, pendingStarts, { signal }), runtime.start(plan, unit)]);
    });
    pendingStarts = [];
  };
  const steps = restarts.flatMap(({ unit, title }) => [
    { title, run: () => restartUnit(unit) },
    { run: () => onRestarted(unit) },
  ]);
  await runSteps(progress, steps, { signal });
  return actionsOfKind('start-services');
}

/** Returns a `Progress` that shows notes and warnings, but no steps. */
export function withoutSteps(progress: Progress): Progress {
  return { ...progress, steps: noProgress.steps };
}
