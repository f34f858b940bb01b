// Tracks which apps and pods the page's diagnoses and incidents cover. The page shows all others as "checking".
import { computed, signal } from '@preact/signals';
import { definitionOf, listTasks, type Workload } from '#protocols/marathon/workload';
import { judgeWorkload } from '../../features/app-state/judge.ts';

/** The fingerprints of the apps and pods for which the last diagnosis has reached a result, by their ids. */
const diagnosedFingerprints = signal<ReadonlyMap<string, string>>(new Map());
/** How often the page has missed changes. It is a count and not a time, since the computer's clock can be set back. */
const misses = signal(0);
/** How many of those misses the last diagnosis of all apps and pods has made up for. */
const coveredMisses = signal<number | undefined>(undefined);

/** Whether the page has the nodes' present state. Without it, a task that Marathon lists may be on a dead node. */
export const areNodesCurrent = signal(false);

/** Whether all apps and pods were fetched and diagnosed since the last failed request or lost connection. */
export const isUpToDate = computed(() => areNodesCurrent.value && coveredMisses.value === misses.value);

/** The ids of the apps and pods whose incidents the last poll has brought. */
export const idsWithKnownIncidents = signal<ReadonlySet<string>>(new Set());

/** A diagnosis holds while this value stays the same, so that a refresh doesn't put a sound app in doubt. */
function computeFingerprint(workload: Workload): string {
  const { runtime, deploymentIds } = judgeWorkload(workload, {});
  const taskIds = listTasks(workload).map(({ id }) => id);
  return [
    definitionOf(workload).version,
    runtime === 'running' && deploymentIds.length === 0,
    ...taskIds.sort(),
  ].join();
}

/** Whether the last diagnosis has reached a result for the app or pod as it is now. */
export function matchesDiagnosis(workload: Workload): boolean {
  return diagnosedFingerprints.value.get(workload.id) === computeFingerprint(workload);
}

export function recordDiagnosed(workloads: readonly Workload[]): void {
  diagnosedFingerprints.value = new Map(workloads.map((workload) => [workload.id, computeFingerprint(workload)]));
}

export function countMisses(): number {
  return misses.peek();
}

/** @param missesBefore what `countMisses` returned when the fetch began */
export function recordFetchOfAll(missesBefore: number): void {
  coveredMisses.value = missesBefore;
}

/** Puts all apps and pods in doubt, until they have been fetched and diagnosed again. */
export function recordMissedChanges(): void {
  misses.value = misses.peek() + 1;
}
