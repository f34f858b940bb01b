// Finds the installed catalog entries, and their URLs, among Marathon's apps.
// The catalog keeps no state except the apps' labels, so it works on any Marathon, and leaves nothing behind.

import { catalogEntryLabel } from '#protocols/devcluster/graceful-stops';
import { isResident, usesHostNetwork } from '#protocols/marathon/definition/normalize';
import { hostnameOf, isIdInGroup, isValidSegment, validatePathId } from '#protocols/marathon/definition/path-id';
import type { AppInfo, AppJson } from '#protocols/marathon/types';
import { DevclusterError, valueOr } from '#support/errors';
import { isSettled } from '../app-state/counts.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import type { EntryOptions } from './types.ts';
import { findUrlPort, type UrlPort } from './url-port.ts';

/** Labels that store an entry's details with its apps, so that no other record is needed. */
export const catalogLabels = {
  entry: catalogEntryLabel,
  /** The URL at which tasks connect to the entry. */
  url: 'devcluster.catalog.url',
  /** The options that were set, as JSON. */
  options: 'devcluster.catalog.options',
  /** What the app's data was created with, as the JSON of an `EntryDataInfo`. */
  data: 'devcluster.catalog.data',
  /** The password that was generated for the data, or adopted with it. */
  dataPassword: 'devcluster.catalog.data-password',
  /** The default password of the user's own entry, which the data of earlier releases has. */
  defaultPassword: 'devcluster.catalog.default-password',
} as const;

/** An entry of the catalog that was added. */
export interface InstalledEntry {
  id: string;
  /** Undefined for apps that weren't added from the catalog. */
  entry: string | undefined;
  options: EntryOptions;
  /** Whether all of the entry's apps are running and healthy. */
  well: boolean;
  /** Whether the entry has persistent volumes. */
  keepsData: boolean;
  /** The entry's URLs for the host machine and for tasks. They are undefined while it doesn't run, and `here` also without a host port. */
  urls: { here?: string; inCluster: string } | undefined;
  isGroup: boolean;
}

/** The id for an entry's name, always directly in the catalog's group. @throws DevclusterError usage */
export function entryId(text: string): string {
  const name = text.startsWith(`${catalogGroup}/`) ? text.slice(catalogGroup.length + 1) : text;
  if (isValidSegment(name) && validatePathId(name).length === 0) return `${catalogGroup}/${name}`;
  throw new DevclusterError('usage', 'BAD_ENTRY_NAME', `Nothing in ${catalogGroup} can have the name '${name}'`, {
    hint: 'Names have lowercase letters, digits and dashes, such as my-search.',
  });
}

/** The name under which an entry is installed, given its id or that of one of its apps. */
export function entryNameOf(id: string): string {
  return id.split('/')[2] ?? id;
}

/** The host name of a Marathon app in Mesos-DNS. */
export function hostOf(id: string, domain: string): string {
  return `${hostnameOf(id)}.marathon.${domain}`;
}

/** What is needed to build the addresses of tasks. */
export interface TaskAddressing {
  domain: string;
  /** Maps a task's host in the cluster to the address at which the host machine reaches its ports. */
  taskHost: (host: string) => string;
  isInDocker?: boolean;
  /** The stable ports at 127.0.0.1, by app id. Without one, an entry is reached at its task's address. */
  localPorts?: Readonly<Record<string, number>>;
}

export function installedEntries(apps: readonly AppInfo[], addressing: TaskAddressing): InstalledEntry[] {
  const ids = apps.flatMap(({ id }) =>
    id.startsWith(`${catalogGroup}/`) ? [id.split('/').slice(0, 3).join('/')] : [],
  );
  return [...new Set(ids)].sort().map((id) => findInstalledEntry(apps, id, addressing)!);
}

/**
 * Variables with the URLs of installed entries, for programs on this machine: `POSTGRES_URL` for `/catalog/postgres`.
 */
export function catalogVariables(apps: readonly AppInfo[], addressing: TaskAddressing): Record<string, string> {
  return Object.fromEntries(
    installedEntries(apps, addressing).flatMap(({ id, urls }) => (urls?.here ? [[variableOf(id), urls.here]] : [])),
  );
}

/** Lists the variables that `catalogVariables` leaves out because their entries have no running task. */
export function missingVariables(apps: readonly AppInfo[], addressing: TaskAddressing): { name: string; id: string }[] {
  const hasUrl = (id: string) => apps.some((app) => isIdInGroup(app.id, id) && catalogLabels.url in app.labels);
  return installedEntries(apps, addressing).flatMap(({ id, urls }) =>
    !urls && hasUrl(id) ? [{ name: variableOf(id), id }] : [],
  );
}

function variableOf(id: string): string {
  const name = id.slice(catalogGroup.length + 1);
  return `${name.toUpperCase().replace(/\W/g, '_')}_URL`;
}

/**
 * Returns the entry that is installed at an id.
 * @param apps the apps, fetched with their tasks if URLs are needed
 */
export function findInstalledEntry(
  apps: readonly AppInfo[],
  id: string,
  addressing?: TaskAddressing,
): InstalledEntry | undefined {
  const entryApps = apps.filter((app) => isIdInGroup(app.id, id));
  const [first] = entryApps;
  if (!first) return undefined;
  return {
    id,
    entry: first.labels[catalogLabels.entry],
    options: readEntryOptions(first),
    well: entryApps.every((app) => isSettled(app)),
    keepsData: entryApps.some(isResident),
    urls: addressing && urlsOf(entryApps, addressing),
    isGroup: first.id !== id,
  };
}

/** Returns the options that the user has set for an entry's app. */
export function readEntryOptions({ labels }: Pick<AppJson, 'labels'>): EntryOptions {
  // A label that isn't JSON wasn't written by devcluster, so ignore it.
  return valueOr(() => JSON.parse(labels?.[catalogLabels.options] ?? '{}') as EntryOptions, {});
}

/** Finds the port of an entry's app that the entry's URL names. */
export function findUrlPortOf(
  app: AppInfo,
  { domain, isInDocker = false }: Pick<TaskAddressing, 'domain' | 'isInDocker'>,
): UrlPort | undefined {
  const url = app.labels[catalogLabels.url];
  return url === undefined ? undefined : findUrlPort(url, app, hostOf(app.id, domain), isInDocker);
}

/** Lists the apps to which the entries' URLs lead, sorted by id. */
export function listAppsWithUrlPort(apps: readonly AppInfo[], domain: string): AppInfo[] {
  return apps
    .filter((app) => isIdInGroup(app.id, catalogGroup) && findUrlPortOf(app, { domain }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Resolves an entry's URL for the first app that it names and that has a running task. */
function urlsOf(apps: readonly AppInfo[], addressing: TaskAddressing): InstalledEntry['urls'] {
  const { domain, taskHost, localPorts } = addressing;
  for (const app of apps) {
    const task = app.tasks?.find(({ state }) => state === 'TASK_RUNNING');
    const urlPort = findUrlPortOf(app, addressing);
    if (!task || !urlPort) continue;
    const toUrl = (host: string, port: number) =>
      app.labels[catalogLabels.url]!.replace(urlPort.address, `${host}:${port}`);
    const hostPort = urlPort.findHostPort(task);
    const inCluster = toUrl(hostOf(app.id, domain), (usesHostNetwork(app) && hostPort) || urlPort.port);
    if (hostPort === undefined) return { inCluster };
    const localPort = localPorts?.[app.id];
    return { here: localPort ? toUrl('127.0.0.1', localPort) : toUrl(taskHost(task.host), hostPort), inCluster };
  }
  return undefined;
}
