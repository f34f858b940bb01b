// Keeps the passwords of the proxies in the embedded agent's `env` out of the cluster's record and plan.
import { join } from 'node:path';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { valueOr } from '#support/errors';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { removedMarker } from '#support/secrets/uri-credentials';
import { chooseComponentEngine } from '../../components/image-sets.ts';
import { hideAgentPasswords } from '../../config/recorded.ts';
import type { ClusterConfig, Engine, ImageSetName } from '../../config/types.ts';
import { fileError } from '../../runtime/allocation/file-error.ts';
import type { OpenCluster } from '../context.ts';
import type { UpRun } from './run.ts';

/** An upstream agent reads its variables itself, so it keeps them as they are. */
export function omitProxyPasswords(config: ClusterConfig, engine: Engine, imageSet?: ImageSetName): ClusterConfig {
  const isEmbedded = chooseComponentEngine(config, engine, 'mesos-agent', imageSet) === 'embedded';
  return isEmbedded ? hideAgentPasswords(config) : config;
}

/** Stores the whole values of the variables that `omitProxyPasswords` has changed, and gives them to running nodes. */
export async function storeProxyPasswords(
  { context, options, previous }: UpRun,
  { record, runtime }: OpenCluster,
): Promise<void> {
  const file = join(context.records.paths.cluster(record.name).folder, nodeFiles.proxyPasswords);
  const storedText = (await readTextIfExists(file)) ?? '{}';
  const stored: Record<string, string> = valueOr(() => JSON.parse(storedText), {});
  const configured = options.loaded.config.components['mesos-agent'].env;
  const variables = Object.entries(record.config.components['mesos-agent'].env)
    .filter(([, recordedValue]) => lacksPassword(recordedValue))
    // Outside of the project's folder, the configuration comes from the record, so only the stored value is whole.
    .map(([name]) => [name, lacksPassword(configured[name]) ? stored[name] : configured[name]]);
  const text = JSON.stringify(Object.fromEntries(variables));
  if (text === storedText) return;
  await writeFileAtomic(file, text).catch((error: unknown) => {
    throw fileError(error, file);
  });
  if (previous?.plan) await runtime.docker?.copyFilesToNodes(record.plan);
}

function lacksPassword(proxyUrl: string | undefined): boolean {
  return proxyUrl?.includes(`${removedMarker}@`) === true;
}
