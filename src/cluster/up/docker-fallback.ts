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
export function canFallBack(run: UpRun): boolean {
  return run.record.config.runtime === 'auto' && couldRunAsProcesses(run);
}

function couldRunAsProcesses({ record, previous, existing, needs, options: { loaded } }: UpRun): boolean {
  const isNew = record.runtime === 'docker' && !previous && existing === 'nothing';
  return isNew && needs.docker === undefined && canRunWithoutDocker({ ...loaded.config, runtime: 'auto' });
}

/** Names local processes as a way out if Docker has refused a cluster that didn't fall back to them. */
export function withFallbackHint(error: unknown, run: UpRun): unknown {
  const isRefusal = error instanceof DevclusterError && ['DOCKER_REFUSED', 'CANNOT_ISOLATE'].includes(error.code);
  if (!isRefusal || !couldRunAsProcesses(run)) return error;
  const hint = `${error.hint ?? ''} Use ${formatRuntimeOption('process')} for a cluster that needs no Docker.`.trim();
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

/** Docker has responded before, so `NO_DOCKER` may only mean that it is overloaded. */
export function isDockerUnable({ kind, code }: DevclusterError): boolean {
  return (kind === 'missing' && code !== 'NO_DOCKER') || code === 'DOCKER_REFUSED';
}

/**
 * Removes the new cluster if Docker had no addresses or no working image for it, or couldn't isolate it.
 * @returns a context in which Docker counts as unavailable, or undefined if `up` must fail with the error
 */
export async function prepareFallback(run: UpRun, error: unknown): Promise<ClusterContext | undefined> {
  const { context, record } = run;
  if (!(error instanceof DevclusterError) || !canFallBack(run)) return undefined;
  const isAllocated = (await context.records.read(record.name).catch(fallBackTo(undefined)))?.allocation !== undefined;
  if (isAllocated ? error.code !== 'CANNOT_ISOLATE' : !isDockerUnable(error)) return undefined;
  await (await context.runtime('docker'))
    .remove(record.name, { keepData: false })
    .catch(() =>
      context.progress.warn(adaptCommands('something may be left in Docker, which `devcluster prune` finds')),
    );
  await context.records.remove(record.name);
  const advice =
    error.code === 'IMAGE_UNUSABLE'
      ? adaptCommands('see `devcluster doctor`')
      : 'use --runtime docker to see how to solve it';
  return { ...context, detectDocker: async () => ({ available: false, reason: `${error.message}; ${advice}`, error }) };
}
