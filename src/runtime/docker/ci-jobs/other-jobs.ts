// Keeps the jobs that share an engine from taking each other's clusters.
// `up` does take a running cluster without a tunnel, since every cancelled job leaves one, which would otherwise block
// the name forever.
import type Docker from 'dockerode';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { labels } from '../../../components/docker-names.ts';
import type { Owner } from '../ownership/judge.ts';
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
  for (const claim of await listClaims(docker, cluster)) {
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

/** Says why `down` and `prune` leave a cluster alone, and how the user can remove it. */
export function describeLeftCluster(cluster: string, owner: Owner): string {
  const opening = `'${cluster}' is left alone`;
  if (owner === 'running-job') return `${opening}: it belongs to another job, which still runs.`;
  if (owner !== 'unknown')
    return `${opening}: it belongs to ${owner === 'host' ? hostUser : stoppingJob}. ${adviseRemoval(cluster)}`;
  return [
    `${opening}: Docker has it from another state folder, or from one that is lost.`,
    adaptCommands`  devcluster up -c ${cluster} --runtime docker   # takes it back, if it is yours`,
    adaptCommands`  devcluster down -c ${cluster} --delete-data   # deletes it with its data`,
  ].join('\n');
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
