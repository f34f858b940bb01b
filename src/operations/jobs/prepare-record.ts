// Remembers for each app which commands of `prepare` have last succeeded on a cluster.
import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { statePaths } from '../../runtime/paths.ts';
import { makeFolder, readTextIfExists, writeFileAtomic } from '../../support/files/file-io.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../destination.ts';

const hash = (value: unknown) => createHash('sha256').update(JSON.stringify(value)).digest('hex');

const locateFolder = ({ env }: OperationContext, { name }: Destination) =>
  join(statePaths(env).cluster(name).folder, 'prepare');

export function openPrepareRecord(context: OperationContext, destination: Destination, app: string) {
  const folder = locateFolder(context, destination);
  const [started, succeeded] = [join(folder, 'started'), join(folder, 'succeeded')];
  const read = (subfolder: string) => readTextIfExists(join(subfolder, hash(app)));
  const write = async (subfolder: string, text: string) => {
    await makeFolder(subfolder);
    await writeFileAtomic(join(subfolder, hash(app)), text);
  };
  return {
    hasEverStarted: async () => (await read(started)) !== undefined,
    hasSucceeded: async (commands: unknown) => (await read(succeeded)) === hash(commands),
    recordStart: () => Promise.all([write(started, app), write(succeeded, '')]),
    recordSuccess: (commands: unknown) => write(succeeded, hash(commands)),
  };
}

/** Makes all commands due again, since a new entry of the catalog may be an empty database. */
export async function forgetPreparations(context: OperationContext, destination: Destination): Promise<void> {
  if (destination.cluster)
    await rm(join(locateFolder(context, destination), 'succeeded'), { recursive: true, force: true });
}

/** Tells a user who rolls these apps back that their migrations aren't undone. */
export async function warnThatSchemaStays(
  context: OperationContext,
  destination: Destination,
  apps: readonly string[],
): Promise<void> {
  for (const app of destination.cluster ? apps : [])
    if (await openPrepareRecord(context, destination, app).hasEverStarted())
      context.progress.warn(
        `A rollback doesn't run or undo \`prepare\` of ${app}, so the database's schema stays as it is.`,
      );
}
