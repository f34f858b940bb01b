// Filters the apps, and arranges them in the tree of groups that the Apps page shows.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { byId } from '#support/values/compare';
import type { Condition } from './reasons.ts';
import { type AppSummary, needsAttention } from './workloads.ts';

export const healths = ['any', 'healthy', 'unhealthy', 'unchecked'] as const;

export interface AppFilter {
  /** Words that must all be in the id or in a label, `key=value` included. */
  text: string;
  /** The app must be in one of these; empty: any. */
  conditions: readonly Condition[];
  health: (typeof healths)[number];
  /** `key=value`, or '' for any. */
  label: string;
  /** Only apps in this group. */
  group: string;
}

export type AppListRow =
  | { kind: 'group'; id: string; depth: number; open: boolean; apps: number; needingAttention: number }
  | { kind: 'app'; id: string; depth: number; workload: AppSummary };

export function isFiltered({ text, conditions, health, label }: AppFilter): boolean {
  return text.trim() !== '' || conditions.length > 0 || health !== 'any' || label !== '';
}

export function matches(workload: AppSummary, filter: AppFilter): boolean {
  const { id, condition, labels } = workload;
  if (!isIdInGroup(id, filter.group)) return false;
  if (filter.conditions.length > 0 && !filter.conditions.includes(condition)) return false;
  if (!fitsHealth(workload, filter.health)) return false;
  if (filter.label !== '' && !labelsOf(labels).includes(filter.label)) return false;
  const words = filter.text.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return true;
  const searched = [id, ...labelsOf(labels)].join('\n').toLowerCase();
  return words.every((word) => searched.includes(word));
}

function fitsHealth({ healthy, unhealthy, isCertain }: AppSummary, health: AppFilter['health']): boolean {
  if (health === 'any') return true;
  if (health === 'unchecked') return healthy === undefined;
  if (health === 'unhealthy') return unhealthy > 0;
  return isCertain && healthy !== undefined && healthy > 0 && unhealthy === 0;
}

function labelsOf(labels: Readonly<Record<string, string>>): string[] {
  return Object.entries(labels).map(([key, value]) => `${key}=${value}`);
}

/** Labels to filter by: those that several apps may share, not those that identify a deployment. */
export function offeredLabels(workloads: readonly AppSummary[]): string[] {
  const all = workloads.flatMap(({ labels }) => labelsOf(labels).filter((label) => !label.startsWith('devcluster.')));
  return [...new Set(all)].sort().slice(0, 200);
}

interface Group {
  id: string;
  groups: Map<string, Group>;
  apps: AppSummary[];
  needingAttention: number;
  count: number;
}

/** The visible rows of the tree of groups, each group followed by its contents. */
export function listVisibleRows(
  workloads: readonly AppSummary[],
  collapsedGroups: ReadonlySet<string>,
  base = '/',
): AppListRow[] {
  const root = buildGroupTree(workloads, base);
  const rows: AppListRow[] = [];
  const add = (group: Group, depth: number) => {
    for (const inner of [...group.groups.values()].sort(byId)) {
      const open = !collapsedGroups.has(inner.id);
      const { id, count: apps, needingAttention } = inner;
      rows.push({ kind: 'group', id, depth, open, apps, needingAttention });
      if (open) add(inner, depth + 1);
    }
    for (const workload of group.apps.sort(byId)) rows.push({ kind: 'app', id: workload.id, depth, workload });
  };
  add(root, 0);
  return rows;
}

function buildGroupTree(workloads: readonly AppSummary[], base: string): Group {
  const make = (id: string): Group => ({ id, groups: new Map(), apps: [], needingAttention: 0, count: 0 });
  const root = make(base);
  const baseDepth = base === '/' ? 0 : base.split('/').length - 1;
  for (const workload of workloads) {
    const needingAttention = needsAttention(workload) ? 1 : 0;
    let group = root;
    for (const name of workload.id.split('/').slice(1 + baseDepth, -1)) {
      const next = group.groups.get(name) ?? make(`${group.id === '/' ? '' : group.id}/${name}`);
      group.groups.set(name, next);
      group = next;
      group.count += 1;
      group.needingAttention += needingAttention;
    }
    group.apps.push(workload);
  }
  return root;
}
