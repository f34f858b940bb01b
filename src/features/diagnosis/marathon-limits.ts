// The apps that an upstream Marathon accepts, but never launches. The embedded Marathon has neither limit.

import { toAbsoluteId, topLevelOf } from '#protocols/marathon/definition/path-id';
import { listInstances, type Workload } from '#protocols/marathon/workload';
import { adviseRecreation } from '#support/recreation-advice';
import { chooseWording, nameSettings } from '#support/wording';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan, ServicePlan } from '../../topology/types.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { type GroupShape, listObjects, type RawDefinition } from '../definitions/shape.ts';

/** What an app or pod needs from Marathon. */
export interface LaunchNeeds {
  /** Undefined stands for Marathon's own role. */
  role: string | undefined;
  hasPersistentVolume: boolean;
  /** Whether Marathon has reserved volumes for it before, which it can use without a principal. */
  hasReservation?: boolean;
}

export interface MarathonLimit {
  problem: string;
  remedy: string;
}

/** The settings that decide what an upstream Marathon can launch. */
export interface MarathonSetup {
  /** Its option `mesos_role`. */
  role: string;
  hasPrincipal: boolean;
  /** Returns the masters' version, or undefined if that isn't known. */
  fetchMesosVersion(): Promise<string | undefined>;
}

export function findUpstreamMarathon({ nodes }: Pick<ClusterPlan, 'nodes'>): ServicePlan | undefined {
  return nodes.flatMap(servicesOf).find(({ component, engine }) => component === 'marathon' && engine === 'mesos');
}

/** Returns the setup of a cluster's Marathon, unless that is embedded. */
export function readMarathonSetup(
  plan: Pick<ClusterPlan, 'nodes'>,
  fetchMesosVersion: MarathonSetup['fetchMesosVersion'],
): MarathonSetup | undefined {
  const marathon = findUpstreamMarathon(plan);
  if (!marathon) return undefined;
  return {
    role: readOption(marathon, 'mesos_role') ?? '*',
    hasPrincipal: readOption(marathon, 'mesos_authentication_principal') !== undefined,
    fetchMesosVersion,
  };
}

function readOption({ args, env }: ServicePlan, name: string): string | undefined {
  const index = args.indexOf(`--${name}`);
  return index < 0 ? env[`MARATHON_${name.toUpperCase()}`] : args[index + 1];
}

/** Reads the needs from an app's or a pod's definition. */
export function readLaunchNeeds({ role, container, volumes }: RawDefinition): LaunchNeeds {
  return {
    role: typeof role === 'string' && role !== '' ? role : undefined,
    hasPersistentVolume: [...listObjects(container?.volumes), ...listObjects(volumes)].some((each) => each.persistent),
  };
}

export const hasReservation = (workload: Workload): boolean =>
  listInstances(workload).some(({ volumes }) => volumes.length > 0);

/** Lists the needs of the apps and pods that are to have instances. */
export function listLaunchNeeds(definitions: readonly Definitions[]): (LaunchNeeds & { id: string })[] {
  const enforcement = new Map(
    definitions.flatMap(({ groups }) => groups.flatMap((group) => listEnforcement(group, '/'))),
  );
  return definitions.flatMap(allApps).flatMap(({ id, definition }) => {
    if ((definition.instances ?? definition.scaling?.instances) === 0) return [];
    const needs = readLaunchNeeds(definition);
    const group = topLevelOf(id);
    const groupRole = group !== id && enforcement.get(group) ? group.slice(1) : undefined;
    return { id, ...needs, role: needs.role ?? groupRole };
  });
}

/** Lists the ids of the groups that set `enforceRole`, each with that value. */
function listEnforcement({ id, enforceRole, groups }: GroupShape, base: string): [string, boolean][] {
  const absoluteId = toAbsoluteId(id, base);
  const below = (groups ?? []).flatMap((each) => listEnforcement(each, absoluteId));
  return typeof enforceRole === 'boolean' ? [[absoluteId, enforceRole], ...below] : below;
}

/**
 * Finds why Marathon will never launch an app. Sources: OfferOperationFactory.scala and ReviveOffersActor.scala of
 * Marathon 1.11.
 */
export async function findMarathonLimit(setup: MarathonSetup, needs: LaunchNeeds): Promise<MarathonLimit | undefined> {
  const version = needs.role !== undefined && needs.role !== setup.role ? await setup.fetchMesosVersion() : undefined;
  if (version !== undefined && lacksUpdateFramework(version))
    return {
      problem: `it has the role ${needs.role}, and on Mesos ${version} the upstream Marathon only gets offers for its own role, ${setup.role}`,
      remedy: describeRoleRemedy(setup, needs),
    };
  if (needs.hasPersistentVolume && !needs.hasReservation && !setup.hasPrincipal)
    return {
      problem: "it has a persistent volume, which the upstream Marathon can't reserve without a principal",
      remedy: `Mesos doesn't let Marathon change its principal, so ${describeRecreation()}`,
    };
  return undefined;
}

/** Marathon subscribes to other roles with the call UPDATE_FRAMEWORK, which Mesos has since 1.9. */
function lacksUpdateFramework(mesosVersion: string): boolean {
  return /^v?1\.[0-8]\.\d/.test(mesosVersion);
}

function describeRoleRemedy(setup: MarathonSetup, { role, hasPersistentVolume }: LaunchNeeds): string {
  const forNewCluster = `in ${nameSettings()}, set \`components.marathon.engine\` to \`embedded\` or, if no app has another role, \`components.marathon.flags.mesos_role\` to \`${role}\`. Then ${describeRecreation()}`;
  // Marathon can't reserve volumes for the role `*`.
  if (hasPersistentVolume && setup.role === '*') return forNewCluster;
  return `deploy it without a role if you can. Otherwise, ${forNewCluster}`;
}

function describeRecreation(): string {
  return chooseWording({
    cli: adviseRecreation().replace(/\.$/, ''),
    library: 'start a new cluster',
  });
}
