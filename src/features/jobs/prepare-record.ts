// Remembers for each app which commands of `prepare` have last succeeded on a cluster, and in which state.
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { valueOr } from '#support/errors';
import { makeFolder, readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import { statePaths } from '../../runtime/paths.ts';
import { hashJson } from '../builds/build-inputs.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../targets/destination.ts';
import type { PrepareState } from './internal/prepare-state.ts';

/** Any run has `created` these in the project's folder, even one that has failed. The last one has seen these `touched`. */
type FileKind = 'created' | 'touched';

export interface PrepareRecord {
  hasEverStarted(): Promise<boolean>;
  /** Returns undefined unless the last run has succeeded with these commands. `at` is in milliseconds since 1970. */
  readSuccess(commands: unknown): Promise<{ state: PrepareState; at: number } | undefined>;
  readFiles(kind: FileKind): Promise<string[]>;
  recordFiles(kind: FileKind, paths: readonly string[]): Promise<void>;
  recordStart(): Promise<void>;
  forgetSuccess(): Promise<void>;
  recordSuccess(commands: unknown, state: PrepareState): Promise<void>;
}

const recordFolderOf = ({ env }: OperationContext, { name }: Destination): string =>
  join(statePaths(env).cluster(name).folder, 'prepare');

export function openPrepareRecord(context: OperationContext, destination: Destination, app: string): PrepareRecord {
  const folder = recordFolderOf(context, destination);
  type Part = 'started' | 'succeeded' | 'state' | FileKind;
  const fileOf = (part: Part) => join(folder, part, hashJson(app));
  const write = async (part: Part, text: string) => {
    await makeFolder(join(folder, part));
    await writeFileAtomic(fileOf(part), text);
  };
  return {
    hasEverStarted: async () => (await readTextIfExists(fileOf('started'))) !== undefined,
    async readSuccess(commands) {
      if ((await readTextIfExists(fileOf('succeeded'))) !== hashJson(commands)) return undefined;
      const text = await readTextIfExists(fileOf('state'));
      const state = valueOr(() => JSON.parse(text ?? '') as PrepareState, undefined);
      // A success whose state is missing or damaged doesn't count, so the jobs run again.
      if (!(state?.data && state.volumes)) return undefined;
      return { state, at: (await stat(fileOf('succeeded'))).mtimeMs };
    },
    readFiles: async (kind) => (await readTextIfExists(fileOf(kind)))?.match(/[^\0]+/g) ?? [],
    recordFiles: (kind, paths) => write(kind, paths.join('\0')),
    async recordStart() {
      await Promise.all([write('started', app), write('succeeded', '')]);
    },
    forgetSuccess: () => write('succeeded', ''),
    async recordSuccess(commands, state) {
      await write('state', JSON.stringify(state));
      await write('succeeded', hashJson(commands));
    },
  };
}

/** Says which jobs a restore has made due. It never throws, since the data is restored either way. */
export async function warnOfDueJobs(context: OperationContext, destination: Destination): Promise<void> {
  const folder = join(recordFolderOf(context, destination), 'started');
  const names = await readdir(folder).catch((): string[] => []);
  if (names.length === 0) return;
  const deployed = await destination.marathon.apps().catch(fallBackTo([]));
  const ids = deployed.map(({ id }) => id).filter((id) => names.includes(hashJson(id)));
  if (ids.length > 0)
    context.progress.warn(
      adaptCommands`\`prepare\` of ${ids.sort().join(', ')} is due, since the restored data may have an older schema. \`devcluster deploy --prepare\` runs it.`,
    );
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
