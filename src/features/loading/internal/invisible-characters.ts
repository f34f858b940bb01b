import { listStrings } from '../../../support/values/list-strings.ts';
import type { Definitions } from '../../definitions/definition.ts';

/**
 * Matches an unusual space, a line separator or a format character, with the word before it. Joiners are part of emoji
 * and some scripts, so they only match after ASCII.
 */
const invisiblePattern = /[\w-]{0,20}((?! )\p{Z}|(?!\p{Join_C}|\p{EComp})\p{Cf}|(?<!\P{ASCII})\p{Join_C})/u;

const names: Readonly<Record<string, string>> = {
  '\u00a0': 'a no-break space',
  '\u00ad': 'a soft hyphen',
  '\u200b': 'a zero-width space',
  '\u202f': 'a narrow no-break space',
  '\ufeff': 'a byte order mark',
};

/**
 * Returns a warning for each command that contains an invisible character, as text copied from a web page often does.
 */
export function findInvisibleCharacters({ source, findPosition, ...definitions }: Definitions): string[] {
  return (['apps', 'groups'] as const).flatMap((kind) =>
    definitions[kind].flatMap((definition, index) =>
      listCommands(definition).flatMap(({ steps, text }) => {
        const [matchedText, character] = invisiblePattern.exec(text) ?? [];
        if (character === undefined) return [];
        const position = findPosition?.(kind, index, steps, matchedText);
        const where = position ? `${source}:${position.line}:${position.column}` : source;
        const code = character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0');
        const name = names[character] ?? 'an invisible character';
        const field = steps.findLast((step) => commandFields.has(String(step)));
        return [`${where}: ${field} has ${name} (U+${code}), which counts as part of a word`];
      }),
    ),
  );
}

const commandFields = new Set(['cmd', 'args', 'command']);
const commandParentFields = new Set([
  'apps',
  'pods',
  'groups',
  'containers',
  'exec',
  'healthChecks',
  'healthCheck',
  'check',
]);

/** The commands of apps, pods and their checks. */
function listCommands(definition: object) {
  const isOtherField = (step: string | number) => typeof step === 'string' && !commandParentFields.has(step);
  return listStrings(definition).filter(({ steps }) => commandFields.has(String(steps.find(isOtherField))));
}
