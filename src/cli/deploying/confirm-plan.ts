// Asks before a plan changes a target on another machine.
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { assertRemovalsConfirmed, fetchRemovedIds } from '../../features/deploy/confirmed-removals.ts';
import type { PlannedDeployment } from '../../features/deploy/types.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { capitalize } from '../../support/text/capitalize.ts';
import type { CommandContext } from '../table/spec.ts';
import { confirmChange, needsConfirmation } from './destination.ts';

/**
 * Names the removals first, and reads the target again after the answer.
 * @param subject what is deployed; by default, the plan's apps
 * @returns the removals that the user has confirmed, or undefined if nobody was asked
 */
export async function confirmPlan(
  context: CommandContext,
  destination: Destination,
  { changes, definitions }: PlannedDeployment,
  subject: string = changes.flatMap(({ id, change }) => (change === 'remove' ? [] : id)).join(', '),
): Promise<Set<string> | undefined> {
  const removals = changes.filter(({ change }) => change === 'remove');
  const removed = removals.map(({ id, data }) => (data ? `${id} with its data` : id)).join(', ');
  const parts = [removed && `remove ${removed}`, subject && `deploy ${subject}`].filter(Boolean);
  await confirmChange(context, destination, capitalize(parts.join(', and ') || 'deploy empty groups'));
  if (!needsConfirmation(context, destination)) return undefined;
  const confirmedIds = new Set(removals.map(({ id }) => id));
  assertRemovalsConfirmed(await fetchRemovedIds(destination, definitions), confirmedIds, []);
  return confirmedIds;
}

/** Confirms the removal of an app, a pod or a group. A group's members are named first, and read again after the answer. */
export async function confirmRemoval(
  context: CommandContext,
  destination: Destination,
  question: string,
  root: string,
): Promise<void> {
  if (!needsConfirmation(context, destination)) return confirmChange(context, destination, question);
  const fetchMembers = async () =>
    [...(await fetchDeployedDefinitions(destination.marathon)).keys()].filter((id) => id.startsWith(`${root}/`));
  const members = await fetchMembers();
  if (members.length > 0) context.progress.warn(`this removes ${members.join(', ')}`);
  await confirmChange(context, destination, question);
  assertRemovalsConfirmed(await fetchMembers(), new Set(members), []);
}
