// If `auto` has chosen Docker for a new cluster, and Docker can't run or isolate it, `up` starts over with local processes.
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { formatRuntimeOption } from '#support/wording';
import type { ClusterConfig } from '../../config/types.ts';
import type { ClusterContext } from '../context.ts';
import { chooseRuntimeAndEngine } from './choose-runtime.ts';
import type { UpRun } from './run.ts';

/** A cluster may not fall back if it has existed before, or if its settings or its project need Docker. */
export function canFallBack({ record, previous, existing, needs, options: { loaded } }: UpRun): boolean {
  const isChosen = record.runtime === 'docker' && record.config.runtime === 'auto';
  const isNew = !previous && existing === 'nothing';
  return isChosen && isNew && needs.docker === undefined && canRunWithoutDocker(loaded.config);
}

/** Some daemons only refuse the nodes' containers, which is too late to fall back. The hint then names the way out. */
export function withFallbackHint(error: unknown, run: UpRun): unknown {
  const isRefusal = error instanceof DevclusterError && error.code === 'DOCKER_REFUSED';
  if (!isRefusal || !canFallBack(run)) return error;
  const hint = `Use ${formatRuntimeOption('process')} for a cluster that needs no Docker. ${error.hint ?? ''}`.trim();
  return Object.assign(error, { hint });
}

/** Whether `up` accepts these settings for a new cluster on a machine without Docker. */
export function canRunWithoutDocker(config: ClusterConfig): boolean {
  // Choosing without Docker throws if a setting needs Docker. The placeholder error is never shown.
  const error = new DevclusterError('missing', 'NO_DOCKER', '');
  return (
    valueOr(() => chooseRuntimeAndEngine(config, { available: false, reason: '', error }), undefined) !== undefined
  );
}

/**
 * Removes the new cluster if Docker had no addresses or no working image for it, or couldn't isolate it.
 * @returns a context in which Docker counts as unavailable, or undefined if `up` must fail with the error
 */
export async function prepareFallback(run: UpRun, error: unknown): Promise<ClusterContext | undefined> {
  const { context, record } = run;
  if (!(error instanceof DevclusterError) || !canFallBack(run)) return undefined;
  const isAllocated = (await context.records.read(record.name).catch(fallBackTo(undefined)))?.allocation !== undefined;
  const isDockerAtFault = error.kind === 'missing' || error.code === 'DOCKER_REFUSED';
  if (isAllocated ? error.code !== 'CANNOT_ISOLATE' : !isDockerAtFault) return undefined;
  await (await context.runtime('docker'))
    .remove(record.name, { keepData: false })
    .catch(() =>
      context.progress.warn(adaptCommands('something may be left in Docker, which `devcluster prune` removes')),
    );
  await context.records.remove(record.name);
  const advice =
    error.code === 'IMAGE_UNUSABLE'
      ? adaptCommands('see `devcluster doctor`')
      : 'use --runtime docker to see how to solve it';
  return { ...context, detectDocker: async () => ({ available: false, reason: `${error.message}; ${advice}`, error }) };
}
