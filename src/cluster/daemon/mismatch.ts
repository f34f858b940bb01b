// Commands change a cluster only in the current Docker daemon. `up`, `down` and `changeCluster` therefore call
// `assertInCurrentDaemon` while they hold the lock, and commands that only report use `findDaemonMismatch`.

import { amendError, DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { createRuntime } from '../../runtime/index.ts';
import type { Inspector, OtherDaemon, Runtime } from '../../runtime/types.ts';
import type { ClusterContext, OpenCluster } from '../context.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import type { ClusterRecord } from '../state/record.ts';
import { type ClusterLocation, decideLocation } from './decide.ts';

/** Describes a cluster that is, or may be, in another daemon than the current one. */
export interface DaemonMismatch {
  cluster: string;
  location: Exclude<ClusterLocation, 'current'>;
  recorded: OtherDaemon;
  currentAddress: string;
  /** Whether the cluster's data can only be in the recorded daemon. */
  isDataElsewhere: boolean;
}

/**
 * Makes no request if the record names the current socket, or names none.
 * @throws DevclusterError missing if the current daemon can't be reached
 */
export async function findDaemonMismatch(
  context: Pick<ClusterContext, 'runtime' | 'signal'>,
  record: ClusterRecord | undefined,
): Promise<DaemonMismatch | undefined> {
  if (record?.runtime !== 'docker' || !record.dockerDaemon) return undefined;
  const { name: cluster, dockerDaemon } = record;
  const { daemons } = await loadDockerFeatures(context);
  if (daemons.current.resolvedAddress === dockerDaemon.resolvedAddress) return undefined;
  const recorded = await daemons.probeOther(dockerDaemon, cluster, context.signal);
  const content = await daemons.fetchContent(cluster).catch((error: unknown) => {
    if (!(error instanceof DevclusterError)) throw error;
    // A stopped daemon removes its socket, so the links in its address can't be resolved as they were.
    if (!recorded.content && daemons.current.address === dockerDaemon.address) return undefined;
    const message = `${error.message}\nThe cluster '${cluster}' last ran in another Docker daemon, at ${recorded.address}`;
    throw amendError(error, { message, ...(recorded.content && { hint: formatSwitchHint(recorded) }) });
  });
  if (!content) return undefined;
  const location = decideLocation(content, recorded.content);
  if (location === 'current') return undefined;
  const isDataElsewhere = location === 'recorded' || (location === 'unknown' && content.volumes.length === 0);
  return { cluster, location, recorded, currentAddress: daemons.current.address, isDataElsewhere };
}

/**
 * Warns if the recorded daemon can't be reached, or has a copy of the cluster.
 * @throws DevclusterError conflict if only the recorded daemon has the cluster
 */
export async function assertInCurrentDaemon(
  context: ClusterContext,
  record: ClusterRecord | undefined,
): Promise<DaemonMismatch | undefined> {
  const mismatch = await findDaemonMismatch(context, record);
  if (!mismatch) return undefined;
  const { cluster, location, recorded, currentAddress } = mismatch;
  const { title, hint } = describeMismatch(mismatch);
  if (location === 'recorded')
    throw new DevclusterError('conflict', 'OTHER_DOCKER_DAEMON', title, {
      hint,
      details: { cluster, daemon: recorded.address, currentDaemon: currentAddress },
    });
  context.progress.warn(formatMismatch(mismatch));
  return mismatch;
}

/** Warns for a command that may still work, since the cluster's ports don't depend on the current daemon. */
export async function warnOfDaemonMismatch(context: ClusterContext, record: ClusterRecord): Promise<void> {
  const mismatch = await findDaemonMismatch(context, record).catch(fallBackTo(undefined));
  if (mismatch) context.progress.warn(formatMismatch(mismatch));
}

/** Opens the daemon that has the cluster, to read the nodes' state. */
export async function openInspector(
  context: Pick<ClusterContext, 'runtime' | 'signal'>,
  record: ClusterRecord,
): Promise<{ inspector: Inspector; warning?: string }> {
  const mismatch = await findDaemonMismatch(context, record);
  const current = await context.runtime(record.runtime);
  if (!mismatch) return { inspector: current };
  const warning = formatMismatch(mismatch);
  if (!mismatch.isDataElsewhere) return { inspector: current, warning };
  // The current daemon would report containers that it never had as removed.
  if (mismatch.location === 'unknown') return { inspector: { ...current, inspectFailures: async () => [] }, warning };
  const other = await createRuntime('docker', { env: mismatch.recorded.env });
  // The search for stopped services is left out, since it runs commands in containers.
  return { inspector: { ...other, inspect: (plan) => other.inspect(plan, { servicesOn: [] }) }, warning };
}

/** Makes a runtime read the nodes' state from the daemon that has them. Changes still go to the current daemon. */
export function withOwnDaemonInspection(context: ClusterContext, { record, runtime }: OpenCluster): Runtime {
  if (!record.dockerDaemon) return runtime;
  let opened: Awaited<ReturnType<typeof openInspector>> | undefined;
  return {
    ...runtime,
    async inspect(plan, options) {
      opened ??= await openInspector(context, record);
      return opened.inspector.inspect(plan, options);
    },
  };
}

export function describeMismatch(mismatch: DaemonMismatch): { title: string; hint: string } {
  const { cluster, location, recorded, currentAddress } = mismatch;
  const daemon = `another Docker daemon, at ${recorded.address}`;
  if (location === 'recorded')
    return { title: `The cluster '${cluster}' is in ${daemon}`, hint: formatSwitchHint(recorded) };
  const state = location === 'both' ? `also exists in ${daemon}` : `last ran in ${daemon}, which can't be reached`;
  return {
    title: `The cluster '${cluster}' ${state}`,
    hint: `Nothing there is changed. The current daemon is at ${currentAddress}.`,
  };
}

export function formatMismatch(mismatch: DaemonMismatch): string {
  const { title, hint } = describeMismatch(mismatch);
  return `${title}. ${hint}`;
}

/** The command has a line of its own, so that a narrow terminal doesn't break it. */
function formatSwitchHint({ switchCommand }: OtherDaemon): string {
  return `Switch back to that daemon:\n  ${switchCommand}`;
}
