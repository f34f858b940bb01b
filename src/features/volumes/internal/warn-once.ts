import type { ClusterPlan } from '../../../topology/types.ts';
import type { OperationContext } from '../../context.ts';

const shownWarnings = new WeakMap<ClusterPlan, Set<string>>();

/** Warns of what a cluster's agents can't do, which `deploy --watch` must not repeat at each save. */
export function warnOnce({ progress }: OperationContext, plan: ClusterPlan, warnings: readonly string[]): void {
  const shown = shownWarnings.getOrInsert(plan, new Set());
  for (const warning of warnings) {
    if (!shown.has(warning)) progress.warn(warning);
    shown.add(warning);
  }
}
