import { isResident } from '#protocols/marathon/definition/normalize';
import { buildAppPath } from '#protocols/marathon/id-routes';
import type { PodJson } from '#protocols/marathon/pods';
import type { AppInfo, AppJson } from '#protocols/marathon/types';
import { DevclusterError } from '#support/errors';
import { readLogins, refillLogins } from '../../features/catalog/logins.ts';
import type { RawDefinition } from '../../features/definitions/shape.ts';
import {
  type AppVersion,
  appHistory,
  type FoundVersion,
  findPreviousVersion,
  type VersionReader,
} from '../../features/versions/history.ts';
import { inferTaskVersion } from '../model/task-versions.ts';
import type { TaskRow } from '../model/tasks.ts';
import { readActivityLog } from './activity-log.ts';
import { buildVersionsPath, readVersions } from './marathon.ts';
import { getJson, RequestError } from './requests.ts';
import { apps, pods } from './store.ts';

export function readVersion(
  id: string,
  isPod: boolean,
  version: string,
  signal?: AbortSignal,
): Promise<AppJson | PodJson> {
  return getJson(`marathon${buildVersionsPath(id, isPod)}/${encodeURIComponent(version)}`, signal);
}

/** Reads the definition that a task was started with. It is undefined if Marathon no longer has that version. */
export async function readTaskDefinition(
  id: string,
  row: TaskRow,
  signal: AbortSignal,
): Promise<AppJson | PodJson | undefined> {
  const [app, pod] = [apps.peek().get(id), pods.peek().get(id)?.spec];
  if (app && row.old === false) return app;
  const version = row.version ?? (app && inferTaskVersion(row, await readVersions(id, false, signal), isResident(app)));
  if (version === undefined) return undefined;
  if (version === (app ?? pod)?.version) return app ?? pod;
  return readVersion(id, !app, version, signal).catch((error: unknown) => {
    if (error instanceof RequestError && error.status === 404) return undefined;
    throw error;
  });
}

/** How many instances a stopped app or pod had before. */
export async function findEarlierInstanceCount(id: string, isPod: boolean): Promise<number> {
  for (const version of await readVersions(id, isPod)) {
    const definition = await readVersion(id, isPod, version);
    const instances = 'scaling' in definition ? definition.scaling.instances : definition.instances;
    if (instances > 0) return instances;
  }
  return 1;
}

/** Lets the page run the code of `history` and `rollback`. */
export function createVersionReader(signal?: AbortSignal): VersionReader {
  return {
    app: async (id) => (await getJson<{ app: AppInfo }>(`marathon${buildAppPath(id)}`, signal)).app,
    apps: async () => [...apps.peek().values()],
    pods: async () => [...pods.peek().values()],
    versions: (id) => readVersions(id, false, signal),
    podVersions: (id) => readVersions(id, true, signal),
    version: (id, version) => readVersion(id, false, version, signal) as Promise<AppJson>,
    podVersion: (id, version) => readVersion(id, true, version, signal) as Promise<PodJson>,
    activity: (query) => readActivityLog(query, signal),
  };
}

/** The newest versions of an app or pod, as `history` lists them. */
export function readHistory(id: string, limit: number, signal: AbortSignal): Promise<AppVersion[]> {
  return appHistory(createVersionReader(signal), id, limit);
}

/** Gives a stored version the passwords that the catalog's entries have now. */
export function withPresentLogins<V extends AppJson | PodJson>(version: V): V {
  return refillLogins(version as RawDefinition, readLogins([...apps.peek().values()])) as V;
}

/** Finds the version that `rollback` would restore, or returns the reason why there is none. */
export async function findRollbackVersion(
  id: string,
  signal?: AbortSignal,
): Promise<FoundVersion | { problem: string }> {
  const reader = createVersionReader(signal);
  const version = async (app: string, name: string) => withPresentLogins(await reader.version(app, name));
  return findPreviousVersion({ ...reader, version }, pods.peek().get(id) ?? (await reader.app(id))).catch(
    (error: unknown) => {
      if (error instanceof DevclusterError) return { problem: error.message };
      throw error;
    },
  );
}
