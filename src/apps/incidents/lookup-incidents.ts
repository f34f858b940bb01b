// Finds the running tasks that fail to look up a name, where something in the cluster is the likely meaning.
import type { FailedLookup } from '../../protocols/failed-lookups.ts';
import { hostnameOf } from '../../protocols/marathon/definition/path-id.ts';
import { definitionOf, type Workload, type WorkloadInstance } from '../../protocols/marathon/workload.ts';
import { uniqueBy } from '../../support/values/group-by.ts';
import { listWords } from '../diagnosis/blocked.ts';
import { findIntendedName, hasClusterSuffix } from '../diagnosis/intended-name.ts';
import { failedResolution, proposeName } from '../diagnosis/rules/connections.ts';
import { quote } from '../diagnosis/rules/wording.ts';
import { describeTask } from '../diagnosis/task-profile.ts';
import { findKindByName } from '../discovery/service-kinds.ts';
import { listRunningInstances } from './running.ts';
import type { Incident } from './types.ts';

export interface LookupContext {
  /** All apps and pods of the cluster. */
  workloads: readonly Workload[];
  /** The domain of Mesos-DNS. */
  domain: string;
  /** Returns a task's last lines. */
  readOutput(taskId: string): Promise<readonly string[]>;
}

/** An app may look for another before that is deployed, so an unknown name only counts this long after a task's start. */
const startUpMs = 30_000;
/** The errors of getaddrinfo(3), which many programs print without the name. */
const resolverError = /Name or service not known|failure in name resolution|Name does not resolve/;

export async function findLookupIncidents(
  workload: Workload,
  lookups: readonly FailedLookup[],
  context: LookupContext,
): Promise<Incident[]> {
  const incidents: Incident[] = [];
  for (const lookup of lookups.toSorted((a, b) => b.lastAt - a.lastAt))
    for (const instance of listRunningInstances(workload)) {
      const taskAgeMs = lookup.lastAt - Date.parse(instance.tasks[0]?.startedAt ?? '');
      const isCandidate = taskAgeMs >= 0 && mayComeFrom(lookup, instance) && isMistake(lookup.name, taskAgeMs, context);
      if (isCandidate && (await isOwnLookup(lookup, workload, instance, context)))
        incidents.push(toIncident(lookup, workload, instance, context));
    }
  return uniqueBy(incidents, ({ id }) => id);
}

/** Tasks without an address of their own query from their node's, or from a loopback address. */
function mayComeFrom({ client }: FailedLookup, { addresses, host }: WorkloadInstance): boolean {
  return addresses.length > 0 ? addresses.includes(client) : client === host || client.startsWith('127.');
}

/** An app's right name also fails while that app restarts, and names outside the cluster fail when the machine is offline. */
function isMistake(name: string, taskAgeMs: number, { workloads, domain }: LookupContext): boolean {
  const intended = findIntendedName(name, workloads.map(definitionOf), domain);
  const isShortName = !name.includes('.');
  if (!intended)
    return (isShortName ? findKindByName(name) !== undefined : isAppName(name, domain)) && taskAgeMs >= startUpMs;
  if (intended.kind === 'exact') return false;
  const isForDiscovery = isShortName || name === hostnameOf(intended.app) || name.endsWith('.consul');
  return isForDiscovery || hasClusterSuffix(name, domain);
}

const isAppName = (name: string, domain: string) =>
  name.endsWith(`.marathon.${domain}`) || name.includes('.marathon.l4lb.');

/** In a shared network, a look-up is only an instance's if its variables or its output point to that. */
async function isOwnLookup(
  { name }: FailedLookup,
  workload: Workload,
  instance: WorkloadInstance,
  context: LookupContext,
) {
  if (instance.addresses.length > 0) return true;
  for (const { id } of instance.tasks) {
    const values = Object.values(describeTask(workload, id)?.env ?? {}).map(String);
    if (values.some((value) => isHostIn(value, name))) return true;
    const errors = (await context.readOutput(id)).filter((line) => failedResolution.test(line));
    if (listWords(errors.join('\n')).has(name)) return true;
    if (errors.some((line) => resolverError.test(line))) return true;
  }
  return false;
}

/** A short name may also be an ordinary word, so it has to stand in a URL or before a port. */
function isHostIn(value: string, name: string): boolean {
  return (
    listWords(value).has(name) &&
    (name.includes('.') || [`//${name}`, `@${name}`, `${name}:`].some((each) => value.includes(each)))
  );
}

function toIncident(
  { name, lastAt }: FailedLookup,
  workload: Workload,
  instance: WorkloadInstance,
  context: LookupContext,
): Incident {
  const at = new Date(lastAt).toISOString();
  const remedy = proposeName({ peers: context.workloads, domain: context.domain }, name);
  return {
    // The name may be a secret, and ids aren't masked.
    id: `lookup ${workload.id} ${instance.version} ${hashName(name)}`,
    app: workload.id,
    kind: 'lookup',
    name,
    taskId: instance.id,
    count: 1,
    firstAt: at,
    lastAt: at,
    sentence: `looked up ${quote(name)}, which didn't resolve`,
    observations: [{ rule: 'failed-lookup', remedy }],
  };
}

const hashName = (name: string) =>
  [...name].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 1_000_003, 0);
