import { DevclusterError } from '#support/errors';
import type { ClusterConfig } from '../../config/types.ts';
import type { ClusterContext } from '../context.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import { chooseRuntimeAndEngine } from './choose-runtime.ts';
import { isDockerUnable } from './docker-fallback.ts';

/** Finds out whether `auto` would give a new cluster Docker and keep it there. It changes no cluster. */
export async function canIsolateHere(context: ClusterContext, config: ClusterConfig): Promise<boolean> {
  if (chooseRuntimeAndEngine(config, await context.detectDocker(config)).runtime !== 'docker') return false;
  if (config.network.allowed === 'all') return true;
  try {
    await (await loadDockerFeatures(context)).assertCanIsolate(config.network);
    return true;
  } catch (error) {
    if (error instanceof DevclusterError && isDockerUnable(error)) return false;
    throw error;
  }
}
