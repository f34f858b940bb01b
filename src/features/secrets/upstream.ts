/** Decides which tasks get secrets on upstream agents; #protocols/devcluster/task-secrets describes how they get them. */
import { join } from 'node:path';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import type { Variables } from '#support/processes/variables';
import { formatEngineOption } from '#support/wording';
import type { OpenCluster } from '../../cluster/context.ts';
import { agentContainerPaths } from '../../components/upstream-agent.ts';
import { statePaths } from '../../runtime/paths.ts';
import { hasService, hasSidecar, runsUpstream, servicesOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { usedSecrets } from '../definitions/secret-references.ts';

/**
 * Checks that a cluster's agents can give a task its secrets.
 * @param task.where begins the message
 * @param task.alternative ends the hint
 * @throws DevclusterError missing / NO_SECRETS_THERE
 */
export function assertAgentsResolveSecrets(
  plan: ClusterPlan,
  { where, isDocker, alternative = '' }: { where: string; isDocker: boolean; alternative?: string },
): void {
  const nodes = plan.nodes.filter((node) => hasService(node, 'mesos-agent', 'mesos'));
  if (nodes.length === 0 || (isDocker && nodes.every(canAddSecrets))) return;
  const [limit, advice] = isDocker
    ? [
        "without devcluster's sidecar and docker command",
        adaptCommands("`devcluster up` adds them, unless you have set the agents' flag work_dir or docker."),
      ]
    : [
        'except for Docker containers',
        `Use an image with "type": "DOCKER", or a cluster with ${formatEngineOption('embedded')}.`,
      ];
  throw new DevclusterError(
    'missing',
    'NO_SECRETS_THERE',
    `${where}: the upstream Mesos can't resolve secrets ${limit}`,
    {
      hint: `${advice} ${alternative}`.trim(),
    },
  );
}

function canAddSecrets(node: NodePlan): boolean {
  return (
    hasSidecar(node) && servicesOf(node).some(({ args }) => args.includes(`--docker=${agentContainerPaths.docker}`))
  );
}

/**
 * Tells the nodes which of these apps have secrets, so that their tasks wait if the upstream Marathon is unreachable.
 * An app stays in the list, since a rollback can bring its secrets back.
 */
export async function recordAppsWithSecrets(
  env: Variables,
  { plan, runtime }: Pick<OpenCluster, 'runtime'> & { plan: ClusterPlan },
  definitions: readonly Definitions[],
): Promise<void> {
  // A suspended app needs its secrets once it is scaled.
  const ids = definitions
    .flatMap(allApps)
    .flatMap(({ id, definition }) => (usedSecrets({ ...definition, instances: 1 }).length > 0 ? id : []));
  if (ids.length === 0 || !runsUpstream(plan, 'marathon') || !plan.nodes.some(hasSidecar)) return;
  const file = join(statePaths(env).cluster(plan.name).folder, nodeFiles.appsWithSecrets);
  const text = (await readTextIfExists(file)) ?? '[]';
  const recorded: string[] = valueOr(() => [...JSON.parse(text)], []);
  const added = ids.filter((id) => !recorded.includes(id));
  if (added.length === 0) return;
  await writeFileAtomic(file, JSON.stringify([...recorded, ...added]));
  await runtime.docker?.copyFilesToNodes(plan);
}
