// Says what a planned action does to the tasks of an app or pod.
import type { PlannedChange } from '../../features/deploy/types.ts';
import type { Action } from '../../features/planner/types.ts';

/** The changed fields are listed below the sentence anyway. */
const maxReasons = 2;

/** Returns '' for an app that stays as it is. */
export function describeAction({ action, change, data }: PlannedChange, isPod: boolean): string {
  const { kind, instances, dependsOnBuild } = action;
  const { before, after } = instances;
  const count = (number: number) => `${number} ${isPod ? 'instance' : 'task'}${number === 1 ? '' : 's'}`;
  if (kind === 'remove') return `removes the ${isPod ? 'pod' : 'app'}${data ? ' and its volume' : ''}`;
  if (before === 0) return change === 'none' ? '' : `starts ${count(after)}`;
  if (after === 0) return `stops ${count(before)}`;
  const scaling = after > before ? `adds ${count(after - before)}` : `stops ${count(before - after)}`;
  if (dependsOnBuild) {
    const replacing = `replaces ${count(Math.min(before, after))} if the build changes its image`;
    return before === after ? replacing : `${scaling}, and ${replacing}`;
  }
  if (kind === 'scale') return scaling;
  if (kind === 'keep') return change === 'none' ? '' : `keeps ${count(before)}`;
  return `replaces ${count(before)}${before === after ? '' : ` with ${after}`}, because ${joinReasons(action)}`;
}

function joinReasons({ reasons }: Action): string {
  if (reasons.length <= maxReasons) return reasons.join(' and ');
  return `${reasons[0]}, and for ${reasons.length - 1} more reasons`;
}
