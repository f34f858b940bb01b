// Decides what becomes of the options that were deleted from devcluster.yml.
import type { AppInfo } from '#protocols/marathon/types';
import type { RuntimeKind } from '../../../config/types.ts';
import { listInitialOptions, readDataLabel } from '../data-info.ts';
import type { CatalogEntry } from '../entry.ts';
import { isBuiltIn } from '../find.ts';
import type { InstalledEntry } from '../installed.ts';
import { readChosenPassword } from '../password.ts';

/** Mesos reserves these with an app's volume. */
const reservedOptions = ['cpus', 'mem', 'disk'];

/**
 * @param app the entry's first app
 * @returns the options that return to their defaults, and those that the entry's data keeps at another value
 */
export function sortDeletedOptions(
  entry: CatalogEntry,
  { options, keepsData, app }: Pick<InstalledEntry, 'options' | 'keepsData'> & { app: AppInfo },
  deleted: readonly string[],
  runtime: RuntimeKind,
): { reset: string[]; fixed: string[] } {
  const dataOptions = [
    ...reservedOptions,
    ...listInitialOptions(entry, runtime),
    // A local process runs the installed program, whatever `version` says.
    ...(runtime === 'docker' ? ['version', 'image'] : []),
    // Only a built-in server is known to take its password at each start.
    ...(isBuiltIn(entry) ? [] : ['password']),
  ];
  const findInitial = (name: string) => readDataLabel(app)?.options.find((each) => each.name === name)?.initial;
  const isFixed = (name: string) =>
    keepsData &&
    dataOptions.includes(name) &&
    (findInitial(name) ?? String(options[name])) !== String(entry.options[name]);
  const isSet = (name: string) => (name === 'password' ? readChosenPassword(app) : options[name]) !== undefined;
  const { reset = [], fixed = [] } = Object.groupBy(deleted.filter(isSet), (name) =>
    isFixed(name) ? 'fixed' : 'reset',
  );
  return { reset, fixed };
}
