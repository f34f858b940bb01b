// Renders the Handlebars expressions in definitions, and explains those that can't be rendered.
import Handlebars from 'handlebars';
import { DevclusterError, messageOf } from '#support/errors';
import { findClosestWord } from '#support/text/closest-word';
import { isObject } from '#support/values/is-object';
import { listStrings } from '#support/values/list-strings';
import { type Json, mapStrings } from '#support/values/map-strings';
import { valueAt } from '#support/values/value-at';
import { chooseDestinationWording, nameSettings } from '#support/wording';

/**
 * Renders the Handlebars expressions in every key and string value of a parsed document. Because the document is
 * already parsed, values can't break its syntax. Nothing is HTML-escaped, and `"mem": "{{options.mem}}"` becomes a
 * number if the value is one.
 * @param source the file's name for errors, or a function that describes a location such as `/env/PORT`
 * @param suggestedNames the names to suggest in errors, by default the keys of `values`
 * @throws DevclusterError usage / TEMPLATE_ERROR with the location of an undefined value or an invalid expression
 */
export function renderStrings(
  document: Json,
  values: Readonly<Record<string, unknown>>,
  source: string | ((location: string) => string),
  suggestedNames: readonly string[] = Object.keys(values),
): Json {
  const describe = typeof source === 'string' ? (location: string) => `${source}, at ${location || '/'}` : source;
  return mapStrings(document, (text, location) =>
    text.includes('{{')
      ? (numberOf(text, values) ?? renderString(text, values, () => describe(location), suggestedNames))
      : text,
  );
}

/** Returns the value of a text that is a single placeholder, if that value is a number. */
function numberOf(text: string, values: Readonly<Record<string, unknown>>): number | undefined {
  const path = /^\{\{\s*([\w.]+)\s*\}\}$/.exec(text)?.[1]?.split('.') ?? [];
  const value = valueAt(values, path);
  return typeof value === 'number' ? value : undefined;
}

