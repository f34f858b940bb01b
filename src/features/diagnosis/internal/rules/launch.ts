// Names the edit for the failures that an agent reports itself: downloads and memory limits.
import { definitionOf, isPodStatus, type Workload } from '../../../../protocols/marathon/workload.ts';
import { listForcePulledImages } from '../../../builds/configured-builds.ts';
import { describeDockerRemedy } from '../../../builds/docker-faults.ts';
import type { RuleResult, Situation } from './types.ts';
import { nameField } from './wording.ts';

export function findFailedDownload({ cause, task, workload }: Situation): RuleResult {
  if (cause.kind !== 'ended') return undefined;
  const { type, dockerFault } = cause.reason;
  if (type === 'pull-failed' && dockerFault) return { remedy: describeDockerRemedy(dockerFault) };
  if (type === 'pull-failed') return { remedy: describePullRemedy(workload) };
  if (type === 'fetch-failed')
    return { remedy: `Correct the URI in ${nameField(task, 'fetch')}, or put the file there.` };
  return undefined;
}

function describePullRemedy(workload: Workload): string {
  const remedy = "Correct the image's name and tag, or `docker pull` it yourself after `docker login`.";
  if (listForcePulledImages({ ...definitionOf(workload) }).length === 0) return remedy;
  const field = isPodStatus(workload) ? 'image.forcePull' : 'container.docker.forcePullImage';
  return `${remedy} Agents pull without your login, so a private image also needs \`${field}\` set to false.`;
}

export function findMemoryKill({ cause, task, seen }: Situation): RuleResult {
  const isReported = cause.kind === 'ended' && cause.reason.isOutOfMemory;
  if (!task || !(isReported || seen.wasOutOfMemory)) return undefined;
  return {
    fact: isReported ? undefined : `One of its processes was killed at the memory limit of ${task.mem} MB.`,
    remedy: `Raise ${nameField(task, 'mem')}, or give the program a smaller heap.`,
  };
}
