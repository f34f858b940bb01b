// Reads what the check of the catalog's passwords needs to know about a cluster or a target.

import { usesHostNetwork } from '#protocols/marathon/definition/normalize';
import type { AppInfo } from '#protocols/marathon/types';
import { fallBackTo } from '#support/ignored-errors';
import { type EntryPorts, readEntryPorts } from '../../runtime/entry-forwarder.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import type { EntryLogins } from '../definitions/catalog-values.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import { usedSecrets } from '../definitions/secret-references.ts';
import { openSecretStore } from '../secrets/cluster-secrets.ts';
import type { Destination } from '../targets/destination.ts';
import type { LoginEnvironment } from './wrong-passwords.ts';

/**
 * Call this once the store of secrets is up to date. A target's secrets can't be read.
 * @returns undefined if no entry has a password
 */
export async function readLoginEnvironment(
  context: OperationContext,
  { cluster, marathon }: Destination,
  definitions: readonly Definitions[],
  logins: EntryLogins,
): Promise<LoginEnvironment | undefined> {
  if (!logins.values().some(({ password }) => password)) return undefined;
  // A container has a 127.0.0.1 of its own.
  const localPorts =
    cluster?.plan.runtime === 'process' ? readEntryPorts(statePaths(context.env), cluster.record.name) : {};
  return {
    logins,
    network: cluster?.record.config.network,
    listeners: mapListeners(await marathon.appsWithTasks(), logins, localPorts),
    nodeAddresses: cluster?.plan.nodes.map(({ allocation }) => allocation.address) ?? [],
    secrets: cluster ? await readUsedSecrets(context, cluster.record.name, definitions) : new Map(),
  };
}

/** A task listens on the ports that Mesos has assigned. In its node's network, it also listens on that of its URL. */
function mapListeners(apps: readonly AppInfo[], logins: EntryLogins, localPorts: EntryPorts): Map<string, string> {
  const listeners = new Map<string, string>();
  for (const [name, { url = '' }] of logins) {
    const app = apps.find(({ id }) => id === `${catalogGroup}/${name}`);
    if (app && localPorts[app.id]) listeners.set(`127.0.0.1:${localPorts[app.id]}`, name);
    const ownPort = (app && usesHostNetwork(app) && URL.parse(url)?.port) || [];
    for (const { host, ports } of app?.tasks ?? [])
      for (const port of [ports, ownPort].flat()) listeners.set(`${host}:${port}`, name);
  }
  return listeners;
}

/** Apps commonly ignore the line break at the end of a secret. Another check reports the secrets that are missing. */
async function readUsedSecrets(
  context: OperationContext,
  cluster: string,
  definitions: readonly Definitions[],
): Promise<Map<string, string>> {
  const store = openSecretStore(context, cluster);
  const values = new Map<string, string>();
  for (const { source } of definitions.flatMap(allApps).flatMap(({ definition }) => usedSecrets(definition))) {
    const value = await store.read(source).catch(fallBackTo(undefined));
    if (value) values.set(source, value.toString().replace(/\r?\n$/, ''));
  }
  return values;
}
