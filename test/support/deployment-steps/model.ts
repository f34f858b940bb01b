// Says which actions a deployment may take, and whether the tasks show an action. It never reads devcluster's labels.
import type { Desired, Settings } from './project.ts';

export type Kind = 'keep' | 'scale' | 'replace' | 'create' | 'remove';

/** The `action` of a change in the output of `diff --json`. */
export interface Action {
  kind: Kind;
  instances: { before: number; after: number };
  reasons: string[];
  dependsOnBuild: boolean;
}

export interface Running extends Settings {
  version: string;
  /** The ids of the running tasks, each with the content of its file `code` at its launch, if it has a source. */
  tasks: Map<string, string | undefined>;
}

export interface Circumstances {
  /** The code that all tasks must run afterwards, if the command promises that. */
  requiredCode: string | undefined;
  /** Whether a documented rule lets the command replace tasks that could have stayed. */
  mayReplace: boolean;
}

export function listAllowedKinds(desired: Desired & Circumstances, running: Running | undefined): Kind[] {
  const { requiredCode, mayReplace } = desired;
  if (!running) return ['create'];
  const leastKind = desired.instances === running.instances ? 'keep' : 'scale';
  // Both actions do the same to a stopped app.
  if (running.tasks.size === 0) return [leastKind, 'replace'];
  // Marathon also replaces the tasks for a new upgrade strategy.
  const isRedefined = desired.variable !== running.variable || desired.healthCapacity !== running.healthCapacity;
  if (isRedefined || runsOtherCode(running, requiredCode)) return ['replace'];
  return mayReplace ? [leastKind, 'replace'] : [leastKind];
}

export function runsOtherCode({ tasks }: Running, code: string | undefined): boolean {
  return code !== undefined && [...tasks.values()].some((each) => each !== code);
}

/** Lists the actions that explain the task ids. There is none if only some of the tasks were replaced. */
export function listObservedKinds(before: Running | undefined, after: Running | undefined): Kind[] {
  if (!before) return [after ? 'create' : 'keep'];
  if (!after) return ['remove'];
  const keptCount = [...before.tasks.keys()].filter((id) => after.tasks.has(id)).length;
  const kinds: Kind[] = keptCount === 0 ? ['replace'] : [];
  if (keptCount === Math.min(before.tasks.size, after.tasks.size))
    kinds.push(before.tasks.size === after.tasks.size ? 'keep' : 'scale');
  return kinds;
}

/** If the action depends on a build, the image's content decides, which `listAllowedKinds` knows. */
export function listPlannedKinds({ kind, instances, dependsOnBuild }: Action): Kind[] {
  if (!dependsOnBuild || kind === 'create' || kind === 'remove') return [kind];
  return [instances.before === instances.after ? 'keep' : 'scale', 'replace'];
}
