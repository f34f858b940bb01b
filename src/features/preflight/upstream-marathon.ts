// Keeps apps from an upstream Marathon that would accept them, and then wait for ever.

import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { fetchWorkloads } from '../../clients/workloads.ts';
import type { Definitions } from '../definitions/definition.ts';
import { findMarathonLimit, hasReservation, listLaunchNeeds, readMarathonSetup } from '../diagnosis/marathon-limits.ts';
import type { Destination } from '../targets/destination.ts';

/** @throws DevclusterError usage / UNSUPPORTED_BY_MARATHON, which names every app and pod that would never start */
export async function assertMarathonCanLaunch(
  { cluster, marathon, mesos }: Pick<Destination, 'cluster' | 'marathon' | 'mesos'>,
  definitions: readonly Definitions[],
): Promise<void> {
  let version: Promise<string | undefined> | undefined;
  const fetchVersion = async () => (await (await mesos())?.state())?.version;
  const setup =
    cluster && readMarathonSetup(cluster.plan, () => (version ??= fetchVersion().catch(fallBackTo(undefined))));
  if (!setup) return;
  const apps = listLaunchNeeds(definitions);
  const mayLackPrincipal = !setup.hasPrincipal && apps.some(({ hasPersistentVolume }) => hasPersistentVolume);
  const deployed = mayLackPrincipal ? await fetchWorkloads(marathon) : [];
  const reservedIds = deployed.filter(hasReservation).map(({ id }) => id);
  const lines: string[] = [];
  const remedies: string[] = [];
  for (const { id, ...needs } of apps) {
    const limit = await findMarathonLimit(setup, { ...needs, hasReservation: reservedIds.includes(id) });
    if (!limit) continue;
    lines.push(`  ${id}: ${limit.problem}`);
    // The remedy for an app with a volume helps the others too, but not the other way round.
    if (needs.hasPersistentVolume) remedies.unshift(limit.remedy);
    else remedies.push(limit.remedy);
  }
  const [remedy] = remedies;
  if (remedy === undefined) return;
  throw new DevclusterError(
    'usage',
    'UNSUPPORTED_BY_MARATHON',
    ["This cluster's upstream Marathon can't run:", ...lines].join('\n'),
    {
      hint: `${remedy.charAt(0).toUpperCase()}${remedy.slice(1)}.`,
    },
  );
}
