/**
 * What upstream agents can't run with the flags that they have. Sources: src/slave/containerizer/mesos/containerizer.cpp,
 * provisioner/provisioner.cpp and isolators/filesystem/posix.cpp of Apache Mesos.
 */

import { readMesosFlag } from '#protocols/mesos/read-flag';
import { DevclusterError } from '#support/errors';
import { formatEngineOption } from '#support/wording';
import { usesOwnMounts } from '../../cluster/data/own-mounts.ts';
import type { PlannedRecord } from '../../cluster/state/record.ts';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import { allApps, type Definitions, isPod } from '../definitions/definition.ts';
import { isNamedVolume, listMounts } from '../definitions/mounts.ts';
import { imagesOf, listObjects, type RawDefinition } from '../definitions/shape.ts';

/**
 * Rejects apps and pods that the cluster's upstream agents can't run. The first agent's flags stand for all agents.
 * @throws DevclusterError usage / UNSUPPORTED_BY_AGENTS, which names every app and pod that can't run
 */
export function assertAgentsSupport(plan: ClusterPlan, definitions: readonly Definitions[]): void {
  const agent = plan.nodes.flatMap(servicesOf).find(({ component }) => component === 'mesos-agent');
  // The engine `mesos` stands for the upstream programs. Embedded agents don't have these limits.
  if (agent?.engine !== 'mesos') return;
  const problems = definitions.flatMap(allApps).flatMap(({ id, definition }) => {
    const problem = findProblem((name) => readMesosFlag(agent, name), definition);
    return problem ? [`  ${id}: ${problem}`] : [];
  });
  if (problems.length === 0) return;
  const message = ["This cluster's upstream agents can't run:", ...problems].join('\n');
  throw new DevclusterError('usage', 'UNSUPPORTED_BY_AGENTS', message, {
    hint: `Use apps with "type": "DOCKER", or a cluster with ${formatEngineOption('embedded')}, which runs these as they are.`,
  });
}

/**
 * Rejects named volumes if the cluster has its own, and an upstream agent lacks the sidecar that would replace them.
 * @throws DevclusterError usage / UNSUPPORTED_BY_AGENTS
 */
export function assertAgentsReplaceVolumes(record: PlannedRecord, definitions: readonly Definitions[]): void {
  const lacksSidecar = (node: NodePlan) =>
    servicesOf(node).some(({ component, container }) => component === 'mesos-agent' && container) &&
    !node.units.some(({ sidecar }) => sidecar);
  if (!usesOwnMounts(record) || !record.plan.nodes.some(lacksSidecar)) return;
  const apps = definitions.flatMap(allApps).filter(({ definition }) => listMounts(definition).some(isNamedVolume));
  if (apps.length === 0) return;
  const ids = apps.map(({ id }) => id).join(', ');
  const message = `This cluster can't give ${ids} its own Docker volumes, since \`work_dir\` has moved its upstream agents' folder`;
  throw new DevclusterError('usage', 'UNSUPPORTED_BY_AGENTS', message, {
    hint: `Remove the agents' flag \`work_dir\`, or use a cluster with ${formatEngineOption('embedded')}.`,
  });
}

function findProblem(flagOf: (name: string) => string | undefined, definition: RawDefinition): string | undefined {
  const { container, volumes } = definition;
  // The limits are those of the Mesos containerizer, and concern pods and MESOS containers.
  if (!isPod(definition) && container?.type !== 'MESOS') return undefined;
  if (imagesOf(definition).length > 0 && !flagOf('image_providers'))
    return "an image in a MESOS container or a pod needs the agents' flag image_providers";
  const isolators = flagOf('isolation')?.split(',') ?? [];
  if (isolators.includes('filesystem/linux')) return undefined;
  if (listObjects(container?.volumes).some(({ hostPath }) => hostPath !== undefined))
    return 'a volume with a hostPath in a MESOS container needs the isolator filesystem/linux';
  if (listObjects(volumes).some(({ persistent }) => persistent) && !isolators.includes('volume/sandbox_path'))
    return "a pod's persistent volume needs the isolator volume/sandbox_path, or its data would be lost";
  return undefined;
}
