// Plans a change of an app or pod as it runs, without its file: `scale`, `start`, `restart`, `update` and the console's buttons.
// Everything in this file is pure.
import type { AppInfo } from '#protocols/marathon/types';
import { isPod, withInstances } from '../definitions/definition.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import { planApp } from '../planner/plan.ts';
import type { AppPlan } from '../planner/types.ts';
import { hasFilesOf, labelsFor, type SourceFolder, type StoredVersion } from '../versions/restore-plan.ts';
import type { ChangeContent } from './change-types.ts';

/** Only an app has fields that can be set one by one. */
export type Edit = { instances: number } | { fields: Record<string, unknown> } | 'restart';

export interface PlannedEdit {
  plan: AppPlan;
  /** It is undefined if nothing may be sent, since the embedded Marathon restarts a pod that is put unchanged. */
  request: Extract<ChangeContent, { kind: 'putPod' | 'patchApp' | 'restartApp' }> | undefined;
}

/** @param folder the folder that the app runs from, as it is now; its edits are no reason to replace the tasks */
export function planEdit(current: StoredVersion, edit: Edit, now: Date, folder?: SourceFolder): PlannedEdit {
  const { id } = current;
  const fields = listEditedFields(current, edit);
  const edited = { ...toAppDefinition(current), ...fields };
  const hasOutdatedLabels = folder?.git && !hasFilesOf(folder, current);
  const newLabels = hasOutdatedLabels && { labels: labelsFor({ ...current, ...fields }, folder, now) };
  const plan = planApp(
    { id, definition: { ...edited, ...newLabels }, runsFromFolder: false },
    { apps: new Map([[id, current as AppInfo]]) },
    { now, restarts: edit === 'restart' },
  );
  const { kind } = plan.action;
  if (isPod(current)) return { plan, request: kind === 'keep' ? undefined : { kind: 'putPod', pod: plan.definition } };
  if (edit === 'restart' && !newLabels) return { plan, request: { kind: 'restartApp', id } };
  // A patch leaves alone what another command changes meanwhile.
  return { plan, request: { kind: 'patchApp', id, fields: { ...fields, ...(kind === 'replace' && newLabels) } } };
}

export function listEditedFields(current: StoredVersion, edit: Edit): Record<string, unknown> {
  if (edit === 'restart') return {};
  if ('fields' in edit) return edit.fields;
  return isPod(current) ? { scaling: withInstances({ ...current }, edit.instances).scaling } : edit;
}
