import { refuseMistakes } from '../../apps/definitions/mistakes.ts';
import type { RenderedDefinitions } from '../../apps/definitions/render.ts';
import type { Force } from '../../clients/marathon.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../destination.ts';
import { checkSecrets } from '../secrets.ts';
import { differencesHere } from './differences-here.ts';
import { assertAgentsSupport } from './upstream-agents.ts';

/**
 * Refuses definitions that can't run there, and warns of what will differ, before any of them is deployed.
 * @throws DevclusterError usage / MARATHON_INVALID, UNSUPPORTED_BY_AGENTS, SECRET_MISSING, SECRET_NOT_TEXT;
 *   missing / NO_SECRETS_THERE
 */
export async function checkDefinitions(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
  force: Force = {},
): Promise<void> {
  await refuseMistakes(destination.marathon, definitions, force);
  if (destination.cluster) assertAgentsSupport(destination.cluster.plan, definitions);
  await checkSecrets(context, destination, definitions);
  if (destination.cluster)
    for (const sentence of await differencesHere(destination.cluster, definitions)) context.progress.warn(sentence);
}
