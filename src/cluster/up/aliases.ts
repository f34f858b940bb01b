// Gives changed aliases to running nodes as a file, since restarting a node would restart its tasks.
import { join } from 'node:path';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { readAliases } from '../../config/aliases.ts';
import { fileError } from '../../runtime/allocation/file-error.ts';
import type { OpenCluster } from '../context.ts';
import type { UpRun } from './run.ts';

export function hasChangedAliases({ previous, record }: Pick<UpRun, 'previous' | 'record'>): boolean {
  return (
    previous !== undefined &&
    JSON.stringify(readAliases(previous.config)) !== JSON.stringify(readAliases(record.config))
  );
}

/** This must precede `savePlan`, so that the next `up` repeats an interrupted copy. */
export async function storeAliases(run: UpRun, { record, runtime }: OpenCluster): Promise<void> {
  const file = join(run.context.records.paths.cluster(record.name).folder, nodeFiles.aliases);
  const text = JSON.stringify(readAliases(record.config));
  if (text === ((await readTextIfExists(file)) ?? '{}') && !hasChangedAliases(run)) return;
  await writeFileAtomic(file, text).catch((error: unknown) => {
    throw fileError(error, file);
  });
  if (run.previous?.plan) await runtime.docker?.copyFilesToNodes(record.plan);
}
