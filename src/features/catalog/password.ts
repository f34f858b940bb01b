// Reads and exchanges the password of an installed entry. This file is pure.
//
// The password is stored in the labels of the entry's apps, as if the user had set the option. Marathon therefore has it
// before it creates the volume, and it follows the definition into the trash. A second label marks a password that
// belongs to the data, because devcluster has generated it, or a restore has adopted it.

import { valueOr } from '#support/errors';
import { isSecretName, isSecretOption } from '#support/secrets/patterns';
import { type Json, mapStrings } from '#support/values/map-strings';
import { earlierPassword, hadEarlierPassword } from '../../compatibility/catalog-options.ts';
import { catalogLabels, readEntryOptions } from './installed.ts';
import type { EntryOptions } from './types.ts';

interface Labelled {
  labels?: Readonly<Record<string, string>> | null | undefined;
}

/** This value of the option `password` stands for the data's own password. */
export const randomPassword = '(random)';

/** Letters and digits need no quotes in URLs and commands. The first letter keeps parsers from reading a number. */
export function generatePassword(): string {
  return `p${crypto.randomUUID().replaceAll('-', '')}`;
}

export function isGenerated(password: string): boolean {
  return /^p[0-9a-f]{32}$/.test(password);
}

/** Whether new data of an entry with these defaults gets a random password. An empty default means that nobody logs in. */
export function getsRandomPassword({ password }: EntryOptions): boolean {
  return typeof password === 'string' && password !== '';
}

/** Returns the defaults of an installed entry whose labels have no password, since an earlier release has added it. */
export function toEarlierDefaults(defaults: EntryOptions): EntryOptions {
  return defaults.password === randomPassword ? { ...defaults, password: earlierPassword } : defaults;
}

/** Returns the password of an entry's app, or undefined if it has none or its labels don't tell. */
export function readEntryPassword(app: Labelled): string | undefined {
  const labels = app.labels ?? {};
  const { password } = readEntryOptions({ labels });
  if (password !== undefined) return String(password);
  if (!hadEarlierPassword(labels[catalogLabels.entry])) return undefined;
  // An entry of the user's own may have the name of a built-in one, and another default.
  return parseUrlLogin(labels[catalogLabels.url])?.password ?? earlierPassword;
}

/** Returns the option `password` of an entry's app if the user has set it. */
export function readChosenPassword(app: Labelled): string | undefined {
  const labels = app.labels ?? {};
  const { password } = readEntryOptions({ labels });
  return password === undefined || password === labels[catalogLabels.dataPassword] ? undefined : String(password);
}

/** Returns the data's random password if the option has replaced it, since the server may still need it. */
export function readReplacedPassword(app: Labelled): string | undefined {
  const password = app.labels?.[catalogLabels.dataPassword] ?? '';
  return isGenerated(password) && password !== readEntryPassword(app) ? password : undefined;
}

export function parseUrlLogin(url = ''): { user: string; password: string } | undefined {
  const [, user = '', password] = /:\/\/([^\s/@:]*):([^\s/@]*)@/.exec(url) ?? [];
  return password === undefined ? undefined : { user, password: valueOr(() => decodeURIComponent(password), password) };
}

/** Returns an entry's app with the password of other data. The entry's files may be gone, so the app is edited. */
export function adoptPassword<A extends Labelled>(app: A, password: string): A {
  const former = readEntryPassword(app) ?? '';
  const labels = app.labels ?? {};
  const { args } = app as { args?: string[] };
  const exchange = (text: string, pointer: string): string => {
    if (isGenerated(former)) return text.replaceAll(former, () => password);
    // A password such as `postgres` may be a part of anything, so it only counts where a name says what it is.
    const [, field, key = ''] = pointer.split('/');
    const isPassword = field === 'env' ? isSecretName(key) : field === 'args' && isSecretOption(args?.[+key - 1] ?? '');
    return isPassword && text === former && text !== key ? password : text;
  };
  const edited = mapStrings(app as unknown as Json, exchange) as unknown as A;
  const url = labels[catalogLabels.url];
  const [before, after] = [former, password].map(encodeURIComponent);
  const [search, replacement] = isGenerated(former) ? [former, after!] : [`:${before}@`, `:${after}@`];
  return {
    ...edited,
    labels: {
      ...edited.labels,
      ...(url !== undefined && { [catalogLabels.url]: url.replace(search, replacement) }),
      [catalogLabels.options]: JSON.stringify({ ...readEntryOptions({ labels }), password }),
      [catalogLabels.dataPassword]: password,
    },
  };
}

/** Gives an earlier version of an entry's app the present password, if that version ran on other data. */
export function keepDataPassword<A extends Labelled>(version: A, current: Labelled): A {
  const [password, former] = [readEntryPassword(current), readEntryPassword(version)];
  const isSameData = version.labels?.[catalogLabels.dataPassword] === current.labels?.[catalogLabels.dataPassword];
  if (isSameData || !password || !former || password === former) return version;
  const adopted = adoptPassword(version, password);
  const data = current.labels?.[catalogLabels.data];
  return data === undefined ? adopted : { ...adopted, labels: { ...adopted.labels, [catalogLabels.data]: data } };
}
