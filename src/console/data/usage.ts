import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { isReachable, type TaskRow } from '../model/tasks.ts';
import { type ContainerStatistics, sampleOf, type UsageSample } from '../model/usage.ts';
import { areNodesCurrent } from './coverage.ts';
import { getJson } from './requests.ts';

const sampleMs = 2000;
const maxSamples = 450;
/** Figures are stale once two samples in a row are missing. */
const maxAgeMs = 3 * sampleMs;

export interface Usage {
  samples: readonly UsageSample[];
  /** What was requested; 0: unknown. */
  cpus: number;
  /** In bytes. */
  memory: number;
  /** When the last sample arrived, in ms since 1970. */
  receivedAt: number;
}

/** What tasks use, by the id of their executor. Samples are kept while the page is open, so that charts continue. */
const usage = signal<ReadonlyMap<string, Usage>>(new Map());

/** Returns what a task uses now, or undefined if the page can't know that. */
export function findCurrentUsage(task: TaskRow, now: number): Usage | undefined {
  const found = usage.value.get(task.executorId);
  return found && now - found.receivedAt < maxAgeMs && areNodesCurrent.value && isReachable(task) ? found : undefined;
}

async function sample(agentId: string): Promise<void> {
  const all = await getJson<ContainerStatistics[]>(`agents/${agentId}/monitor/statistics`);
  const next = new Map(usage.peek());
  for (const each of all) {
    const { cpus_soft_limit, cpus_limit = 0, mem_soft_limit_bytes, mem_limit_bytes = 0 } = each.statistics;
    next.set(each.executor_id, {
      samples: [...(next.get(each.executor_id)?.samples ?? []), sampleOf(each)].slice(-maxSamples),
      cpus: cpus_soft_limit ?? cpus_limit,
      memory: mem_soft_limit_bytes ?? mem_limit_bytes,
      receivedAt: Date.now(),
    });
  }
  usage.value = next;
}

/** Samples what the tasks on these agents use, for as long as the page shows it. */
export function useSamples(agentIds: readonly string[]): void {
  const ids = [...new Set(agentIds)].sort();
  useEffect(() => {
    const sampleIfVisible = () => {
      if (document.visibilityState === 'visible') for (const id of ids) sample(id).catch(() => {});
    };
    sampleIfVisible();
    const timer = setInterval(sampleIfVisible, sampleMs);
    return () => clearInterval(timer);
  }, [ids.join()]);
}
