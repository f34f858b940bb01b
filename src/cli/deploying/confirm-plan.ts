// Asks before a plan changes a target.
import { isDeepStrictEqual } from 'node:util';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { DevclusterError } from '#support/errors';
import { capitalize } from '#support/text/capitalize';
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { allApps } from '../../features/definitions/definition.ts';
import { toAppDefinition } from '../../features/definitions/responses.ts';
import { assertRemovalsConfirmed, fetchRemovedIds } from '../../features/deploy/confirmed-removals.ts';
import type { PlannedDeployment } from '../../features/deploy/types.ts';
import { warnOfRiskyActions } from '../../features/rollout/healthy-task-warning.ts';
import type { Destination } from '../../features/targets/destination.ts';
import type { CommandContext } from '../table/spec.ts';
import { canPrompt } from '../terminal/user-input.ts';
import { confirmChange, needsConfirmation } from './destination.ts';

const listDeployedIds = (changes: PlannedDeployment['changes']): string[] =>
  changes.flatMap(({ id, change }) => (change === 'remove' ? [] : id));

/**
 * Names the risks and the removals first, and reads the target again after the answer.
 * @param subject what is deployed; by default, the plan's apps
 * @returns the removals that the user has confirmed, or undefined if nobody was asked
 */
export async function confirmPlan(
  context: CommandContext<{ rollback?: boolean }>,
  destination: Destination,
  { changes, definitions }: PlannedDeployment,
  subject: string = listDeployedIds(changes).join(', '),
): Promise<Set<string> | undefined> {
  const sent = new Map(definitions.flatMap((file) => allApps(file)).map(({ id, definition }) => [id, definition]));
  await warnOfRiskyActions(
    { progress: context.progress, destination, rollsBack: context.options.rollback },
    changes.map(({ id, action }) => ({ id, action, definition: sent.get(id) })),
  );
  const removals = changes.filter(({ change }) => change === 'remove');
  const removed = removals.map(({ id, data }) => (data ? `${id} with its data` : id)).join(', ');
  const parts = [removed && `remove ${removed}`, subject && `deploy ${subject}`].filter(Boolean);
  const question = capitalize(parts.join(', and ') || 'deploy empty groups');
  await confirmOverwrite(context, destination, question, listDeployedIds(changes));
  if (!needsConfirmation(context, destination)) return undefined;
  const confirmedIds = new Set(removals.map(({ id }) => id));
  assertRemovalsConfirmed(await fetchRemovedIds(destination, definitions), confirmedIds, []);
  return confirmedIds;
}

/** Confirms the removal of apps, pods and groups. A group's members are named first, and read again after the answer. */
export async function confirmRemoval(
  context: CommandContext,
  destination: Destination,
  question: string,
  roots: readonly string[],
): Promise<void> {
  if (!needsConfirmation(context, destination)) return confirmChange(context, destination, question);
  const fetchMembers = async () =>
    [...(await fetchDeployedDefinitions(destination.marathon)).keys()].filter((id) =>
      roots.some((root) => id.startsWith(`${root}/`)),
    );
  const members = await fetchMembers();
  const removedIds = [...roots.filter((root) => !members.some((id) => isIdInGroup(id, root))), ...members];
  if (members.length > 0) context.progress.warn(`this removes ${removedIds.join(', ')}`);
  await confirmChange(context, destination, question);
  assertRemovalsConfirmed(await fetchMembers(), new Set(members), []);
}

/**
 * Confirms a change that replaces whole definitions, and so would undo what others change while the question waits.
 * @param roots the apps, pods and groups whose definitions are replaced
 * @throws DevclusterError conflict / TARGET_CHANGED
 */
export async function confirmOverwrite(
  context: CommandContext,
  destination: Destination,
  question: string,
  roots: readonly string[],
): Promise<void> {
  if (!needsConfirmation(context, destination) || !canPrompt(context))
    return confirmChange(context, destination, question);
  const before = await fetchDeployedDefinitions(destination.marathon);
  await confirmChange(context, destination, question);
  const after = await fetchDeployedDefinitions(destination.marathon);
  const apps = [...new Set([...before.keys(), ...after.keys()])]
    .filter((id) => roots.some((root) => isIdInGroup(id, root)))
    .filter((id) => !isDeepStrictEqual(toAppDefinition(before.get(id) ?? {}), toAppDefinition(after.get(id) ?? {})));
  if (apps.length === 0) return;
  const cause = `Somebody has changed ${apps.join(', ')} on ${destination.name} since the question was asked`;
  throw new DevclusterError('conflict', 'TARGET_CHANGED', `${cause}, so nothing was sent`, {
    hint: 'This command could undo that change. If it should go ahead, run it again.',
    details: { apps },
  });
}
