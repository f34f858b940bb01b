// Replaces a short name on the command line, such as `api`, by the id that it stands for, such as `/shop/api`.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pageEndpoints } from '#protocols/devcluster/components';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { isPlanned } from '../../cluster/state/record.ts';
import { fetchIdIndex } from '../../features/tasks/find-workload.ts';
import { indexIds, matchShortName } from '../../features/tasks/resolve-id.ts';
import type { ArgumentSpec, CommandContext, CommandSpec, TargetAccess } from '../table/spec.ts';
import { readRecordIfIntact, resolveClusterName } from './open-cluster.ts';
import { isNodeOrService } from './resolve-part.ts';
import { fetchClusterIds } from './unknown-node.ts';

type Context = CommandContext<object, object> & Partial<TargetAccess>;
type Parameter = Pick<ArgumentSpec, 'names' | 'takesFiles'>;

/**
 * A word that names nothing stays, so that the command explains it. A change of a target needs the id.
 * @throws DevclusterError notFound / NO_SUCH_APP if a name is ambiguous
 */
export async function expandShortName(
  context: Context,
  command: CommandSpec,
  { names, takesFiles }: Parameter,
  word: string,
): Promise<string> {
  if (takesFiles && existsSync(resolve(context.cwd, word))) return word;
  if (names === 'pages' && pageEndpoints.some((page) => page === word)) return word;
  const record = await readRecordIfIntact(context, await resolveClusterName(context)).catch(fallBackTo(undefined));
  const plan = isPlanned(record) && record.phase !== 'kept' ? record.plan : undefined;
  if (names !== 'apps' && names !== 'project' && isNodeOrService(word, plan)) return word;
  const target = await context.findTarget?.();
  if (target && (command.actsOnCluster || names === 'project')) return word;
  const listProject = async () =>
    indexIds(await (await import('./project-ids.ts')).listProjectIds(context).catch(fallBackTo([])));
  const listOnTarget = async () => {
    const { openTarget } = await import('../../features/targets/destination.ts');
    return fetchIdIndex((await openTarget(context, target!)).marathon);
  };
  const listDeployed = () => (target ? listOnTarget() : plan && fetchClusterIds(plan));
  const known = await (names === 'project' ? listProject() : listDeployed());
  const name = word.replace(/\/+$/, '');
  if (!known || matchShortName(name, known).length === 0) return word;
  if (known.has(`/${name}`)) return takesFiles ? word : `/${name}`;
  // The project's apps count even while they aren't deployed, or `stop db` could stop another app than the user means.
  const matches = matchShortName(name, target ? known : new Map([...known, ...(await listProject())]));
  if (matches.length === 1) return matches[0]!;
  throw new DevclusterError('notFound', 'NO_SUCH_APP', `Several ids end in ${word}: ${matches.join(', ')}`, {
    hint: 'Use the whole id.',
  });
}
