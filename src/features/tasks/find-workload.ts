import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { isRoot, parentsOf } from '../../protocols/marathon/definition/path-id.ts';
import type { PodJson } from '../../protocols/marathon/pods.ts';
import type { MarathonReader } from '../../protocols/marathon/reader.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import { amendError, DevclusterError } from '../../support/errors.ts';
import { findClosestWord } from '../../support/text/closest-word.ts';

export async function findPod(marathon: Pick<MarathonReader, 'pods'>, id: string): Promise<PodJson | undefined> {
  return (await marathon.pods()).find((pod) => pod.id === id)?.spec;
}

/** Adds a "Did you mean" hint to a not-found error, if an app or pod has a similar id. */
export async function withIdSuggestion(
  marathon: Pick<MarathonReader, 'apps' | 'pods'>,
  id: string,
  error: unknown,
): Promise<unknown> {
  if (!(error instanceof DevclusterError && error.kind === 'notFound')) return error;
  const deployed = await fetchDeployedDefinitions(marathon).catch(() => undefined);
  const suggestion = findIntendedId(id, [...(deployed?.keys() ?? [])]);
  return suggestion === undefined ? error : amendError(error, { hint: `Did you mean ${suggestion}?` });
}

/** Finds the id that the user may have meant by an unknown one. */
export function findIntendedId(id: string, ids: readonly string[]): string | undefined {
  // The user may have left out the group, as in /web for /shop/web.
  const [suffixMatch, ...others] = ids.filter((each) => each.endsWith(id));
  return suffixMatch !== undefined && others.length === 0 ? suffixMatch : findClosestWord(id, ids);
}

/** Adds the groups around apps to their ids, without the root. */
export function listIdsWithGroups(ids: readonly string[]): string[] {
  return [...new Set(ids.flatMap((id) => [id, ...parentsOf(id)]))].filter((id) => !isRoot(id));
}

/** Finds an app for commands that don't work with pods. @throws DevclusterError notFound; usage for a pod */
export async function readApp(marathon: Pick<MarathonReader, 'app' | 'apps' | 'pods'>, id: string): Promise<AppInfo> {
  return marathon.app(id).catch(async (error: unknown) => {
    if (!(await findPod(marathon, id))) throw await withIdSuggestion(marathon, id, error);
    throw new DevclusterError('usage', 'IS_A_POD', `${id} is a pod, and Marathon replaces pods only as a whole`, {
      hint: 'Change its definition, and deploy that.',
    });
  });
}