/** Matches an unescaped expression in double braces, and captures its content. */
const expression = /(?<![\\{])\{\{(?!\{)([^{}]*)\}\}/g;
/**
 * Matches syntax that only Go's templates have: `.Name`, `$variable`, literals, comments, and calls with a string
 * argument other than Handlebars' own helpers.
 */
const onlyInGo = /(?:^|[\s(|])(?:\.\w|\$)|^-?\s*(?:["`]|\/\*|(?!(?:lookup|log|else)\b)\w+\s[^"`]*["`])/;
/** Matches the dot and the keywords of Go's templates. Some of them are also valid in Handlebars' blocks. */
const goWords =
  /(?:^|[\s(|])\.(?=[\s)|]|$)|^-?\s*(?:if|range|with|end|else|break|continue|define|template|block|print(?:f|ln)?)\b/;
const isGo = (inner: string, hasBlocks: boolean) =>
  !inner.startsWith('!') && (onlyInGo.test(inner) || (goWords.test(inner) && !hasBlocks));

/**
 * Escapes the expressions of Go's templates, which are meant for other programs, as in `docker ps --format
 * '{{.Names}}'`. `{{else}}` and `{{.}}` are also handlebars, but only between `{{#…}}` and `{{/…}}`.
 */
export function escapeGoTemplates(document: Json): Json {
  return mapStrings(document, (text) => {
    const hasBlocks = /\{\{~?[#^]/.test(text);
    return text.replace(expression, (whole, inner: string) => (isGo(inner, hasBlocks) ? `\\${whole}` : whole));
  });
}

/** Unlike `expression`, this also matches triple braces, and expressions after an escaped backslash. */
const anyExpression = /(?<!(?<!\\)\\)\{\{+([^{}]*)\}\}/g;

/** Collects the first segment of every name in the document's expressions, such as `git` for `{{git.commit}}`. */
export function listTemplateRoots(document: Json): Set<string> {
  const words = new Set<string>();
  mapStrings(document, (text) => {
    for (const [, inner = ''] of text.matchAll(anyExpression))
      for (const [word] of inner.replace(/"[^"]*"|'[^']*'/g, '').matchAll(/(?<![\w.[-])[A-Za-z_]\w*/g)) words.add(word);
    return text;
  });
  return words;
}

/** Lists the values of the shell's variables that the document's expressions name, as `{{env.HOME}}` and `{{lookup env "HOME"}}` do. */
export function listEnvValues(document: Json, env: unknown): string[] {
  const expressions = listStrings(document).flatMap(({ text }) => text.match(anyExpression) ?? []);
  const words = expressions.filter((each) => /\benv\b/.test(each)).flatMap((each) => each.match(/[\w-]+/g) ?? []);
  return words.map((name) => valueAt(env, [name])).filter((value) => typeof value === 'string');
}

/** `[object Object]`, which Handlebars inserts for a name such as `{{git}}` that stands for a map. */
const stringifiedObject = String({});

function renderString(
  text: string,
  values: Readonly<Record<string, unknown>>,
  describeLocation: () => string,
  suggestedNames: readonly string[],
): string {
  try {
    const rendered = Handlebars.compile(text, { noEscape: true, strict: true })(values);
    if (!rendered.includes(stringifiedObject) || text.includes(stringifiedObject)) return rendered;
    throw new Error('a name stands for several values');
  } catch (error) {
    const message = error instanceof TypeError ? describeTypeError(error) : messageOf(error);
    const name = /^(?:Missing helper: )?"(.+?)"/.exec(message)?.[1];
    const what = name ? `'${name}' is not defined` : message;
    // The file doesn't have the backslashes that `escapeGoTemplates` has added.
    const originalText = text.replace(/\\(\{\{([^{}]*)\}\})/g, (whole, bare, inner) =>
      isGo(inner, false) ? bare : whole,
    );
    throw new DevclusterError('usage', 'TEMPLATE_ERROR', `${describeLocation()}: ${what} in '${originalText}'`, {
      hint: hintFor(text, name, values, suggestedNames),
      cause: error,
    });
  }
}

/** Translates the TypeErrors that a compiled template throws where Handlebars has no error of its own. */
function describeTypeError({ message }: TypeError): string {
  if (message.endsWith('is not a function')) return 'a value takes no arguments';
  return message.startsWith('Cannot read properties of undefined') ? 'a part of the name is not defined' : message;
}

/** Suggests what to write instead: the members of the map that the expression names, or a similar name. */
function hintFor(
  text: string,
  missingName: string | undefined,
  values: Readonly<Record<string, unknown>>,
  suggestedNames: readonly string[],
): string {
  if (/\{\{\W*catalog\b/.test(text))
    return 'Values may have {{catalog.NAME.url}} and {{catalog.NAME.password}}, where NAME is that of an entry.';
  const expressions = [...text.matchAll(expression)].map(([whole]) => whole);
  const faultyExpression = expressions.find((each) =>
    missingName ? each.includes(missingName) : isObject(values[each.slice(2, -2).trim()]),
  );
  const mapName = [...listTemplateRoots(faultyExpression ?? text)].find((each) => isObject(values[each]));
  if (mapName === 'env' && !missingName) return 'Name a variable, as in {{env.HOME}}.';
  const membersOf = (map: string) => Object.keys(values[map] as object).map((key) => `${map}.${key}`);
  const names = mapName
    ? membersOf(mapName)
    : suggestedNames.flatMap((each) => (isObject(values[each]) ? membersOf(each) : [each]));
  if (mapName && mapName !== 'env') return `There is ${names.map((name) => `{{${name}}}`).join(', ')}.`;
  const lastParts = new Map(names.map((name) => [name.slice(name.indexOf('.') + 1), name]));
  const closestName = missingName === undefined ? undefined : findClosestWord(missingName, [...lastParts.keys()]);
  // Variables are recognised by their capitals, even if they aren't set.
  const variable = !mapName && missingName && /^[A-Z][A-Z0-9_]*$/.test(missingName) ? `env.${missingName}` : undefined;
  const suggestion = closestName === undefined ? variable : lastParts.get(closestName);
  const guess = suggestion ? `Did you mean {{${suggestion}}}?` : `Known values: ${suggestedNames.join(', ')}.`;
  if (mapName) return `${suggestion ? `${guess} Otherwise set` : 'Set'} the variable in this shell.`;
  const otherValues = chooseDestinationWording({
    cluster: `\`variables\` in ${nameSettings()} adds others.`,
    target: 'Fill in others with your deployment script first.',
  });
  return `${guess} ${otherValues} If it is for another program, put a backslash before it, in JSON two.`;
}
