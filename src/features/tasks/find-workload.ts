import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { PodJson } from '#protocols/marathon/pods';
import type { MarathonReader } from '#protocols/marathon/reader';
import type { AppInfo } from '#protocols/marathon/types';
import { amendError, DevclusterError } from '#support/errors';
import { type IdIndex, type IdKind, indexIds, resolveId, workloadKinds } from './resolve-id.ts';

type Reader = Pick<MarathonReader, 'app' | 'apps' | 'pods'>;

const maxNamedMembers = 10;

export async function findPod(marathon: Pick<MarathonReader, 'pods'>, id: string): Promise<PodJson | undefined> {
  return (await marathon.pods()).find((pod) => pod.id === id)?.spec;
}

export async function fetchIdIndex(marathon: Reader): Promise<IdIndex> {
  const listIds = (workloads: readonly { id: string }[]) => workloads.map(({ id }) => id);
  const [apps, pods] = await Promise.all([marathon.apps(), marathon.pods()]);
  return indexIds(listIds(apps), listIds(pods));
}

/** Adds a "Did you mean" hint to a not-found error, if something of these kinds has a similar id, or names a group's apps. */
export async function withIdSuggestion(
  marathon: Reader,
  id: string,
  error: unknown,
  kinds?: readonly IdKind[],
): Promise<unknown> {
  if (!(error instanceof DevclusterError && error.kind === 'notFound')) return error;
  const index: IdIndex = await fetchIdIndex(marathon).catch(() => new Map());
  if (index.get(id) === 'group' && kinds && !kinds.includes('group'))
    return amendError(error, describeGroup(id, index));
  const { suggestion } = resolveId(index, id, kinds);
  return suggestion === undefined ? error : amendError(error, { hint: `Did you mean ${suggestion}?` });
}

/** Words the error of a command that can't act on a group. The command chooses the error's code. */
export function describeGroup(group: string, index: IdIndex): { message: string; hint: string } {
  const ids = [...index].flatMap(([id, kind]) => (kind !== 'group' && isIdInGroup(id, group) ? id : [])).sort();
  const omitted = ids.length - maxNamedMembers;
  return {
    message: `${group} is a group, but this command takes one app`,
    hint: `Name one of its apps: ${ids.slice(0, maxNamedMembers).join(', ')}${omitted > 0 ? ` and ${omitted} more` : ''}.`,
  };
}

/** @throws DevclusterError notFound */
export async function readAppOrPod(marathon: Reader, id: string): Promise<AppInfo | PodJson> {
  return (await findPod(marathon, id)) ?? readApp(marathon, id, workloadKinds);
}

/** @throws DevclusterError notFound, which suggests an id of these kinds; usage for a pod */
export async function readApp(marathon: Reader, id: string, kinds: readonly IdKind[] = ['app']): Promise<AppInfo> {
  return marathon.app(id).catch(async (error: unknown) => {
    if (!(await findPod(marathon, id))) throw await withIdSuggestion(marathon, id, error, kinds);
    throw new DevclusterError('usage', 'IS_A_POD', `${id} is a pod, and Marathon replaces pods only as a whole`, {
      hint: 'Change its definition, and deploy that.',
    });
  });
}
