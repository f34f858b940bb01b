// Where the secrets go that the user gives. `up` starts nothing while an app lacks one, so they needn't wait for a cluster.
import { dirname } from 'node:path';
import { DevclusterError } from '#support/errors';
import { warnOfDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import type { SecretStore } from '../../cluster/data/secret-store.ts';
import { assertOwnStateFolder } from '../../cluster/state/record.ts';
import type { ScopedConfig } from '../../config/load.ts';
import { openHandover } from '../../features/down/handover.ts';
import { identifyProject } from '../../features/project/owner.ts';
import { openSecretStore } from '../../features/secrets/cluster-secrets.ts';
import type { SecretSources } from '../../features/secrets/configured.ts';
import { statePaths } from '../../runtime/paths.ts';
import { readConfiguration } from '../cluster/configuration.ts';
import { type CliCluster, openCluster, readRecordIfIntact } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';
import { readSecretSources } from './destination.ts';

export interface GivenSecrets extends SecretSources {
  store: SecretStore;
  /** It is undefined if the secrets wait for the next `up`. */
  cluster?: CliCluster;
}

/** @throws DevclusterError notFound if there is neither a cluster nor a configuration file, usage if that file is invalid */
export async function openGivenSecrets(context: CommandContext): Promise<GivenSecrets> {
  let cluster: CliCluster;
  try {
    // The `up` that replaces incompatible nodes may need a secret first.
    cluster = await openCluster(context, { allowsIncompatibleNodes: true });
  } catch (error) {
    if (!(error instanceof DevclusterError) || error.code !== 'NO_SUCH_CLUSTER') throw error;
    const loaded = await readConfiguration(context);
    if (loaded.file === undefined) throw error;
    const store = await openStoreOfNextUp(context, loaded);
    return { store, sources: loaded.config.secrets, folder: dirname(loaded.file) };
  }
  await warnOfDaemonMismatch(cluster.context, cluster.record);
  return {
    ...(await readSecretSources(context, cluster)),
    store: openSecretStore(context, cluster.plan.name),
    cluster,
  };
}

async function openStoreOfNextUp(context: CommandContext, { scope }: ScopedConfig): Promise<SecretStore> {
  const record = await readRecordIfIntact(context, scope.cluster);
  if (record?.phase === 'kept') return openSecretStore(context, scope.cluster);
  const handover = openHandover(context.env, scope.cluster);
  return {
    ...handover.secrets,
    async set(name, value, origin) {
      await assertOwnStateFolder(statePaths(context.env));
      // The owner is recorded, so that another project of the same name doesn't get the value.
      const earlier = handover.read();
      await handover.write({ ...earlier, ...(earlier.projectFolder === undefined && identifyProject(scope)) });
      await handover.secrets.set(name, value, origin);
    },
  };
}
