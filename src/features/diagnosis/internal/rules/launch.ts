// Names the edit for the failures that an agent reports itself: downloads, networks and memory limits.

import { definitionOf, isPodStatus, type Workload } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { splitImageName } from '#support/text/image-name';
import { chooseDestinationWording } from '#support/wording';
import { listForcePulledImages } from '../../../builds/configured-builds.ts';
import { describeDockerRemedy } from '../../../builds/docker-faults.ts';
import { imagesOf } from '../../../definitions/shape.ts';
import { findForbiddenNetwork, type TaskEnd } from '../../task-end.ts';
import { findRefusedConnections } from './isolation.ts';
import type { RuleResult, Situation } from './types.ts';
import { nameField } from './wording.ts';

export function findFailedDownload(situation: Situation): RuleResult {
  const { cause, task, workload } = situation;
  if (cause.kind !== 'ended') return undefined;
  const { type, dockerFault, needsLogin, needsBuild, fetchObstacle } = cause.reason;
  if (needsBuild)
    return {
      remedy: adaptCommands`Build the image again with \`devcluster deploy\`, or with the \`deploy --build\` that built it.`,
    };
  if (type === 'pull-failed') {
    const cluster = dockerFault ? describeDockerRemedy(dockerFault) : describePullRemedy(workload, needsLogin);
    const target =
      "Check the image's name and tag, that it was pushed, and that the target's agents can reach its registry and log in there.";
    return { remedy: chooseDestinationWording({ cluster, target }) };
  }
  // The rule `refused` has the edit for a download that an isolated cluster has refused.
  if (type !== 'fetch-failed' || findRefusedConnections(situation)) return undefined;
  const field = nameField(task, 'fetch');
  const target = `Check the URI in ${field}, and that the target's agents can download it.`;
  return { remedy: chooseDestinationWording({ cluster: describeFetchRemedy(field, fetchObstacle), target }) };
}

function describeFetchRemedy(field: string, obstacle: TaskEnd['fetchObstacle']): string {
  const restart = adaptCommands`, and run \`devcluster restart\`, or \`devcluster up\` for the agent's env.`;
  if (obstacle === 'proxy-login') return `Correct the user and the password in http_proxy or https_proxy${restart}`;
  if (obstacle === 'certificate')
    return `Set SSL_CERT_FILE to a file with your company's certificate authority${restart}`;
  const behindProxy = ` Behind a proxy, set http_proxy and https_proxy to an address that the nodes reach${restart}`;
  return `Correct the URI in ${field}, or put the file there.${obstacle ? behindProxy : ''}`;
}

function describePullRemedy(workload: Workload, needsLogin = false): string {
  const definition = { ...definitionOf(workload) };
  const general = "Correct the image's name and tag, or `docker pull` it yourself after `docker login`.";
  if (listForcePulledImages(definition).length > 0) {
    const field = isPodStatus(workload) ? 'image.forcePull' : 'container.docker.forcePullImage';
    const patch = `Agents pull without your \`docker login\`. For a private image, set \`${field}\` to false with \`patches\` in devcluster.yml.`;
    return needsLogin ? patch : `${general} ${patch}`;
  }
  const [image, ...others] = new Set(imagesOf(definition));
  if (!needsLogin || !image || others.length > 0) return general;
  const login = `docker login ${splitImageName(image).registry ?? ''}`.trim();
  return `Run \`${login}\`, and deploy again. If that doesn't help, run \`docker pull ${image}\` yourself.`;
}

export function findOpenNetwork({ cause }: Situation): RuleResult {
  const name = cause.kind === 'ended' ? findForbiddenNetwork(cause) : undefined;
  if (name === undefined) return undefined;
  return {
    remedy: chooseDestinationWording({
      cluster: describeNetworkRemedy(name),
      target: 'Give the app another network in its definition.',
    }),
  };
}

function describeNetworkRemedy(name: string): string {
  const patch = 'another network with `patches` in devcluster.yml.';
  if (name.startsWith('container:') || name === 'bridge') return `Give the app ${patch}`;
  return adaptCommands`Add ${name} to \`network.dockerNetworks\`, and run \`docker network rm ${name}\` and \`devcluster up\`, which creates an internal one. If others need that network, give the app ${patch}`;
}

export function findMemoryKill({ cause, task, seen }: Situation): RuleResult {
  const isReported = cause.kind === 'ended' && cause.reason.isOutOfMemory;
  if (!task || !(isReported || seen.wasOutOfMemory)) return undefined;
  return {
    fact: isReported ? undefined : `One of its processes was killed at the memory limit of ${task.mem} MB.`,
    remedy: `Raise ${nameField(task, 'mem')}, or give the program a smaller heap.`,
  };
}
