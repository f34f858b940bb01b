import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { type Json, mapStrings } from '#support/values/map-strings';
import { findAppsByName, type NameSettings, toProjectApp } from '../app-index/names.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { listDependencies } from '../definitions/deployment-order.ts';
import { listAddresses } from './addresses.ts';
import type { Address } from './find-addresses.ts';
import { balancerId, servicesOf } from './internal/routing.ts';
import type { ParsedDefinition } from './types.ts';
import { parseDefinitions } from './workloads.ts';

/** An app or pod that another one needs. */
export interface Need {
  id: string;
  /** The field of the other one that has its address, such as `env.API_URL`. It is absent for a dependency. */
  field?: string;
}

/** Returns a function that lists which of the files' apps and pods one of them needs directly. */
export function createNeedFinder(files: readonly Definitions[], network: NameSettings): (id: string) => Need[] {
  // Of two definitions with one id, the later one is deployed.
  const filesById = new Map(files.flatMap((file) => allApps(file).map(({ id }) => [id, file] as const)));
  const ids = [...filesById.keys()];
  const findNamedApps = createNamedAppFinder(files, parseDefinitions(files).workloads, network);
  return (id) => {
    // Another file may define a group around the app.
    const roots = files.flatMap((file) =>
      listDependencies(file === filesById.get(id) ? file : { apps: [], groups: file.groups }, id),
    );
    const dependencies = ids.filter((each) => each !== id && roots.some((root) => isIdInGroup(each, root)));
    return [...dependencies.map((each) => ({ id: each })), ...findNamedApps(id)];
  };
}

/** Returns a function that lists the other apps and pods of the files whose addresses one of them names. */
export function createNamedAppFinder(
  files: readonly Definitions[],
  workloads: readonly ParsedDefinition[],
  network: NameSettings,
): (id: string) => Need[] {
  const workloadsById = Map.groupBy(workloads, ({ id }) => id);
  const findOwners = createOwnerFinder(files, workloads, network);
  return (id) =>
    (workloadsById.get(id) ?? [])
      .map(omitServiceLabels)
      .flatMap(listAddresses)
      .flatMap((address) => findOwners(address).map((owner) => ({ id: owner, field: address.field })))
      .filter((need) => need.id !== id);
}

/** Returns a function that lists the apps and pods that an address leads to. */
function createOwnerFinder(
  files: readonly Definitions[],
  workloads: readonly ParsedDefinition[],
  network: NameSettings,
): (address: Address) => string[] {
  const apps = files.flatMap(allApps).map((app) => toProjectApp(app, network));
  const balancers = [balancerId, `${balancerId}-internal`].map((id) => toProjectApp({ id, definition: {} }, network));
  const services = workloads.flatMap(servicesOf);
  return ({ host, port }) => {
    const isBalancer = findAppsByName(host, balancers, network.domain).length > 0;
    return [
      ...findAppsByName(host, apps, network.domain).map(({ id }) => id),
      ...services.filter((service) => isBalancer && service.port === port).map(({ appId }) => appId),
    ];
  };
}

/** Matches the beginning of an SRV record's name, such as `_http._web.shop._tcp.`, and captures the name of the tasks. */
const serviceLabels = /(?<![\w.-])(?:_[a-z0-9-]+\.)?_([a-z0-9.-]+)\._(?:tcp|udp)\./gi;

/** Turns the names of SRV records into the host names of the same tasks. */
function omitServiceLabels(workload: ParsedDefinition): ParsedDefinition {
  const spec = mapStrings(workload.spec as unknown as Json, (text) => text.replace(serviceLabels, '$1.'));
  return { ...workload, spec: spec as unknown as ParsedDefinition['spec'] };
}
