import { computed } from '@preact/signals';
import { needsAttention } from '../model/workloads.ts';
import { incidents } from './incidents.ts';
import { workloads } from './store.ts';

/** The apps and pods that don't run as they should, or that have incidents. */
export const urgentWorkloads = computed(() =>
  workloads.value.filter((workload) => needsAttention(workload) || incidents.value.has(workload.id)),
);
