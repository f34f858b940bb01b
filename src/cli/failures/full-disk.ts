/** Recognises a full disk as the root cause of a command's error, which often shows only as a timeout. */

import { hostname } from 'node:os';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, systemCode } from '#support/errors';
import { mayHaveBeenProcessed } from '../../clients/http.ts';
import { describeFullDisk, type FullDisk, findFullDisk, fullDiskHint } from '../../cluster/state/full-disk.ts';
import type { RuntimeKind } from '../../config/types.ts';
import { statePaths } from '../../runtime/paths.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';

/** The full disk that keeps the command's cluster from working, if there is one. */
export async function findFullClusterDisk(
  context: CommandContext,
  runtime: RuntimeKind,
): Promise<FullDisk | undefined> {
  const disk = await (runtime === 'docker' ? findDockerDisk(context) : findFullDisk(statePaths(context.env).root));
  const trashBytes = disk && (await measureTrash(context));
  return disk && trashBytes ? { ...disk, trashBytes } : disk;
}

/** Returns the size of the cluster's trash in bytes, or 0 if it can't be read. */
export async function measureTrash(context: CommandContext): Promise<number> {
  try {
    const { trashBytes } = await import('../../cluster/data/trash.ts');
    return await trashBytes(await openCluster(context), context.signal);
  } catch {
    return 0;
  }
}

/** Nodes in Docker keep their data on the engine's disk, which can only be checked if it is on this machine. */
async function findDockerDisk({ env }: CommandContext): Promise<FullDisk | undefined> {
  try {
    const { openEngine } = await import('../../runtime/docker/engine/engine.ts');
    const { DockerRootDir: path, Name: machine } = await openEngine(env, 2000).info();
    if (path === undefined || machine !== hostname()) return undefined;
    const disk = await findFullDisk(path);
    // `findFullDisk` falls back to a parent of a missing folder, which needn't be on Docker's disk.
    return disk?.path === path ? disk : undefined;
  } catch {
    return undefined;
  }
}

/** The codes of errors that occur when the command itself can't write. */
const writeErrorCodes = ['ENOSPC', 'DISK_FULL', 'NO_SPACE'];
/** The codes of errors that a full disk can cause indirectly, by stopping services or tasks. */
const indirectErrorCodes = [
  'SERVICE_UNREACHABLE',
  'MARATHON_ERROR',
  'MESOS_ERROR',
  'CONTROL_FAILED',
  'HOST_NOT_STARTED',
  'NOT_READY',
  'SERVICE_FAILED',
  'DEPLOYMENT_FAILED',
  'DEPLOYMENT_TIMEOUT',
  'ROLLED_BACK',
  'TRASH_FAILED',
  'COPY_FAILED',
  'WAIT_TIMEOUT',
  'JOB_NOT_PLACED',
  'JOB_NOT_RUN',
  'DNS_NO_ANSWER',
];

export function mayComeFromFullDisk(error: unknown): error is Error {
  return error instanceof Error && [...writeErrorCodes, ...indirectErrorCodes].includes(systemCode(error) ?? '');
}

/**
 * Puts the full disk in front of an error's message, and replaces the hint. The code and exit code still say what
 * has failed.
 */
export function withFullDisk(error: Error, disk: FullDisk): DevclusterError {
  const { kind, code, details } =
    error instanceof DevclusterError ? error : ({ kind: 'missing', code: 'DISK_FULL', details: {} } as const);
  // An error about an unwritable path says itself that the disk is full. Its further lines say what became of the work.
  const { unwritable } = (details ?? {}) as { unwritable?: string };
  const [firstLine, ...outcome] = error.message.split('\n');
  const message = [unwritable === undefined ? firstLine : `${unwritable} can't be written`, ...outcome].join('\n');
  return new DevclusterError(kind, code, `${describeFullDisk(disk)}\n${message}`, {
    hint: `${fullDiskHint(disk)} ${describeNextStep(error)}`,
    details: { ...(details as object | undefined), fullDisk: disk },
    cause: error,
  });
}

function describeNextStep(error: Error): string {
  if (mayHaveBeenProcessed(error))
    return adaptCommands('After that, `devcluster apps` shows whether the change was stored.');
  const { code, details } = error as Partial<DevclusterError>;
  const isAccepted = (details as { deployment?: string } | undefined)?.deployment !== undefined;
  return isAccepted && code !== 'ROLLED_BACK'
    ? adaptCommands('Marathon keeps the change and continues with it; `devcluster apps` shows how far it is.')
    : 'After that, run the command again.';
}
