// Expands `$NAME`, `${NAME}`, `${NAME:-default}` and Spring's `${NAME:default}` as the job would.
import { isCredentialName } from './names.ts';

const referencePattern = /\$(?<plain>\w+)|\$\{(?<braced>\w+)(?::?[-=](?<shell>[^{}]*)|:(?<spring>[^{}]*))?\}/g;
const wordWithoutDollar = /(?<![\w${])\w+/g;
const hostAssignment = /(^|\s)HOST=$/;
/** The values that are inserted into one text have at most this many characters. Further ones count as unset. */
const maxInsertedLength = 100_000;

interface Reference {
  /** The reference as it is written. */
  source: string;
  start: number;
  name: string;
  defaultValue: string | undefined;
  /** The text of `${NAME:+text}`, which a shell uses if the variable is set. */
  alternative: string | undefined;
}

/** Lists the text with and without the values of its variables, since a value's characters could hide a host. */
export function listExpansions(text: string, variables: ReadonlyMap<string, string>): string[] {
  const references = [...text.matchAll(referencePattern)].map(parseReference);
  const values = lookUpValues(text, references, variables);
  // A script that names a variable without a `$` may unset it, so its default may be used after all.
  const mentioned = new Set(text.match(wordWithoutDollar));
  const expandWithoutValue = (reference: Reference) => {
    const { name, alternative, defaultValue, source } = reference;
    if (!values.has(reference)) return alternative ?? defaultValue ?? source;
    return mentioned.has(name) && defaultValue ? defaultValue : `$${name}`;
  };
  const expandWithValue = (reference: Reference) => {
    const value = values.get(reference);
    return value && mayNameDatabase(text, reference) ? value : expandWithoutValue(reference);
  };
  const replaceReferences = (expand: (reference: Reference) => string) => {
    let index = 0;
    return text.replace(referencePattern, () => expand(references[index++]!));
  };
  return [...new Set([replaceReferences(expandWithoutValue), replaceReferences(expandWithValue)])];
}

function parseReference(match: RegExpExecArray): Reference {
  const { plain, braced, shell, spring } = match.groups!;
  const alternative = spring?.startsWith('+') ? spring.slice(1) : undefined;
  return { source: match[0], start: match.index, name: (plain ?? braced)!, defaultValue: shell ?? spring, alternative };
}

/** Finds the value of each reference whose variable counts as set. */
function lookUpValues(
  text: string,
  references: readonly Reference[],
  variables: ReadonlyMap<string, string>,
): Map<Reference, string> {
  const values = new Map<Reference, string>();
  let capacity = maxInsertedLength;
  for (const reference of references.filter(({ alternative }) => alternative === undefined)) {
    const value = variables.get(reference.name);
    // In its own value, as in `DB_HOST=${DB_HOST:-db}`, a variable isn't set yet.
    if (!value || value === text || value.length > capacity) continue;
    capacity -= value.length;
    values.set(reference, value);
  }
  return values;
}

function mayNameDatabase(text: string, { name, start }: Reference): boolean {
  // `rails db:seed HOST=$SITE` gives the app its own address.
  const isOwnAddress = hostAssignment.test(text.slice(Math.max(0, start - ' HOST='.length), start));
  return !isCredentialName(name) && !isOwnAddress;
}
