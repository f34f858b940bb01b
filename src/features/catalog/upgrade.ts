// Plans the change of an installed entry whose upgrade would stall on the upstream Marathon. That happens if Mesos
// runs none of its health checks, as in stored versions that the trash and `rollback` bring back. This file is pure.

import { parentOf } from '#protocols/marathon/definition/path-id';
import type { AppInfo } from '#protocols/marathon/types';
import { hasUncountedTasks, stallsUpgrade } from '#protocols/marathon/upgrade-stall';
import { mapApps } from '../definitions/definition.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import type { WorkloadDefinition, WorkloadFields } from '../definitions/shape.ts';
import { formatScaleCommand } from '../diagnosis/upgrade-advice.ts';
import { replacesTasks } from '../planner/plan.ts';
import { formatFindings } from '../preflight/findings.ts';
import { checkStallingDefinition } from '../preflight/stalling-upgrades.ts';
import { parseDefinitions } from '../preflight/workloads.ts';
import { type Difference, differencesOf } from '../versions/differences.ts';
import { catalogLabels } from './installed.ts';

export interface UpgradeCircumstances {
  /** The first two are the Marathon of the user's own cluster. */
  marathon: 'embedded' | 'upstream' | 'target';
  apps: readonly AppInfo[];
  isBuiltIn: boolean;
}

export interface EntryUpgrade {
  definitions: RenderedDefinitions;
  /** The apps that must have no tasks when the definitions are sent. */
  appsToStop: string[];
  warnings: string[];
}

export function planEntryUpgrade(
  rendered: RenderedDefinitions,
  { marathon, apps, isBuiltIn }: UpgradeCircumstances,
): EntryUpgrade {
  const findInstalled = (id: string) => apps.find((app) => app.id === id);
  const definitions = mapApps(rendered, (app, id) => {
    const installed = findInstalled(id);
    return marathon === 'target' && isBuiltIn && installed && mustKeepCheck(installed)
      ? keepCheck(installed, app)
      : app;
  });
  const { workloads } = parseDefinitions([definitions]);
  const stallingIds = workloads.flatMap(({ id, spec, rawDefinition }) => {
    const installed = findInstalled(id);
    if (!installed) return [];
    // After an interrupted stop, the old task may still be ending. A new one that started now would get an empty volume.
    if (installed.instances === 0) return marathon === 'upstream' ? id : [];
    return stallsUpgrade(installed, spec) && listChanges(installed, rawDefinition).length > 0 ? id : [];
  });
  const warnings = [
    ...(isBuiltIn ? [] : formatFindings(workloads.flatMap(checkStallingDefinition))),
    ...(marathon === 'target' ? stallingIds.map(describeStall) : []),
  ];
  return { definitions, appsToStop: marathon === 'upstream' ? stallingIds : [], warnings };
}

/** Others may use a target's entry, so it isn't stopped for a new check. */
function mustKeepCheck(installed: AppInfo): boolean {
  // Entries for processes have the option `port` in their check, and only ever run on the embedded Marathon.
  return installed.container?.type === 'DOCKER' && hasUncountedTasks(installed);
}

/** Every upgrade stalls with such a check, so the label for the entry's data isn't worth one either. */
function keepCheck(installed: AppInfo, desired: WorkloadDefinition): WorkloadDefinition {
  const kept = { ...desired, healthChecks: installed.healthChecks, readinessChecks: installed.readinessChecks ?? [] };
  const { [catalogLabels.data]: _, ...labels } = desired.labels ?? {};
  const unlabelled = { ...kept, labels };
  return listChanges(installed, unlabelled).length === 0 ? unlabelled : kept;
}

function listChanges(installed: AppInfo, desired: WorkloadFields): Difference[] {
  const { id } = installed;
  return differencesOf(installed, { ...desired, id }, parentOf(id)).filter(replacesTasks);
}

function describeStall(id: string): string {
  return `Marathon 1.11 never finishes this upgrade of ${id}, since Mesos runs none of its health checks. Run ${formatScaleCommand(id, 0)}, which keeps its data, and then add it again.`;
}
