import type { BuiltImages } from '../../../../src/features/builds/code-version.ts';
import type { Definitions } from '../../../../src/features/definitions/definition.ts';
import { planFile } from '../../../../src/features/planner/plan.ts';
import type { Policy, RunningState } from '../../../../src/features/planner/types.ts';

export type Circumstances = Partial<Policy> & Omit<RunningState, 'apps'> & { images?: BuiltImages };

/** Plans a file for a Marathon that has these apps and pods. */
export function planAgainst(running: { id: string }[], file: Definitions, circumstances: Circumstances = {}) {
  const { images, groups, observations, ...policy } = circumstances;
  const apps = new Map(running.map((app) => [app.id, app as never]));
  return planFile({ file, images }, { apps, groups, observations }, { now: new Date(), ...policy });
}
