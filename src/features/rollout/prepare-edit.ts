// Connects edit.ts to the app's folder.
import { commitOf } from '../builds/code-version.ts';
import type { OperationContext } from '../context.ts';
import type { Action } from '../planner/types.ts';
import { checkSecretsOfTasks } from '../preflight/check-secrets.ts';
import { warnOfStallingEdit } from '../preflight/stalling-edits.ts';
import type { Destination } from '../targets/destination.ts';
import { findSourceFolder } from '../versions/folder.ts';
import type { StoredVersion } from '../versions/restore-plan.ts';
import { recordCopy } from '../versions/stored-aliases.ts';
import { type ChangeRequest, emptyChange } from './change.ts';
import { type Edit, listEditedFields, planEdit } from './edit.ts';

/** Plans an edit, checks its secrets, warns if it can stall, and records what the app's labels won't say about its commit. */
export async function prepareEdit(
  context: OperationContext,
  destination: Destination,
  current: StoredVersion,
  edit: Edit,
): Promise<{ action: Action; change: ChangeRequest }> {
  const edited = { ...current, ...listEditedFields(current, edit) };
  const folder = commitOf(edited) === undefined ? undefined : await findSourceFolder(edited);
  const { plan, request = emptyChange } = planEdit(current, edit, new Date(), folder);
  // Marathon ignores a patch's fields that are null.
  const next = { ...current, ...Object.fromEntries(Object.entries(edited).filter(([, value]) => value !== null)) };
  const { before, after: instances } = plan.action.instances;
  const startsTasks = instances > (plan.action.kind === 'replace' ? 0 : before);
  if (startsTasks) await checkSecretsOfTasks(context, destination, next);
  await warnOfStallingEdit(context, destination.marathon, { kind: plan.action.kind, current, next });
  if (instances !== before) await recordCopy(context, destination, { current, origin: current, instances });
  return { action: plan.action, change: request };
}
