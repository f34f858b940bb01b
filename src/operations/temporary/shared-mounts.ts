// Warns if a temporary cluster's apps can write to files that another cluster uses, such as a developer's database.
import { posix } from 'node:path';
import { allApps, type Definitions } from '../../apps/definitions/definition.ts';
import { readSnapshot } from '../../apps/deployments/snapshot.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { createRecordStore, isPlanned, type RecordStore } from '../../cluster/state/record.ts';
import { untilAborted } from '../../support/async/promises.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { isObject } from '../../support/values/is-object.ts';
import { valueAt } from '../../support/values/value-at.ts';
import type { OperationContext } from '../context.ts';

interface HostMount {
  app: string;
  path: string;
  isWritable: boolean;
}

/** A cluster that doesn't respond within this time counts as stopped. */
const timeoutMs = 3_000;

export async function warnOfSharedMounts(
  { env, progress }: OperationContext,
  ownName: string,
  definitions: readonly Definitions[],
): Promise<void> {
  const writableMounts = definitions
    .flatMap(allApps)
    .flatMap(({ id, definition }) => listHostMounts(id, definition))
    .filter(({ isWritable }) => isWritable);
  if (writableMounts.length === 0) return;
  const records = createRecordStore(env);
  const compareWith = async (name: string) => {
    const mounts = await untilAborted(fetchHostMounts(records, name), AbortSignal.timeout(timeoutMs)).catch(
      fallBackTo([]),
    );
    for (const { app, path } of writableMounts) {
      const other = mounts.find((each) => isInside(each.path, path) || isInside(path, each.path));
      if (other)
        progress.warn(
          `${app} can write to ${path}, and ${other.app} of the running cluster '${name}' mounts ${other.path}. Tests may change its files. Mount the path read-only, or use a persistent volume.`,
        );
    }
  };
  await Promise.all((await records.names()).filter((name) => name !== ownName).map(compareWith));
}

async function fetchHostMounts(records: RecordStore, name: string): Promise<HostMount[]> {
  const record = await records.read(name);
  if (!isPlanned(record) || record.phase !== 'up') return [];
  const deployed = await readSnapshot(createClusterClients(record.plan, timeoutMs).marathon);
  return [...deployed].flatMap(([id, definition]) => listHostMounts(id, definition));
}

/** Lists the absolute host paths of an app or pod, whose definition may not have been validated. */
function listHostMounts(app: string, definition: object): HostMount[] {
  const listAt = (value: unknown, ...path: string[]) => [valueAt(value, path)].flat().filter(isObject);
  const podMounts = listAt(definition, 'containers').flatMap((container) => listAt(container, 'volumeMounts'));
  return [
    ...listAt(definition, 'container', 'volumes').map(({ hostPath, mode }) => ({
      path: hostPath,
      isWritable: mode !== 'RO',
    })),
    ...listAt(definition, 'volumes').map(({ host, name }) => ({
      path: host,
      isWritable: podMounts.some((mount) => mount.name === name && !mount.readOnly),
    })),
  ].flatMap(({ path, isWritable }) =>
    typeof path === 'string' && path.startsWith('/') ? { app, path: posix.resolve(path), isWritable } : [],
  );
}

function isInside(path: string, folder: string): boolean {
  return `${path}/`.startsWith(posix.join(folder, '/'));
}
