import { computed } from '@preact/signals';
import { impairsApp } from '../../features/incidents/state.ts';
import { needsAttention } from '../model/workloads.ts';
import { incidents } from './incidents.ts';
import { workloads } from './store.ts';

/** The apps and pods that don't run as they should, or that an incident impairs. */
export const urgentWorkloads = computed(() =>
  workloads.value.filter((workload) => needsAttention(workload) || incidents.value.get(workload.id)?.some(impairsApp)),
);
