// Tells whether Docker can isolate the project's cluster.
import { DevclusterError } from '#support/errors';
import type { ClusterConfig } from '../../config/types.ts';
import type { DockerEngine } from '../../runtime/docker/engine/engine.ts';
import { assertCanIsolate } from '../../runtime/docker/network/isolation-check.ts';
import type { DoctorFinding } from './check.ts';

interface IsolationInput {
  config: Pick<ClusterConfig, 'network' | 'runtime'>;
  findDockerNeed?: (() => Promise<string | undefined>) | undefined;
}

/** @param image the image of the nodes, if Docker has it */
export async function checkIsolation(
  engine: DockerEngine,
  image: string | undefined,
  { config, findDockerNeed }: IsolationInput,
): Promise<DoctorFinding | undefined> {
  if (config.runtime === 'process' || config.network.allowed === 'all') return undefined;
  try {
    await assertCanIsolate(engine, config.network, image);
  } catch (error) {
    if (!isIsolationError(error)) throw error;
    const { message: title, hint = '' } = error;
    if ((await findDockerNeed?.()) !== undefined) return { state: 'failure', title, hint };
    return { state: 'warning', title, hint: `A new cluster runs as local processes, which aren't isolated. ${hint}` };
  }
  if (image) return { state: 'ok', title: 'Docker can isolate a cluster' };
  return { state: 'note', title: 'The next `up` finds out whether Docker can isolate a cluster' };
}

export function isIsolationError(error: unknown): error is DevclusterError {
  return error instanceof DevclusterError && error.code === 'CANNOT_ISOLATE';
}
