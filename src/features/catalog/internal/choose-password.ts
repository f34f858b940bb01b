// Decides which password an entry gets when it is added, and when saved data is restored into it.

import type { AppInfo } from '#protocols/marathon/types';
import { earlierPassword, hadEarlierPassword } from '../../../compatibility/catalog-options.ts';
import { type EntryDataInfo, readDataLabel } from '../data-info.ts';
import { catalogLabels } from '../installed.ts';
import { isGenerated, randomPassword, readChosenPassword, readEntryPassword } from '../password.ts';
import { matchesHash } from './secret-hash.ts';

interface PasswordRequest {
  /** The entry's first app, if the entry is installed. */
  installed: AppInfo | undefined;
  /** The option `password`, if this command sets it. */
  requested: string | undefined;
  /** Whether the option comes from devcluster.yml, which also applies to data that was created without it. */
  isConfigured: boolean;
  /** Whether the server is known to take the password anew at each start. */
  appliesAtEachStart: boolean;
  generate(): string;
}

export interface PasswordChoice {
  /** It is undefined if the entry keeps the default of the release that has added it. */
  password: string | undefined;
  /** The password that was generated for the data, or adopted with it. */
  dataPassword: string | undefined;
  isRequestIgnored?: true;
}

export async function choosePassword(request: PasswordRequest): Promise<PasswordChoice> {
  const { installed, requested, appliesAtEachStart } = request;
  const createChoice = (password = request.generate()) => ({ password, dataPassword: password });
  if (!installed)
    return [undefined, randomPassword].includes(requested)
      ? createChoice()
      : { password: requested, dataPassword: undefined };
  const dataPassword = installed.labels[catalogLabels.dataPassword];
  const chosen = readChosenPassword(installed);
  const present = { password: chosen ?? dataPassword, dataPassword };
  if (requested === undefined || requested === present.password) return present;
  if (requested === randomPassword) {
    if (appliesAtEachStart && !isGenerated(dataPassword ?? '')) return createChoice();
    return dataPassword === undefined ? present : createChoice(dataPassword);
  }
  // The user doesn't know the data's password, and so couldn't set it back if the option locked everyone out.
  const hash = findPasswordHash(readDataLabel(installed));
  const needsOwn = dataPassword !== undefined && hash !== undefined && (await matchesHash(dataPassword, hash));
  return request.isConfigured && chosen === undefined && needsOwn
    ? { ...present, isRequestIgnored: true }
    : { password: requested, dataPassword };
}

/**
 * Returns the password that an entry's app adopts with restored data, or undefined if it keeps its own.
 * @param current describes the app's present data
 */
export async function chooseRestoredPassword(
  app: AppInfo,
  saved: EntryDataInfo,
  current: EntryDataInfo,
): Promise<string | undefined> {
  const present = readEntryPassword(app);
  const isChosen = readChosenPassword(app) !== undefined;
  // If the server takes its password at each start, the user's option opens any data.
  if (isChosen && current.rules?.isBuiltIn && findPasswordHash(current) === undefined) return undefined;
  const password = saved.password ?? (await findEarlierPassword(app, saved, current));
  // A server without a password has other arguments, so only the option can turn the login on or off.
  return present && password && password !== present ? password : undefined;
}

/** The snapshots of earlier releases have at most the hash of their password. */
async function findEarlierPassword(
  app: AppInfo,
  saved: EntryDataInfo,
  current: EntryDataInfo,
): Promise<string | undefined> {
  const chosen = readChosenPassword(app);
  const hash = findPasswordHash(saved);
  const formerDefault =
    app.labels[catalogLabels.defaultPassword] ?? (hadEarlierPassword(saved.entry) ? earlierPassword : undefined);
  if (hash === undefined) return chosen ?? formerDefault;
  // The user may have changed the password of this very data in the server, and then set the option.
  if (chosen !== undefined && hash === findPasswordHash(current)) return chosen;
  for (const candidate of [chosen, app.labels[catalogLabels.dataPassword], formerDefault])
    if (candidate !== undefined && (await matchesHash(candidate, hash))) return candidate;
  return undefined;
}

function findPasswordHash(info: EntryDataInfo | undefined): string | undefined {
  return info?.secrets.find(({ name }) => name === 'password')?.hash;
}
