// A job's container that is killed takes the reaper and the records along, so the forwarder of the job's temporary
// cluster stops that cluster. It removes nothing: the next job does that.

import { dockerLabels } from '#protocols/devcluster/docker-labels';
import { abandonedExitCode, type ForwarderSpec } from '#protocols/devcluster/port-forwarder';
import { callEngine, createEngineConnection, type EngineConnection, EngineError } from '#protocols/docker/engine';
import { sleep } from '#support/async/retry';
import type { Logger } from '#support/logging/logger';

type TemporaryJob = NonNullable<NonNullable<ForwarderSpec['tunnel']>['temporaryJob']>;

const checkIntervalMs = 2_000;
/** A job on another machine counts as ended after this many checks in a row without its tunnel. */
const maxChecksWithoutTunnel = 15;

/** @returns the forwarder's exit code, once the job has ended and the cluster's other containers are stopped */
export async function stopClusterWhenAbandoned(
  cluster: string,
  job: TemporaryJob,
  { hasTunnel, log }: { hasTunnel(): boolean; log: Logger },
): Promise<number> {
  const engine = createEngineConnection(job.engineSocket);
  for (let checksWithoutTunnel = 0; ;) {
    await sleep(checkIntervalMs);
    checksWithoutTunnel = hasTunnel() ? 0 : checksWithoutTunnel + 1;
    if (checksWithoutTunnel === 0) continue;
    try {
      const hasEnded = job.container
        ? await hasContainerEnded(engine, job.container)
        : checksWithoutTunnel >= maxChecksWithoutTunnel;
      if (!hasEnded) continue;
      log.warn('the job of this temporary cluster has ended, so the cluster is stopped');
      await stopContainers(engine, cluster);
      return abandonedExitCode;
    } catch (error) {
      log.warn("the job of this temporary cluster can't be checked", { error });
    }
  }
}

async function hasContainerEnded(engine: EngineConnection, id: string): Promise<boolean> {
  const inspection = callEngine<{ State: { Running: boolean } }>(engine, 'GET', `/containers/${id}/json`);
  return !(await ignoreEndedContainer(inspection))?.State.Running;
}

/** The list is read again until it is empty, since an agent may start a task while its node is being killed. */
async function stopContainers(engine: EngineConnection, cluster: string): Promise<void> {
  const filters = encodeURIComponent(JSON.stringify({ label: [`${dockerLabels.cluster}=${cluster}`] }));
  const post = (path: string, json?: object) => ignoreEndedContainer(callEngine(engine, 'POST', path, { json }));
  for (;;) {
    type Listed = { Id: string; Labels: Record<string, string> };
    const running = (await callEngine<Listed[]>(engine, 'GET', `/containers/json?filters=${filters}`)) ?? [];
    const others = running.filter(({ Labels }) => Labels[dockerLabels.kind] !== 'port-forwarder');
    await Promise.all(running.map(({ Id }) => post(`/containers/${Id}/update`, { RestartPolicy: { Name: 'no' } })));
    if (others.length === 0) return;
    await Promise.all(others.map(({ Id }) => post(`/containers/${Id}/stop?t=0`)));
  }
}

/** The status 404 means that the container is gone, and 409 that it is being removed. */
function ignoreEndedContainer<T>(call: Promise<T>): Promise<T | undefined> {
  return call.catch((error: unknown) =>
    error instanceof EngineError && [404, 409].includes(error.status) ? undefined : Promise.reject(error),
  );
}
