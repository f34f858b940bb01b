// Expands `$NAME`, `${NAME}`, `${NAME:-default}` and Spring's `${NAME:default}` as the job would.
import { isCredentialName } from './names.ts';

const reference = /\$(\w+)|\$\{(\w+)(?::?[-=]([^{}]*)|:([^{}]*))?\}/g;
const wordWithoutDollar = /(?<![\w${])\w+/g;
const hostAssignment = /(^|\s)HOST=$/;
/** The values that are inserted into one text have at most this many characters. Further ones count as unset. */
const maxInsertedLength = 100_000;

/** Lists the text with and without the values of its variables, since a value's characters could hide a host. */
export function listExpansions(text: string, variables: ReadonlyMap<string, string>): string[] {
  // A script that names a variable without a `$` may unset it, so its default may be used after all.
  const mentioned = new Set(text.match(wordWithoutDollar));
  const expand = (insertsValues: boolean) => {
    let capacity = maxInsertedLength;
    return text.replace(
      reference,
      (match, plain?: string, braced?: string, shell?: string, spring?: string, at = 0) => {
        const name = (plain ?? braced)!;
        // In its own value, as in `DB_HOST=${DB_HOST:-db}`, a variable isn't set yet.
        const value = variables.get(name) === text ? '' : (variables.get(name) ?? '');
        const fallback = shell ?? spring;
        // `${NAME:+text}` uses its text if the variable is set.
        if (spring?.startsWith('+')) return spring.slice(1);
        if (value === '' || value.length > capacity) return fallback ?? match;
        capacity -= value.length;
        // `rails db:seed HOST=$SITE` gives the app its own address.
        const isOwnAddress = hostAssignment.test(text.slice(Math.max(0, at - 6), at));
        if (insertsValues && !isCredentialName(name) && !isOwnAddress) return value;
        return (mentioned.has(name) && fallback) || `$${name}`;
      },
    );
  };
  return [...new Set([expand(false), expand(true)])];
}
