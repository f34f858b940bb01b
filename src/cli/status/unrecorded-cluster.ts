// A rebuilt dev container has lost its state folder, while its cluster is still in Docker.

import { createTimeoutSignal } from '#support/async/timeout-signal';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { noProgress } from '#support/logging/progress';
import { createClusterContext } from '../../cluster/context.ts';
import { loadDockerFeatures } from '../../cluster/docker-features.ts';
import type { CommandContext } from '../table/spec.ts';

/** The status is complete without Docker, so a daemon that hangs only gets this time. */
const detectionTimeoutMs = 5_000;

/** @returns undefined unless Docker has a cluster without a record that `up` would take back */
export async function describeUnrecordedCluster(context: CommandContext, name: string): Promise<string | undefined> {
  const isInDocker = await hasUnrecordedVolumes(context, name).catch(fallBackTo(false));
  context.signal.throwIfAborted();
  if (!isInDocker) return undefined;
  return adaptCommands`Docker still has the cluster '${name}', but its record is gone. \`devcluster up -c ${name} --runtime docker\` takes it back with its data.`;
}

async function hasUnrecordedVolumes({ env, signal }: CommandContext, name: string): Promise<boolean> {
  const limited = AbortSignal.any([signal, createTimeoutSignal(detectionTimeoutMs)]);
  const context = createClusterContext({ env, progress: noProgress, signal: limited });
  if ((await context.records.read(name)) || !(await context.detectDocker())?.available) return false;
  const { daemons } = await loadDockerFeatures(context);
  if ((await daemons.fetchContent(name)).volumes.length === 0) return false;
  return !(await daemons.findOtherJobError(name));
}
