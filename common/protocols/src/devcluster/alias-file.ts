// Lets a running server follow the changes of `network.aliases`, since its restart would restart the node's tasks.
import { readFileSync, statSync } from 'node:fs';
import { valueOr } from '#support/errors';
import type { ExtraNames } from './extra-names.ts';
import { readServerSettings } from './server-settings.ts';

/**
 * Returns the same object until the file has changed. Without a file, as under Compose, the result is undefined, and the
 * server's settings hold.
 */
export type ReadAliases = () => ExtraNames['aliases'] | undefined;

export function createAliasReader(env: Readonly<Record<string, string>>): ReadAliases {
  const { aliasesFile } = readServerSettings(env);
  let last: { version: string; aliases: ExtraNames['aliases'] } | undefined;
  const readIfChanged = (file: string) => {
    const stats = statSync(file, { throwIfNoEntry: false });
    const version = `${stats?.ino} ${stats?.ctimeMs} ${stats?.size}`;
    return !stats || version === last?.version ? last : { version, aliases: JSON.parse(readFileSync(file, 'utf8')) };
  };
  return () => {
    // Docker may not have written all of the file yet.
    if (aliasesFile !== undefined) last = valueOr(() => readIfChanged(aliasesFile), last);
    return last?.aliases;
  };
}
