/** Checks and renders the entries that a configuration lists, before they are added. */

import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { nameSettings } from '#support/wording';
import { isInRepository } from '../../config/entry-names.ts';
import type { CatalogItem, ClusterConfig } from '../../config/types.ts';
import type { OperationContext } from '../context.ts';
import type { EntryLogins } from '../definitions/catalog-values.ts';
import { allApps } from '../definitions/definition.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { describeTargetDestination, type EntryDestination } from './destination.ts';
import type { CatalogEntry } from './entry.ts';
import { deriveEntryName, withEntry } from './find.ts';
import { entryId } from './installed.ts';
import { readOptions } from './internal/options.ts';
import { readLogins, unknownLogin } from './logins.ts';
import { describeDockerNeed, prepareEntry } from './prepare.ts';

/** Converts an item of the setting `catalog` to the arguments of `catalog add`. */
export function readCatalogItem(item: string | CatalogItem): { entry: string; settings: string[] } {
  const { entry, options = {} } = typeof item === 'string' ? { entry: item } : item;
  return { entry, settings: Object.entries(options).map(([name, value]) => `${name}=${value}`) };
}

/**
 * Lists the ids of the apps and groups of the setting `catalog`.
 * @param cwd the base of the entries' relative paths
 */
export function listEntryIds(items: ClusterConfig['catalog'], cwd: string): string[] {
  return items.map((item) => `${catalogGroup}/${deriveEntryName(readCatalogItem(item).entry, cwd)}`);
}

/**
 * Checks, before a cluster is created for them, that entries exist and have their options, and that no two have the
 * same name. Entries in git repositories are skipped, so that they are fetched only once.
 */
export async function checkEntries(context: OperationContext, items: ClusterConfig['catalog']): Promise<void> {
  const entriesByName = new Map<string, string>();
  for (const { entry, settings } of items.map(readCatalogItem).filter((each) => !isInRepository(each.entry))) {
    const name = await withEntry(entry, context, async (catalogEntry) => {
      readOptions(catalogEntry, settings, (option) => `options: { ${option}: … }`);
      return catalogEntry.name;
    });
    const sameNamedEntry = entriesByName.get(name);
    if (sameNamedEntry !== undefined)
      throw new DevclusterError(
        'usage',
        'NAME_TAKEN',
        `${sameNamedEntry} and ${entry} would both be ${entryId(name)}`,
        {
          hint: `Rename the folder of one of them; \`catalog\` in ${nameSettings()} lists both.`,
        },
      );
    entriesByName.set(name, entry);
  }
}

/**
 * Renders entries as a cluster in Docker would get them, before it exists. Entries in git repositories are skipped, as in
 * `checkEntries`, and errors are left to the entry's deployment.
 */
export async function previewEntries(
  context: OperationContext,
  items: ClusterConfig['catalog'],
): Promise<RenderedDefinitions[]> {
  const destination = describeTargetDestination({ name: 'preview', url: 'http://marathon.mesos' }, context.env, []);
  const previews = items
    .map(readCatalogItem)
    .filter(({ entry }) => !isInRepository(entry))
    .map(({ entry, settings }) =>
      withEntry(entry, context, (found) =>
        prepareEntry(found, destination, { settings, generate: () => 'PASSWORD' }),
      ).catch(fallBackTo(undefined)),
    );
  return (await Promise.all(previews)).flatMap((preview) => preview?.definitions ?? []);
}

/**
 * Returns the logins that the entries will have once `items` are added. A new entry gets a stand-in for its random
 * password, and may get another port. An entry in a git repository isn't fetched, and errors are left to its deployment.
 */
export async function predictLogins(
  context: OperationContext,
  destination: EntryDestination,
  items: ClusterConfig['catalog'],
): Promise<EntryLogins> {
  const logins = readLogins(destination.apps);
  // Without addresses, no port is probed.
  const withoutProbes = { ...destination, addresses: [] };
  for (const { entry, settings } of items.map(readCatalogItem)) {
    const name = deriveEntryName(entry, context.cwd);
    const prepare = (found: CatalogEntry) => prepareEntry(found, withoutProbes, { settings, isConfigured: true });
    const prepared = isInRepository(entry)
      ? undefined
      : await withEntry(entry, context, prepare).catch(fallBackTo(undefined));
    const apps = prepared ? allApps(prepared.definitions).map(({ id, definition }) => ({ ...definition, id })) : [];
    logins.set(name, readLogins(apps).get(name) ?? logins.get(name) ?? unknownLogin);
  }
  return logins;
}

/** Describes the first entry that only Docker can run on this machine. Entries in git repositories aren't fetched. */
export async function findEntryNeedingDocker(
  context: OperationContext,
  items: ClusterConfig['catalog'],
): Promise<string | undefined> {
  for (const { entry } of items.map(readCatalogItem).filter((each) => !isInRepository(each.entry))) {
    const need = await withEntry(entry, context, (found) => describeDockerNeed(found, context.env)).catch(
      fallBackTo(undefined),
    );
    if (need) return need;
  }
  return undefined;
}
