// Gives a task's container the trust stores for the cluster's `https://` aliases.
import { join } from 'node:path';
import { retryWhileEngineDown } from '#protocols/docker/engine';
import { type ContainerRequest, formatDockerEnv } from '#protocols/docker/request';
import {
  buildProxyExemptions,
  buildTrustVariables,
  createTrustFolder,
  trustFolder,
  writeTrustStores,
} from '../tasks/alias-trust.ts';
import type { DockerTask } from './tools.ts';

/** A bundle of all public authorities has about 250 kB. */
const maxStoreBytes = 16 << 20;

/** Writes the stores of a container that exists, but hasn't started. */
export type FillTrustStores = (container: string) => Promise<void>;

/**
 * Adds the variables and a mount to the request. The stores are only written once the container exists, since they extend
 * those in its image or its volumes.
 * @returns undefined unless the cluster has such aliases
 */
export async function addAliasTrust(
  { docker, spec, tools }: DockerTask,
  request: ContainerRequest,
  signal: AbortSignal,
): Promise<FillTrustStores | undefined> {
  const aliases = await tools.readTrustedAliases();
  if (!aliases) return undefined;
  const retry = <T>(call: () => Promise<T>) => retryWhileEngineDown(call, signal, docker.flags.launchTimeoutMs);
  const image = await retry(() => docker.engine.findImage(request.Image));
  const own = Object.fromEntries(
    [...(image?.Config?.Env ?? []), ...request.Env].map((entry) => entry.split(/=(.*)/s, 2)),
  );
  const folder = join(spec.secretsFolder, 'trust');
  await createTrustFolder(folder);
  const added = { ...buildTrustVariables(own), ...buildProxyExemptions(own, aliases.hosts) };
  request.Env = [
    ...request.Env.filter((entry) => !Object.hasOwn(added, entry.split('=')[0]!)),
    ...formatDockerEnv(added),
  ];
  request.HostConfig.Mounts.push({ Type: 'bind', Source: folder, Target: trustFolder, ReadOnly: true });
  return (container) =>
    writeTrustStores(folder, {
      authority: aliases.authority,
      own,
      readFile: async (path) => (await retry(() => docker.engine.readFileHead(container, path, maxStoreBytes)))?.bytes,
    });
}
