// Adds the catalog entries of a project, as far as possible at once.
import { settleAll } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { isInRepository } from '../../config/entry-names.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { listEntryIds, readCatalogItem } from '../catalog/configured-entries.ts';
import { describeEntryDestination, type EntryDestination } from '../catalog/destination.ts';
import { findInstalledEntry } from '../catalog/installed.ts';
import type { OperationContext } from '../context.ts';
import { addEntry, entryTimeoutSeconds } from '../deploy/add-entry.ts';
import type { Deployed, DeployOptions } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';

export async function addEntries(
  context: OperationContext,
  destination: Destination,
  catalog: ClusterConfig['catalog'],
  { isParallel, ...options }: DeployOptions & { isParallel: boolean },
  addOne: typeof addEntry = addEntry,
): Promise<Deployed[]> {
  const entryOptions = {
    ...options,
    timeoutSeconds: entryTimeoutSeconds,
    timeoutSetting: adaptCommands('`devcluster catalog add --timeout` on a cluster of your own'),
  };
  const takenPorts = catalog.flatMap((item) => (typeof item === 'string' ? [] : Number(item.options?.port) || []));
  const apps = catalog.length > 1 ? await destination.marathon.apps() : [];
  const circumstances = { ...describeEntryDestination(context, destination, apps), cwd: context.cwd };
  const additions: Promise<{ deployed: Deployed }>[] = [];
  let earlierEntries: Promise<unknown> = Promise.resolve();
  for (const { entry, settings } of catalog.map(readCatalogItem)) {
    const turn = earlierEntries;
    const hasPort = Promise.withResolvers<void>();
    // An entry changes nothing until all earlier ones are prepared, so that an error in one of them stops it.
    const confirm = async () => {
      await turn;
      if (isParallel) hasPort.resolve();
    };
    const add = () =>
      addOne(context, destination, entry, {
        ...entryOptions,
        wish: { settings, takenPorts, isConfigured: true },
        confirm,
      });
    const addition = isParallel && !isPreparedInTurn(entry, circumstances) ? add() : turn.then(add);
    additions.push(addition);
    earlierEntries = Promise.race([hasPort.promise, addition]);
    // The addition has the same error, which is thrown below.
    earlierEntries.catch(() => {});
  }
  return (await settleAll(additions)).map(({ deployed }) => deployed);
}

/**
 * Whether an entry is only prepared after the earlier ones. New local processes choose their ports in the order of the
 * list, so that each always gets the same, and git may prompt for a password.
 */
function isPreparedInTurn(
  entry: string,
  { containers, apps, cwd }: Pick<EntryDestination, 'containers' | 'apps'> & { cwd: string },
): boolean {
  if (isInRepository(entry)) return true;
  return !containers && !listEntryIds([entry], cwd).every((id) => findInstalledEntry(apps, id));
}
