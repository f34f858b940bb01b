// Finds the placeholders of deployment scripts and template programs in a text, whatever their syntax.

/** One occurrence of a placeholder. */
export interface Placeholder {
  name: string;
  /** The placeholder as it is written, such as `${TAG:-latest}`. */
  text: string;
  /** Offsets in the text; `end` is exclusive. */
  start: number;
  end: number;
  /** The default that a shell would use. */
  fallback?: string;
  /** Whether ordinary text has this form too, as `<div>`, `$x` and `%20a%` do. */
  isAmbiguous: boolean;
}

const name = String.raw`[A-Za-z_][\w.-]{0,99}`;
const shellName = String.raw`[A-Za-z_]\w{0,99}`;

/** The syntaxes, each with one group for the name. Of two that begin alike, the longer one comes first. */
const syntaxes: readonly (readonly [pattern: string, isAmbiguous: boolean])[] = [
  [String.raw`\$\{\{ *(${name}) *\}\}`, false],
  [String.raw`\$\{(${name})(?::?[-=?](?:\$\{[^{}\n]{1,200}\}|[^}\n]){0,200})?\}`, false],
  [String.raw`(?<!\$)\$([A-Z_][A-Z0-9_]{1,99})(?!\w)`, false],
  [String.raw`(?<!\$)\$(${shellName})`, true],
  [String.raw`\$\((${shellName})\)`, true],
  [String.raw`(?<!\\)\{\{\{ *(${name}) *\}\}\}`, false],
  [String.raw`(?<!\\)\{\{(?:- |&)? *\.?(${name}) *-?\}\}`, false],
  [`<%[=-] *@?(${name}) *-?%>`, false],
  [String.raw`[#%]\{(${name})\}#?`, true],
  [`@@(${name})@@`, false],
  [`%%(${name})%%`, false],
  [`##(${name})##`, true],
  [`<<(${name})>>`, true],
  [String.raw`(?<![A-Za-z0-9])__([A-Za-z][\w.-]{0,99}?)__`, true],
  [`@(${name})@`, true],
  [`%(${name})%`, true],
  [`<(${name})>`, true],
];

const anySyntax = new RegExp(syntaxes.map(([pattern]) => pattern).join('|'), 'g');

/** Lists the placeholders of a text in their order. None of them spans a line break. */
export function findPlaceholders(text: string): Placeholder[] {
  return [...text.matchAll(anySyntax)].map((match) => {
    const [written, ...groups] = match;
    const syntax = groups.findIndex((group) => group !== undefined);
    const fallback = /^\$\{[\w.-]+(?::-|:?=)(.*)\}$/.exec(written)?.[1];
    return {
      name: groups[syntax]!,
      text: written,
      start: match.index,
      end: match.index + written.length,
      ...(fallback === undefined ? {} : { fallback }),
      isAmbiguous: syntaxes[syntax]![1],
    };
  });
}

/**
 * Matches the placeholders of an id or an image's name. No such name has brackets or `$`, so this also takes the forms
 * with an expression, such as `${TAG#v}` and `$(git describe)`.
 */
export const namePlaceholder = new RegExp(
  String.raw`${anySyntax.source}|\$?\{+[^{}]{1,200}\}+|\$\([^()]{1,200}\)|\$\w+|<[^<>]{1,200}>`,
  'g',
);

/** Returns the name of the variable that a placeholder most likely stands for. */
export function guessVariableName(placeholder: string): string {
  return /[A-Z](?:\w*[A-Z\d])?/i.exec(placeholder)?.[0] ?? 'NAME';
}

/** Whether devcluster itself fills in a placeholder, as it does with `{{folder}}` and `{{env.HOME}}`. */
export function isBuiltIn({ name, text }: Pick<Placeholder, 'name' | 'text'>): boolean {
  return /^\{\{\{? *\w/.test(text) && /^(?:folder|image)$|^(?:git|env|cluster|catalog|secret|options)\./.test(name);
}
