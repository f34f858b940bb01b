// Keeps the jobs that share an engine from taking each other's clusters.
// `up` and `down` do take a running cluster without a tunnel, since every cancelled job leaves one, which would
// otherwise block the name forever. `prune` skips it unless the forwarder has stopped it.
import type Docker from 'dockerode';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { labels } from '../../../components/docker-names.ts';
import { type Claim, listClaims } from './claim.ts';
import { isOtherJob, type Job } from './job.ts';
import { fetchJobState, type JobState } from './job-state.ts';

const stoppingJob = 'another job, which has stopped it and may still need its data';
const hostUser = "a user or job on the daemon's own machine";

const adviseOwnName = (): string =>
  adaptCommands(
    "Give each job's cluster its own name, with -c or DEVCLUSTER_NAME. `devcluster run` does that by itself.",
  );

/** Returns an error if another job has started the cluster of this name, or is taking it over, and still holds it. */
export async function findOtherJobError(
  docker: Docker,
  cluster: string,
  folder: string,
): Promise<DevclusterError | undefined> {
  return findHeldClaimError(docker, await listClaims(docker, cluster), folder);
}

export async function findHeldClaimError(
  docker: Docker,
  claims: readonly Claim[],
  folder: string,
): Promise<DevclusterError | undefined> {
  for (const claim of claims) {
    const error = toOtherJobError(claim, await fetchOtherJobState(docker, claim, folder));
    if (error) return error;
  }
  return undefined;
}

/** @returns undefined if no other job with the same state path has claimed the cluster */
export async function fetchOtherJobState(
  docker: Docker,
  claim: Claim | undefined,
  folder: string,
): Promise<JobState | undefined> {
  return claim && isOtherJobClaim(claim, folder) ? fetchJobState(docker, claim) : undefined;
}

/** The claim of a state folder with another path doesn't count, since its cluster is left alone in any case. */
export function isOtherJobClaim(claim: Claim, folder: string): boolean {
  return claim.folder === folder && isOtherJob(claim.job, folder);
}

/** @returns undefined if a job in this state no longer holds its cluster */
export function toOtherJobError({ cluster, job }: Claim, state: JobState | undefined): DevclusterError | undefined {
  if (state === 'running') return createRunningJobError(cluster, job);
  if (state !== 'cluster-stopped') return undefined;
  return createHeldClusterError(cluster, stoppingJob);
}

export function createRunningJobError(cluster: string, { id, isInEngine }: Job): DevclusterError {
  const where = isInEngine ? `the container ${id.slice(0, 12)}` : 'another machine or container';
  return new DevclusterError(
    'conflict',
    'NAME_IN_USE',
    `The cluster '${cluster}' in Docker belongs to another job, which still runs in ${where}`,
    { hint: adviseOwnName(), details: { cluster } },
  );
}

export function createHostClusterError(cluster: string): DevclusterError {
  return createHeldClusterError(cluster, hostUser);
}

/**
 * Who else may use a cluster: a job in one of these states, the daemon's own machine, or whoever has published the
 * cluster's ports on a remote daemon.
 */
export type OtherUse = Exclude<JobState, 'ended'> | 'host' | 'published';

/** Says why `prune` skips a cluster, and how the user can remove it. */
export function describeOtherUse(cluster: string, use: OtherUse): string {
  if (use === 'running') return 'it belongs to another job, which still runs.';
  if (use === 'unknown')
    return adaptCommands`it belongs to a job on another machine, which is no longer connected. If that job has ended, \`devcluster down -c ${cluster} --yes\` deletes the cluster and its data.`;
  if (use === 'published')
    return adaptCommands`it is on a remote daemon, and a job on another machine may still use it. If none does, \`devcluster down -c ${cluster} --yes\` deletes the cluster and its data.`;
  return `it belongs to ${use === 'host' ? hostUser : stoppingJob}. ${adviseRemoval(cluster)}`;
}

function adviseRemoval(cluster: string): string {
  const filter = `--filter label=${labels.cluster}=${cluster}`;
  return [
    'If nobody needs that cluster any more, these commands delete it and its data:',
    `  docker ps -aq ${filter} | xargs -r docker rm -f`,
    `  docker volume ls -q ${filter} | xargs -r docker volume rm`,
  ].join('\n');
}

/** Nothing will ever show that this owner is done with the cluster, so the hint says how to free the name. */
function createHeldClusterError(cluster: string, owner: string): DevclusterError {
  return new DevclusterError('conflict', 'NAME_IN_USE', `The cluster '${cluster}' in Docker belongs to ${owner}`, {
    hint: `${adviseOwnName()}\n${adviseRemoval(cluster)}`,
    details: { cluster },
  });
}
