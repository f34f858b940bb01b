// Upstream masters have their own replicated log, but these need ZooKeeper for elections anyway. They tell frameworks
// of an agent's loss before storing it, so they declare no agent lost while ZooKeeper is unreachable.
import { childPath } from '#protocols/zookeeper/children';
import type { ZooKeeperClient } from '#protocols/zookeeper/client';
import type { Acl } from '#protocols/zookeeper/records';
import { createStateReader, createWriterClient, parseDocument, takeOverState } from '#protocols/zookeeper/state/access';
import { createStateWriter } from '#protocols/zookeeper/state/writer';
import type { Logger } from '#support/logging/logger';
import { describeBuild, thisBuild } from '#support/package/build-info';
import { isObject } from '#support/values/is-object';
import { type AgentRecords, isAgentRecord, type Registry } from './records.ts';

/**
 * What masters keep in ZooKeeper, below `<zk path>/registry`:
 *
 *   writer          who wrote last, with its version and commit, and which batch it was
 *   agents/<id>     an `AgentRecord`
 *   policies        quotas, weights and maintenance windows; absent until one is set
 *   since           the build that imported the registry files of earlier releases; absent until then
 */
const folder = 'agents';
const policiesPath = 'policies';
const migrationMarkerPath = 'since';

/** ZooKeeper's own limit is 1 MiB. */
const maxNodeSize = 1_000_000;
const compressFrom = 64 << 10;

export interface SharedRegistryOptions {
  client: ZooKeeperClient;
  /** The masters' group, e.g. `/mesos`. */
  path: string;
  acl: readonly Acl[];
  masterId: string;
  /** Reads the registry files of earlier releases. It is only called until they have been imported. */
  readLegacyRecords: () => Promise<AgentRecords>;
  log: Logger;
  /** Called when another master has taken over, or the session has expired. */
  onLost: (reason: string) => void;
}

/**
 * Fences off earlier leaders from writing, and reads the registry that all masters share.
 * @throws ZooKeeperError
 */
export async function openSharedRegistry(options: SharedRegistryOptions): Promise<Registry> {
  const { client, acl, log, onLost } = options;
  const base = childPath(options.path, 'registry');
  const writerId = `${options.masterId} ${describeBuild(thisBuild())}`;
  const { version, isNew } = await takeOverState(client, { base, folders: [folder], writerId, acl });
  const reader = createStateReader(client, base);
  const [ids, migrationMarker, policiesData] = isNew
    ? [[]]
    : await Promise.all([reader.children(folder), reader.data(migrationMarkerPath), reader.data(policiesPath)]);
  const reportDamage = (_: string, reason: string) => log.error('ignoring the stored policies', { reason });
  const policies = policiesData && parseDocument(policiesData, policiesPath, isObject, reportDamage);
  const records = new Map(
    await Promise.all(
      ids.map(async (id) => {
        const data = await reader.data(`${folder}/${id}`);
        const record =
          data &&
          parseDocument(data, id, isAgentRecord, (agent, reason) =>
            log.error('ignoring an invalid agent in the registry', { agent, reason }),
          );
        return [id, record ?? {}] as const;
      }),
    ),
  );
  const writer = createStateWriter({
    client: createWriterClient(client, acl),
    base,
    writerId,
    existing: new Set([
      folder,
      ...ids.map((id) => `${folder}/${id}`),
      ...(migrationMarker ? [migrationMarkerPath] : []),
      ...(policiesData ? [policiesPath] : []),
    ]),
    writerVersion: version,
    maxNodeSize,
    compressFrom,
    log,
    onLost,
  });
  const save: Registry['save'] = (id, record) =>
    record ? writer.put(`${folder}/${id}`, record) : writer.remove(`${folder}/${id}`);
  if (!migrationMarker) {
    for (const [id, record] of await options.readLegacyRecords()) {
      records.set(id, record);
      save(id, record);
    }
    writer.put(migrationMarkerPath, thisBuild());
  }
  const savePolicies: Registry['savePolicies'] = (changed) => writer.put(policiesPath, changed);
  return { records, save, policies, savePolicies, stored: () => writer.flushed(), close: async () => writer.close() };
}
