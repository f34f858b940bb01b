import type { MarathonClient } from '../../clients/marathon.ts';
import { isComponent, partOf } from '../../cluster/nodes/parts.ts';
import { assertAppExists } from '../../features/tasks/app-tasks.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { toAbsoluteAppId } from '../table/app-commands.ts';

/** Like `partOf`, but `web` stands for the app `/web` as in other commands, unless a node or component has that name. */
export async function resolvePart(
  text: string | undefined,
  plan: ClusterPlan | undefined,
  openMarathon: () => Promise<MarathonClient>,
): Promise<string | undefined> {
  const part = partOf(text);
  if (!part || part.includes(':') || isComponent(part)) return part;
  if (plan?.nodes.some(({ name }) => name === part.split('/')[0])) return part;
  return openMarathon()
    .then((marathon) => assertAppExists(marathon, toAbsoluteAppId(part)))
    .then(() => `app:${part}`)
    .catch(() => part);
}
