import { DevclusterError } from '#support/errors';
import { findClosestWord } from '#support/text/closest-word';
import type { CatalogEntry } from '../entry.ts';
import type { EntryOptions, OptionValue } from '../types.ts';

/**
 * Parses settings such as `mem=512` into an entry's options. A value gets the type of the option's default.
 * @param formatExample shows in a hint how the user sets an option
 * @throws DevclusterError usage
 */
export function readOptions(
  { name, options }: CatalogEntry,
  settings: readonly string[],
  formatExample = (option: string) => `--set ${option}=…`,
): EntryOptions {
  return Object.fromEntries(
    settings.map((setting) => {
      const equalsIndex = setting.indexOf('=');
      const key = equalsIndex < 0 ? setting : setting.slice(0, equalsIndex);
      const defaultValue = Object.hasOwn(options, key) ? options[key] : undefined;
      if (defaultValue === undefined || equalsIndex < 0) {
        const suggestion = findClosestWord(key, Object.keys(options));
        const optionNames = Object.keys(options).join(', ');
        const hint = optionNames
          ? `It has ${optionNames}; for instance ${formatExample(suggestion ?? Object.keys(options)[0]!)}`
          : undefined;
        const message = equalsIndex < 0 ? `'${setting}' is not a setting` : `${name} has no option '${key}'`;
        throw new DevclusterError('usage', 'USAGE', message, hint === undefined ? {} : { hint });
      }
      return [key, parseOptionValue(setting.slice(equalsIndex + 1), defaultValue, key)];
    }),
  );
}

function parseOptionValue(text: string, defaultValue: OptionValue, key: string): OptionValue {
  if (typeof defaultValue === 'string') return text;
  // Keep a number as text if converting would change its spelling: version 1.20 isn't 1.2.
  if (typeof defaultValue === 'number' && /^-?\d+(\.\d+)?$/.test(text))
    return String(Number(text)) === text ? Number(text) : text;
  if (typeof defaultValue === 'boolean' && /^(true|false)$/.test(text)) return text === 'true';
  const kind = typeof defaultValue === 'number' ? 'a number' : 'true or false';
  throw new DevclusterError('usage', 'USAGE', `${key} must be ${kind}, not '${text}'`, {
    hint: `The default is ${defaultValue}.`,
  });
}
