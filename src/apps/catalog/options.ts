import { DevclusterError } from '../../support/errors.ts';
import { findClosestWord } from '../../support/text/closest-word.ts';
import type { CatalogEntry, OptionValue } from './entry.ts';

export type EntryOptions = Readonly<Record<string, OptionValue>>;

/**
 * Parses settings such as `mem=512` into an entry's options. A value gets the type of the option's default.
 * @throws DevclusterError usage
 */
export function readOptions({ name, options }: CatalogEntry, settings: readonly string[]): EntryOptions {
  return Object.fromEntries(
    settings.map((setting) => {
      const mark = setting.indexOf('=');
      const key = mark < 0 ? setting : setting.slice(0, mark);
      const byDefault = Object.hasOwn(options, key) ? options[key] : undefined;
      if (byDefault === undefined || mark < 0) {
        const meant = findClosestWord(key, Object.keys(options));
        const known = Object.keys(options).join(', ');
        const hint = known ? `It has ${known}; for instance --set ${meant ?? Object.keys(options)[0]}=…` : undefined;
        const what = mark < 0 ? `'${setting}' is not a setting` : `${name} has no option '${key}'`;
        throw new DevclusterError('usage', 'USAGE', what, hint === undefined ? {} : { hint });
      }
      return [key, parseOptionValue(setting.slice(mark + 1), byDefault, key)];
    }),
  );
}

function parseOptionValue(text: string, byDefault: OptionValue, key: string): OptionValue {
  if (typeof byDefault === 'string') return text;
  // Keep a number as text if converting would change its spelling: version 1.20 isn't 1.2.
  if (typeof byDefault === 'number' && /^-?\d+(\.\d+)?$/.test(text))
    return String(Number(text)) === text ? Number(text) : text;
  if (typeof byDefault === 'boolean' && /^(true|false)$/.test(text)) return text === 'true';
  const kind = typeof byDefault === 'number' ? 'a number' : 'true or false';
  throw new DevclusterError('usage', 'USAGE', `${key} must be ${kind}, not '${text}'`, {
    hint: `The default is ${byDefault}.`,
  });
}
