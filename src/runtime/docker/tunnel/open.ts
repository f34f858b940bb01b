// Opens the tunnel of a cluster whose forwarder runs, and reports its state.

import { existsSync } from 'node:fs';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { portForwarderName } from '../../../components/docker-names.ts';
import type { ClusterPlan } from '../../../topology/types.ts';
import { findOwnerUid } from '../../port-owner.ts';
import type { PortsStatus } from '../../types.ts';
import { findOtherJobError } from '../ci-jobs/other-jobs.ts';
import { containerPaths } from '../container-specs.ts';
import { busyEngineMs } from '../engine/engine.ts';
import { imagePaths } from '../images/embedded-image.ts';
import { inspectContainer } from '../inspect-container.ts';
import type { DockerRuntimeState } from '../units.ts';
import { ensureTunnel, type TunnelLimits } from './process.ts';
import { describeLostTunnel, findLiveTunnel, findStateFile } from './state.ts';

type Dependencies = Pick<DockerRuntimeState, 'engine' | 'paths'>;

/**
 * @returns the reasons why some ports can't be opened; undefined if the forwarder doesn't run
 * @throws DevclusterError
 */
export async function openTunnel(
  { engine, paths }: Dependencies,
  plan: ClusterPlan,
  limits: TunnelLimits,
): Promise<readonly string[] | undefined> {
  const container = await engine.with((docker) => inspectContainer(docker, portForwarderName(plan.name)));
  if (container?.state !== 'running') return undefined;
  const spec = {
    cluster: plan.name,
    endpoint: engine.endpoint,
    forwarder: { id: container.id, startedAt: container.startedAt },
    command: [imagePaths.node, '--v8-pool-size=1', imagePaths.portForwarder, '--tunnel', containerPaths.tunnelSocket],
    owner: findOwnerUid(plan),
  };
  return ensureTunnel(paths, spec, limits);
}

/** Sends no request while the tunnel runs. @returns whether the tunnel had ended, and is open again */
export async function reviveTunnel(
  dependencies: Dependencies,
  plan: ClusterPlan,
  signal: AbortSignal,
): Promise<boolean> {
  const { folder } = dependencies.paths.cluster(plan.name);
  if (!plan.portForwarder?.isTunneled || findLiveTunnel(folder)?.problems) return false;
  if (await dependencies.engine.query((docker) => findOtherJobError(docker, plan.name, folder))) return false;
  return (await openTunnel(dependencies, plan, { timeoutMs: busyEngineMs, signal })) !== undefined;
}

const watchIntervalMs = 2_000;

/** Until the signal aborts, replaces a tunnel's process that was killed or has given up. This keeps no process alive. */
export function keepTunnelOpen(dependencies: Dependencies, plan: ClusterPlan, signal: AbortSignal): void {
  if (!plan.portForwarder?.isTunneled || signal.aborted) return;
  const { folder } = dependencies.paths.cluster(plan.name);
  const check = async () => {
    // A command that ends the tunnel on purpose also removes its state file.
    const hasEnded = existsSync(findStateFile(folder)) && !findLiveTunnel(folder);
    if (hasEnded) await reviveTunnel(dependencies, plan, signal).catch(fallBackTo(false));
    if (!signal.aborted && existsSync(folder)) timer.refresh();
  };
  const timer = setTimeout(check, watchIntervalMs).unref();
  signal.addEventListener('abort', () => clearTimeout(timer), { once: true });
}

/** Adds the tunnel's state to that of its forwarder. */
export function addTunnelStatus(forwarder: PortsStatus, clusterFolder: string): PortsStatus {
  if (forwarder.state !== 'running') return { ...forwarder, tunnel: 'stopped' };
  const tunnel = findLiveTunnel(clusterFolder);
  const loss = describeLostTunnel(clusterFolder);
  if (tunnel && !loss)
    return { ...forwarder, tunnel: 'running', problems: [...forwarder.problems, ...(tunnel.problems ?? [])] };
  const outlook = tunnel
    ? "The tunnel through Docker's API is reconnecting."
    : adaptCommands`The tunnel through Docker's API has ended. The next command, such as \`devcluster apps\`, opens it again.`;
  return { ...forwarder, state: 'failed', tunnel: 'failed', problems: loss ? [loss, outlook] : [outlook] };
}
