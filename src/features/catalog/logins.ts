// Says how apps log in to the catalog's entries, and fills that into their definitions. This file is pure.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import {
  type CatalogReference,
  type EntryLogin,
  type EntryLogins,
  fillCatalogValues,
  formatCatalogPlaceholder,
  refillCatalogValues,
} from '../definitions/catalog-values.ts';
import { allApps, type Definitions, mapApps } from '../definitions/definition.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import type { RawDefinition } from '../definitions/shape.ts';
import { catalogLabels, entryNameOf } from './installed.ts';
import { parseUrlLogin, readEntryPassword } from './password.ts';

/** Stands in for the login of an entry that is yet to be read. */
export const unknownLogin: EntryLogin = { url: '', user: undefined, password: '' };

/** The users of the built-in entries whose URLs name none. */
const usersBesideUrls: Readonly<Record<string, string>> = { minio: 'minio' };

export function readLogins(apps: readonly Pick<RawDefinition, 'id' | 'labels'>[]): Map<string, EntryLogin> {
  const logins = new Map<string, EntryLogin>();
  for (const app of apps) {
    const [id, labels] = [String(app.id), (app.labels ?? {}) as Record<string, string>];
    const { [catalogLabels.entry]: entry, [catalogLabels.url]: url } = labels;
    if (entry === undefined || !isIdInGroup(id, catalogGroup)) continue;
    const { user = usersBesideUrls[entry], password } = parseUrlLogin(url) ?? {};
    // The console runs this in browsers, which may lack `getOrInsert`.
    if (!logins.has(entryNameOf(id)))
      logins.set(entryNameOf(id), { url, user, password: readEntryPassword({ labels }) ?? password });
  }
  return logins;
}

/**
 * @param target the target's name, unless the definitions are for the user's own cluster
 * @throws DevclusterError notFound / NOT_ADDED; usage / TEMPLATE_ERROR if an entry has no such value
 */
export function fillInLogins<D extends Definitions>(definitions: D, logins: EntryLogins, target?: string): D {
  return mapApps(definitions, (app, id) =>
    fillCatalogValues(app, (reference) => lookUpLogin(logins, reference, `${definitions.source}: ${id}`, target)),
  );
}

/** Gives a deployed app or pod, or a stored version of one, the entries' present values. */
export function refillLogins<A extends RawDefinition>(app: A, logins: EntryLogins): A {
  return refillCatalogValues(app, ({ name, member }) => logins.get(name)?.[member]);
}

/** A restore that a command has waited for, or finished, may have outdated its plan. @throws DevclusterError conflict */
export function assertLoginsAreCurrent(
  definitions: readonly Pick<Definitions, 'apps' | 'groups'>[],
  logins: EntryLogins,
): void {
  const outdated = definitions
    .flatMap(allApps)
    .find(({ definition }) => refillLogins(definition, logins) !== definition);
  if (!outdated) return;
  const message = `No app was deployed, since a catalog entry that ${outdated.id} uses has changed meanwhile`;
  throw new DevclusterError('conflict', 'MARATHON_CONFLICT', message, { hint: 'Try again.' });
}

/** @param location says in errors what uses the placeholder */
export function lookUpLogin(
  logins: EntryLogins,
  reference: CatalogReference,
  location: string,
  target?: string,
): string {
  const { name, member } = reference;
  const login = logins.get(name);
  const value = login?.[member];
  if (value !== undefined) return value;
  const use = `${location} uses ${formatCatalogPlaceholder(reference)}`;
  if (login)
    throw new DevclusterError('usage', 'TEMPLATE_ERROR', `${use}, but ${catalogGroup}/${name} has no ${member}`, {
      hint: adaptCommands('`devcluster catalog show` says how apps connect to an entry.'),
    });
  const place = target === undefined ? 'the cluster' : `the target '${target}'`;
  const others = logins.size > 0 ? ` It has ${[...logins.keys()].join(', ')}.` : '';
  const remedy =
    target === undefined
      ? adaptCommands`List the entry under \`catalog\` in devcluster.yml, and run \`devcluster up\`.`
      : "Write the target's own value into the file, and set the placeholder with `patches` in devcluster.yml, which apply only to your cluster.";
  throw new DevclusterError('notFound', 'NOT_ADDED', `${use}, but ${place} has no entry ${name}.${others}`, {
    hint: remedy,
  });
}
