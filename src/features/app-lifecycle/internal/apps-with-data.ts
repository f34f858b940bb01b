// Finds the apps whose tasks get more time to stop, by the inventory that snapshots use.
import type { AppInput } from '../../../clients/marathon.ts';
import { isObject } from '../../../support/values/is-object.ts';
import { isPod } from '../../definitions/definition.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import { createSession, fetchInventory } from '../../snapshots/session.ts';
import { nameGracePeriodField, type StoppingApp } from '../../volumes/grace-periods.ts';
import { assertNoneUnavailable } from '../../volumes/nodes.ts';
import type { AppsRequest } from '../types.ts';
import type { Member } from './selection.ts';

/**
 * Returns the members that have persistent volumes on embedded agents, and warns of those on other agents or disks.
 * @throws DevclusterError if a volume's agent is unreachable, which would kill its task too early when it returns
 */
export async function fetchAppsWithData(request: AppsRequest, members: readonly Member[]): Promise<StoppingApp[]> {
  const { context, destination, options } = request;
  const withVolumes = members.filter(({ definition }) => declaredVolumes(definition).length > 0);
  if (withVolumes.length === 0) return [];
  const isSelected = (id: string) => withVolumes.some((member) => member.id === id);
  const { apps, unavailable, nodes } = await fetchInventory(createSession(context, destination, options));
  assertNoneUnavailable(unavailable.filter(isSelected), nodes);
  for (const { id, definition } of withVolumes)
    if (!apps.some((app) => app.id === id) && !hasOwnGracePeriod(definition))
      context.progress.warn(
        `${id} gets only Mesos' default time to write its data, since its volumes aren't on an embedded agent's root disk. To give it more, set its \`${nameGracePeriodField(definition)}\`.`,
      );
  return apps.filter(({ id }) => isSelected(id));
}

function hasOwnGracePeriod(definition: AppInput): boolean {
  if (!isPod(definition)) return typeof definition.taskKillGracePeriodSeconds === 'number';
  return [definition.containers]
    .flat()
    .some((each) => isObject(each) && isObject(each.lifecycle) && 'killGracePeriodSeconds' in each.lifecycle);
}
