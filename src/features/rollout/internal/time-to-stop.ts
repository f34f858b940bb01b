// The rule for every change that a command sends to the user's own cluster: tasks with volumes get the time to write
// their data. It decides from what `submitOnce` has read anyway, so other changes cost no request.

import { countDesiredInstances, isPodStatus } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import type { OperationContext } from '../../context.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import { describeUnhealthyStall } from '../../diagnosis/stalled-upgrades.ts';
import type { Destination } from '../../targets/destination.ts';
import { interimStopText } from '../../versions/choose-version.ts';
import type { PlannedStop, StopGrant } from '../../volumes/stop-grant.ts';
import { type StopTimer, startStopTimer } from '../../volumes/stop-timer.ts';
import type { BeforeSend, SubmitLimits } from '../submit-once.ts';
import type { RequestAction } from './request-actions.ts';

/** The time that was granted for the changes of one deployment. */
export interface TimeToStop {
  beforeSend: BeforeSend;
  /** Reports the wait for the tasks that are stopping before a change can be sent, and counts its time. */
  waitForVolumes: NonNullable<SubmitLimits['waitForVolumes']>;
  /** Returns how much of that time the tasks have used so far. */
  countStoppingMs(): number;
  /** Withdraws the requests after the deployment's end, and warns of each app that was killed all the same. */
  finish(): Promise<void>;
  /** Leaves the unfinished requests to a deployment that goes on without this command. */
  leave(): Promise<void>;
}

/** @param requestedApps those whose time the command has requested already */
export function createTimeToStop(
  context: OperationContext,
  destination: Destination,
  requestedApps?: readonly string[],
): TimeToStop {
  const { cluster, marathon } = destination;
  const timers = new Map<StopGrant, StopTimer>();
  const waits: { start: number; end?: number }[] = [];
  let hasEnded = false;
  const takeGrants = () => {
    const grants = [...timers.keys()];
    for (const timer of timers.values()) timer.close();
    timers.clear();
    hasEnded = true;
    return grants;
  };
  return {
    async beforeSend(change, { apps: before }) {
      if (!cluster || !context.grantsTimeToStop) return undefined;
      const idsWithVolumes = [...before].flatMap(([id, app]) => (declaredVolumes(app).length > 0 ? id : []));
      if (idsWithVolumes.length === 0) return undefined;
      const { planRequest } = await import('./request-actions.ts');
      const stops = selectStops(await planRequest(marathon, change, before)).filter(({ id }) =>
        idsWithVolumes.includes(id),
      );
      if (stops.length === 0) return undefined;
      const { grantTimeToStop } = await import('../../volumes/stop-grant.ts');
      const grant = await grantTimeToStop(context, { ...destination, cluster }, stops, requestedApps);
      // The command may have timed out while the agents were asked.
      if (!hasEnded) timers.set(grant, startStopTimer(grant.probeStopping, grant.totalMs));
      return () => {
        timers.get(grant)?.close();
        timers.delete(grant);
        return grant.withdraw();
      };
    },
    async waitForVolumes(wait) {
      const period: (typeof waits)[number] = { start: Number.POSITIVE_INFINITY };
      const interruptMessages: string[] = [];
      const begin = (note: string) => {
        period.start = Math.min(period.start, performance.now());
        context.progress.note(`  ${note}`);
      };
      waits.push(period);
      try {
        const result = await wait({
          onWait: (ids) =>
            begin(`${ids.join(', ')}: waiting until Marathon has stopped or started its task, to keep its volumes`),
          onStop(workload) {
            const { id } = workload;
            begin(`${id}: stopping what isn't healthy first, since Marathon won't replace it; its volumes stay`);
            const orRollBack = isPodStatus(workload) ? '' : adaptCommands`, or run \`devcluster rollback ${id}\``;
            const message = `${id} is left with fewer instances than its ${countDesiredInstances(workload)}, and keeps its data. To bring them back, deploy its definition${orRollBack}.`;
            interruptMessages.push(message);
            context.interruptMessages?.add(message);
          },
          // If this command ends here, the next one may replace the scaling, and no rollback takes its number of instances.
          onStopped(id, { deploymentId, version }) {
            destination.ownDeployments.begin(deploymentId);
            destination.failedVersions?.record(version, { [id]: interimStopText });
          },
          onStall: (workload) => context.progress.warn(describeUnhealthyStall(workload)),
        });
        for (const message of interruptMessages) context.interruptMessages?.delete(message);
        return result;
      } finally {
        period.end = performance.now();
      }
    },
    countStoppingMs() {
      const grantedMs = [...timers.values()].reduce((sum, timer) => sum + timer.countMs(), 0);
      const waitedMs = waits.reduce((sum, { start, end = performance.now() }) => sum + Math.max(0, end - start), 0);
      return grantedMs + waitedMs;
    },
    async finish() {
      const warnings = await Promise.all(takeGrants().map((grant) => grant.withdraw()));
      for (const warning of new Set(warnings.flat())) context.progress.warn(warning);
    },
    async leave() {
      await Promise.all(takeGrants().map((grant) => grant.leave()));
    },
  };
}

export function selectStops(actions: readonly RequestAction[]): PlannedStop[] {
  return actions.flatMap(({ id, kind, instances: { before, after } }): PlannedStop | [] => {
    if (kind === 'replace') return { id, keptInstances: 0, isRolling: true };
    return kind === 'remove' || after < before ? { id, keptInstances: after, isRolling: false } : [];
  });
}
