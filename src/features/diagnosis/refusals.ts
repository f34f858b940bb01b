// Decides whose connections the router of an isolated cluster has refused. Everything in this file is pure.

import { type RefusedConnection, type SuspectTask, unresolvedPort } from '#protocols/devcluster/refused-connections';
import { hostnameOf } from '#protocols/marathon/definition/path-id';
import { definitionOf, isPodStatus, listInstances, type Workload } from '#protocols/marathon/workload';
import { maskSecrets } from '#support/secrets/mask';
import { uniqueBy } from '#support/values/group-by';
import { listSecretsOf } from './masking.ts';
import { isHostIn } from './name-mentions.ts';
import type { Refusal } from './refusal-text.ts';

export interface RefusalContext {
  /** All apps and pods of the cluster. */
  workloads: readonly Workload[];
  /** The values that must not be quoted, besides those that the definitions mark. */
  secrets: readonly string[];
}

/** Lists one refusal for each owner, host and port, in the order of their first connections. */
export function listRefusals(connections: readonly RefusedConnection[], context: RefusalContext): Refusal[] {
  return mergeRefusals(attributeConnections(connections, context.workloads), context);
}

/** Like `listRefusals`, but without the connections of which any suspect has been redeployed or removed since. */
export function listCurrentRefusals(connections: readonly RefusedConnection[], context: RefusalContext): Refusal[] {
  const { workloads } = context;
  const isCurrent = ({ suspects }: Refusal) =>
    suspects.every((task) => isCurrentTask(task, findWorkload(workloads, task.app)));
  return mergeRefusals(attributeConnections(connections, workloads).filter(isCurrent), context);
}

const ownerOf = ({ app, isJob }: SuspectTask) => app ?? (isJob ? 'job' : undefined);
const findWorkload = (workloads: readonly Workload[], app: string | undefined) =>
  workloads.find(({ id }) => id === app);

/** The short name of an app in a group has a dot too, but is no outside host. */
function isLookupOfApp({ host, port }: RefusedConnection, workloads: readonly Workload[]): boolean {
  return port === unresolvedPort && workloads.some(({ id }) => hostnameOf(id) === host.replace(/\.marathon$/, ''));
}

function attributeConnections(all: readonly RefusedConnection[], workloads: readonly Workload[]): Refusal[] {
  const connections = all.filter((connection) => !isLookupOfApp(connection, workloads));
  if (connections.length === 0) return [];
  const texts = new Map(workloads.map((each) => [each.id, JSON.stringify(definitionOf(each)).toLowerCase()]));
  return [...Map.groupBy(connections, ({ host, port }) => `${host} ${port}`).values()].flatMap((group) => {
    const { host, port } = group[0]!;
    const mentions = new Map([...texts].map(([id, text]) => [id, mentionsDestination(text, host, port)]));
    const ownerLists = uniqueBy(
      group.map(({ tasks }) => [...new Set(tasks.map(ownerOf))].sort()).filter(({ length }) => length > 0),
      String,
    ).sort((a, b) => a.length - b.length);
    return group.map((connection) => {
      const suspects = narrowSuspects(connection.tasks, ownerLists, ({ app = '' }) => mentions.get(app));
      const [owner, ...others] = new Set(suspects.map(ownerOf));
      const isOwnerKnown = owner !== undefined && others.length === 0;
      return { ...connection, suspects, owner: isOwnerKnown ? owner : connection.source, isOwnerKnown };
    });
  });
}

/** Apps share hosts, so the URL of a web page on the host says nothing about a connection to another port. */
function mentionsDestination(definition: string, host: string, port: number): boolean {
  if (!definition.includes(host)) return false;
  const mayBeWeb = [80, 443, unresolvedPort].includes(port);
  const text = mayBeWeb ? definition : definition.replace(/https?:\/\/[\w.-]+(?![\w.:@-])/g, '');
  return isHostIn(text, host);
}

/**
 * Narrows down the tasks of a shared network. An app whose definition has the destination stays a suspect. Any other is cleared
 * by such an app, or if the same connection was also refused while only the remaining apps ran.
 * @param ownerLists the owners of the tasks of each connection to this host and port, the shortest list first
 * @param mentionsHost returns undefined if the task's definition is unknown, as that of a job is
 */
function narrowSuspects(
  tasks: readonly SuspectTask[],
  ownerLists: readonly (readonly (string | undefined)[])[],
  mentionsHost: (task: SuspectTask) => boolean | undefined,
): SuspectTask[] {
  const owners = new Set(tasks.map(ownerOf));
  const fewest = ownerLists.find((list) => list.every((owner) => owners.has(owner))) ?? [];
  const isMentioned = tasks.some(mentionsHost);
  return tasks.filter((task) => {
    const mentions = mentionsHost(task);
    return mentions || (fewest.includes(ownerOf(task)) && !(isMentioned && mentions === false));
  });
}

function mergeRefusals(refusals: readonly Refusal[], context: RefusalContext): Refusal[] {
  return [...Map.groupBy(refusals, ({ owner, host, port }) => `${owner} ${host} ${port}`).values()]
    .map((group) => maskHost(mergeGroup(group), context))
    .sort((a, b) => a.firstAt - b.firstAt);
}

function mergeGroup(group: readonly Refusal[]): Refusal {
  const latestFirst = group.toSorted((a, b) => b.lastAt - a.lastAt);
  const join = (field: 'tasks' | 'suspects') =>
    uniqueBy(
      latestFirst.flatMap((each) => each[field]),
      ({ id }) => id,
    );
  const firstAt = Math.min(...group.map((each) => each.firstAt));
  return { ...latestFirst[0]!, firstAt, tasks: join('tasks'), suspects: join('suspects') };
}

function maskHost(refusal: Refusal, { workloads, secrets }: RefusalContext): Refusal {
  const definitions = workloads.filter(({ id }) => refusal.tasks.some(({ app }) => app === id)).map(definitionOf);
  const values = [undefined, ...definitions].flatMap((definition) => listSecretsOf(definition, secrets));
  return { ...refusal, host: maskSecrets(refusal.host, { known: values, onlyKnown: true }) };
}

function isCurrentTask({ id, app, isJob, startedAt }: SuspectTask, workload: Workload | undefined): boolean {
  // The app of a failed migration may never have been deployed.
  if (!workload) return isJob || app === undefined;
  const instance = listInstances(workload).find(({ tasks }) => tasks.some((task) => task.id === id));
  if (instance) return instance.isCurrent;
  return startedAt >= Date.parse(readConfigVersion(workload));
}

/** Returns when an app's configuration has last changed. A pod only has the time of its last change of any kind. */
export function readConfigVersion(workload: Workload): string {
  return isPodStatus(workload) ? workload.spec.version : (workload.versionInfo?.lastConfigChangeAt ?? workload.version);
}
