/** Finds the blocked look-ups that may be why an app fails. A DNS query doesn't tell which task has sent it. */

import type { BlockedLookup } from '#protocols/devcluster/blocked-names';
import { adaptCommands } from '#support/command-lines';
import { listWords, resolverError } from './name-mentions.ts';

export type BlockedName = Pick<BlockedLookup, 'name' | 'pattern'>;

/** A diagnosis names at most this many. */
const maxNames = 3;

/** Says that names are blocked, and which lines of devcluster.yml let them resolve. */
export function describeBlockedLookups(lookups: readonly BlockedName[]): string {
  const aliases = lookups.map(({ name }) => `\`${name}: /APP\``).join(', ');
  const patterns = [...new Set(lookups.map(({ pattern }) => `\`${pattern}\``))].join(', ');
  return adaptCommands`${describeBlockedNames(lookups)}: add ${aliases} to \`network.aliases\` for a stand-in, or remove ${patterns} from \`network.blocked\` to reach the real host, which an isolated cluster must also have in \`network.allowed\`, and run \`devcluster up\``;
}

/** Says only that names are blocked, for a message that has the advice elsewhere. */
export function describeBlockedNames(lookups: readonly BlockedName[]): string {
  return `${lookups.map(({ name }) => name).join(' and ')} ${lookups.length > 1 ? 'are' : 'is'} blocked`;
}

/**
 * Selects the look-ups of the names that an app mentions. If it has only written a resolver's error, the name may
 * be in one of its files, so the look-ups since its deployment count, unless another app mentions them.
 * The names in its output come first, since an app may look up more blocked names than a diagnosis lists.
 * @param allDefinitions the definitions of all apps, as text
 */
export function selectBlockedLookups(
  lookups: readonly BlockedLookup[],
  app: { definition: string; output: string; deployedAt: string },
  allDefinitions: string,
): BlockedLookup[] {
  const allNames = listWords(allDefinitions);
  const selectNamed = (words: Set<string>) => lookups.filter(({ name }) => words.has(name));
  const mentioned = [...new Set([app.output, app.definition].map(listWords).flatMap(selectNamed))];
  if (mentioned.length > 0 || !resolverError.test(app.output)) return mentioned.slice(0, maxNames);
  return lookups.filter(({ name, lastAt }) => lastAt >= app.deployedAt && !allNames.has(name)).slice(0, maxNames);
}
