import { adaptCommands } from '../support/command-lines.ts';
import { DevclusterError, valueOr } from '../support/errors.ts';
import { type Choice, chooseRuntimeAndEngine } from './choose.ts';
import type { ClusterRecord } from './record.ts';

/**
 * Whether a cluster may get local processes instead of Docker: not if it has had a place or data there, or if the user
 * asked for Docker, by name or by something that only runs there.
 * @param lives whether it existed before this command
 */
export function canFallBack(record: ClusterRecord, lives: boolean): boolean {
  const isNew = !lives && !record.site && !record.hasData;
  if (!isNew || record.runtime !== 'docker' || record.config.runtime !== 'auto') return false;
  return valueOr(() => withoutDocker(record, new DevclusterError('missing', 'NO_DOCKER', '')), undefined) !== undefined;
}

/**
 * The record of a cluster that can fall back, when the engine has no place or no working image for it.
 * @returns undefined if the engine is not to blame for the error
 */
export function insteadOfDocker(
  record: ClusterRecord,
  error: unknown,
): { record: ClusterRecord; explanation: string } | undefined {
  const unable = error instanceof DevclusterError && (error.kind === 'missing' || error.code === 'DOCKER_REFUSED');
  if (!unable) return undefined;
  const { runtime, engine, explanation = '' } = withoutDocker(record, error);
  return { record: { ...record, runtime, engine }, explanation };
}

/** @throws DevclusterError when the configuration needs Docker */
function withoutDocker({ config }: ClusterRecord, error: DevclusterError): Choice {
  const next =
    error.code === 'IMAGE_UNUSABLE'
      ? adaptCommands('see `devcluster doctor`')
      : 'use --runtime docker to see how to solve it';
  return chooseRuntimeAndEngine(config, { available: false, reason: `${error.message}; ${next}`, error });
}
