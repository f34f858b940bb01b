// Remembers, in the cluster's folder, which projects have listed which apps. A label would do that too, but would restart
// the apps. The file only serves a warning and spares restarts, so a failure to read or write it stops no command.

import { join } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { valueOr } from '#support/errors';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { withLock } from '#support/files/lock';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import { isObject } from '#support/values/is-object';
import { sameJson } from '#support/values/same-json';
import type { OpenCluster } from '../../cluster/context.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';

/** For each app or pod, the real path of the file that defines it. A catalog entry has `catalogSource` instead. */
export type AppSources = Readonly<Record<string, string>>;

/** The apps that each project has deployed, by the project's path. */
export type ListedApps = Readonly<Record<string, AppSources>>;

export const catalogSource = 'catalog';

type Context = Pick<OperationContext, 'env' | 'signal'>;

const lockTimeoutMs = 5000;

const locateFile = ({ env }: Pick<Context, 'env'>, cluster: string) =>
  join(statePaths(env).cluster(cluster).folder, 'listed-apps.json');

/** A missing or damaged file counts as empty. */
export async function readListedApps(context: Pick<Context, 'env'>, cluster: string): Promise<ListedApps> {
  const text = await readTextIfExists(locateFile(context, cluster)).catch(fallBackTo(undefined));
  const parsed: unknown = valueOr(() => JSON.parse(text ?? '{}'), {});
  const isIntact = (apps: unknown) => isObject(apps) && Object.values(apps).every((each) => typeof each === 'string');
  return isObject(parsed) && Object.values(parsed).every(isIntact) ? (parsed as ListedApps) : {};
}

/**
 * Applies `update` to the file. It takes no lock and writes nothing if that changes nothing.
 * @param stored what the caller has read
 */
export async function updateListedApps(
  context: Context,
  cluster: string,
  stored: ListedApps,
  update: (listed: ListedApps) => ListedApps,
): Promise<void> {
  if (sameJson(update(stored), stored)) return;
  const rewrite = async () =>
    writeFileAtomic(locateFile(context, cluster), JSON.stringify(update(await readListedApps(context, cluster))));
  const options = { timeoutMs: lockTimeoutMs, signal: context.signal };
  await withLock(statePaths(context.env).locksDir, `listed apps of ${cluster}`, rewrite, options).catch(
    publishIgnoredError,
  );
}

/** Leaves these apps, pods and groups out of every project's list. */
export function omitListedApps(listed: ListedApps, roots: readonly string[]): ListedApps {
  const omit = (apps: AppSources) =>
    Object.fromEntries(Object.entries(apps).filter(([id]) => !roots.some((root) => isIdInGroup(id, root))));
  return Object.fromEntries(Object.entries(listed).map(([project, apps]) => [project, omit(apps)]));
}

/** Records that an app, a group or an entry was added or removed by hand, so that it no longer belongs to a project. */
export async function forgetListedApp(
  context: Context,
  { name, cluster }: { name: string; cluster?: OpenCluster | undefined },
  id: string,
): Promise<void> {
  if (!cluster) return;
  await updateListedApps(context, name, await readListedApps(context, name), (listed) => omitListedApps(listed, [id]));
}
