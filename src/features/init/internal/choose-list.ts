// Decides which `network.allowed` the cluster of `init --from` will have, before any entry is proposed.
import { fallBackTo } from '#support/ignored-errors';
import { createRecordStore } from '../../../cluster/state/record.ts';
import { chooseRuntimeAndEngine, type RuntimeNeeds } from '../../../cluster/up/choose-runtime.ts';
import { canRunWithoutDocker } from '../../../cluster/up/docker-fallback.ts';
import { readAllowedHosts, withAllowedHosts, withDefaultIsolation } from '../../../config/isolation.ts';
import type { ClusterConfig } from '../../../config/types.ts';
import { detectDocker } from '../../../runtime/docker/engine/detect.ts';
import type { OperationContext } from '../../context.ts';

/** @param isolate is the user's choice, if there is one @returns the configuration as its cluster will get it */
export async function withExpectedList(
  context: OperationContext,
  config: ClusterConfig,
  needs: RuntimeNeeds,
  isolate: boolean | undefined,
): Promise<ClusterConfig> {
  if (isolate !== undefined) return withAllowedHosts(config, isolate ? (readAllowedHosts(config) ?? []) : 'all');
  return (await willRunInDocker(context, config, needs)) ? withDefaultIsolation(config) : config;
}

/** A project that can't run without Docker gets its list even while Docker is stopped. */
async function willRunInDocker(
  { env, signal }: OperationContext,
  config: ClusterConfig,
  needs: RuntimeNeeds,
): Promise<boolean> {
  const runtime = config.runtime === 'auto' ? env.DEVCLUSTER_RUNTIME || 'auto' : config.runtime;
  if (runtime !== 'auto') return runtime === 'docker';
  const record = await createRecordStore(env)
    .read(env.DEVCLUSTER_NAME || config.name)
    .catch(fallBackTo(undefined));
  if (record) return record.runtime === 'docker';
  if (needs.docker !== undefined || !canRunWithoutDocker(config)) return true;
  return chooseRuntimeAndEngine({ ...config, needs }, await detectDocker(env, { signal })).runtime === 'docker';
}
