import { randomUUID } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf, systemCode } from '#support/errors';
import { makeFolder, overwriteJson, readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import type { RecordedWorktree } from '#support/files/git-worktree';
import { removeTree } from '#support/files/remove-tree';
import { type Build, describeBuild, thisBuild } from '#support/package/build-info';
import { upgradeClusterRecord } from '../../compatibility/cluster-record.ts';
import type { Stamped } from '../../compatibility/stored.ts';
import { clusterNamePattern } from '../../config/names.ts';
import type { ClusterConfig, Engine, RawConfig, RuntimeKind } from '../../config/types.ts';
import { type StatePaths, statePaths } from '../../runtime/paths.ts';
import type { DockerDaemon } from '../../runtime/types.ts';
import type { Allocation, ClusterPlan, NodeAllocation } from '../../topology/types.ts';
import { registerServiceCredentials } from '../access/credentials.ts';
import type { ClusterOwner } from './owner.ts';
import type { Repository } from './repository.ts';
import { fromStoredNames, toStoredNames } from './stored-names.ts';

/**
 * The stored record of a cluster, `<state>/<name>/cluster.json`. It is written before anything is started, so that the
 * cluster can be removed whatever happens. `compatibility/cluster-record.ts` brings the records of earlier releases to
 * this form, and `stored-names.ts` lists the fields whose stored keys differ from their names here.
 */
export interface ClusterRecord extends Stamped {
  /** Keep this number: the `down` of releases up to 0.13.0 deletes a cluster with a higher one without saving its data. */
  format: 1;
  name: string;
  /** Distinguishes clusters of the same name. */
  id: string;
  createdAt: string;
  /**
   * - `creating`: the cluster has never been ready.
   * - `stopped`: the whole cluster was stopped on request.
   * - `kept`: the cluster was removed, except for its data.
   */
  phase: 'creating' | 'up' | 'stopped' | 'kept';
  runtime: RuntimeKind;
  /** The daemon in which the nodes were last started. A record of 0.9.0 or earlier may lack it, or have an outdated one. */
  dockerDaemon?: DockerDaemon | undefined;
  engine: Engine;
  config: ClusterConfig;
  /** The folder of the cluster's configuration file, which also holds the lock file with the image digests. */
  configFolder?: string | undefined;
  /** The configuration file. Its patches also apply to deployments from other folders. */
  configFile?: string | undefined;
  /** Every `configFolder` and `nestedWorktree` that the cluster has had, in which its tasks may have left files. */
  configFolders?: readonly string[] | undefined;
  /** The real path of the project folder that the cluster belongs to. Read it with `findOwnerFolder`. */
  projectFolder?: string | undefined;
  /** The repository that the cluster belongs to. A record of 0.14.0 or earlier lacks it. */
  repository?: Repository | undefined;
  /** Is set as long as every `up` has had the cluster's name from -c or DEVCLUSTER_NAME, in place of its project's own. */
  isNameOverridden?: true | undefined;
  /** The linked worktree in which the latest `up` ran, if `configFile` lies above it. */
  nestedWorktree?: string | undefined;
  /** The name of the main checkout's cluster, if this one is a linked worktree's own. */
  worktreeOf?: string;
  /** The linked worktree that has `projectFolder`, where it was then. */
  worktree?: RecordedWorktree | undefined;
  /**
   * Is set if a worktree's cluster has its own host folders and Docker volumes in place of those that its apps write to.
   * One that 0.15.0 or earlier has created lacks it, since its data is in the shared ones.
   */
  hasOwnMounts?: true | undefined;
  /** Settings from flags and variables, so that a plain `up` keeps them. */
  overrides?: RawConfig;
  /** Is set if the latest `up` has opened the cluster only because of DEVCLUSTER_ALLOWED, which no later one remembers. */
  isOpenedByVariable?: boolean | undefined;
  /** The reserved addresses, ports and folders; undefined until the first `up` has reserved them. */
  allocation?: Allocation;
  /** The allocations of nodes that left the cluster. An agent that returns needs its old ports to open its data. */
  removedNodeAllocations?: readonly NodeAllocation[] | undefined;
  /**
   * For each node whose data could be listed when it left the cluster, the persistence ids of its volumes and of its
   * trash.
   */
  removedNodeVolumes?: Readonly<Record<string, readonly string[]>> | undefined;
  /** The flags that agents had before the latest `up`. They count where the plan lacks an agent, or hasn't reached it. */
  registeredAgents?: RegisteredAgents | undefined;
  /** The principal of an upstream Marathon. Masters refuse a change, so clusters and data without one never get one. */
  marathonPrincipal?: string | undefined;
  /** Is set if the upstream programs get a gate. `sudoUid` is the user who set the gate up through `sudo`. */
  gate?: { sudoUid?: number | undefined } | undefined;
  /** Is set while the allocation of kept data still has the addresses of other `network` settings. */
  needsNewAddresses?: boolean | undefined;
  plan?: ClusterPlan;
  /** The ids of units that still run with an earlier plan, for example because an `up` was interrupted. */
  outdatedUnits?: readonly string[];
  /** Is set in the phase `creating` if the cluster has data from before, which a failed `up` must not remove. */
  hasData?: boolean;
  /** Is set if the `down` of 0.15.0 or earlier has saved the data, and may have deleted a part. `up` deletes the rest. */
  isSavedForRemoval?: true;
  /** The owner of a temporary cluster, which is removed when its owner ends. */
  owner?: ClusterOwner;
  /** Is set if a temporary cluster has lost its owner, to be kept after a failed test. Other tests may still use it. */
  wasTemporary?: true;
  /** How long the last `up` or `start` took. */
  readyInSeconds?: number;
}

/** Whether `run` or the library has created the cluster, even if it was then kept after a failed test. */
export function isTemporary({ owner, wasTemporary }: Pick<ClusterRecord, 'owner' | 'wasTemporary'>): boolean {
  return Boolean(owner ?? wasTemporary);
}

/** For each node, the flags with which its agent has registered, as far as they decide whether it can recover. */
export type RegisteredAgents = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** The record of a cluster that has an allocation and a plan. */
export type PlannedRecord = ClusterRecord & { allocation: Allocation; plan: ClusterPlan };

export function isPlanned(record: ClusterRecord | undefined): record is PlannedRecord {
  return record?.plan !== undefined && record.allocation !== undefined;
}

export interface RecordStore {
  readonly paths: StatePaths;
  /**
   * Reads a record. Like `write`, it also registers the cluster's credentials for this process's later requests.
   * @throws DevclusterError when it can't be read or understood
   */
  read(name: string): Promise<ClusterRecord | undefined>;
  /** Creates the cluster's folder if needed. @throws DevclusterError missing when it can't be written */
  write(record: ClusterRecord): Promise<void>;
  /** Removes the cluster's folder with everything in it. */
  remove(name: string): Promise<void>;
  /** Removes only the record, and leaves the cluster's data and secrets. */
  removeFile(name: string): Promise<void>;
  /** Names of all clusters that have a folder, sorted. */
  names(): Promise<string[]>;
}

export function newRecord(details: Pick<ClusterRecord, 'name' | 'runtime' | 'engine' | 'config'>): ClusterRecord {
  return { format: 1, id: randomUUID(), createdAt: new Date().toISOString(), phase: 'creating', ...details };
}

export function createRecordStore(env: Readonly<Record<string, string | undefined>>): RecordStore {
  const paths = statePaths(env);
  const fileOf = (name: string) => join(paths.cluster(name).folder, 'cluster.json');
  return {
    paths,
    async read(name) {
      const text = await readTextIfExists(fileOf(name)).catch((error: unknown) => {
        throw toStateFolderError(error, fileOf(name));
      });
      const record = text === undefined ? undefined : parseRecord(text, name, fileOf(name));
      if (record?.plan) registerServiceCredentials(record.plan, paths.cluster(name));
      return record;
    },
    async write(record) {
      if (record.plan) registerServiceCredentials(record.plan, paths.cluster(record.name));
      const stamped = { ...record, writtenBy: thisBuild() };
      const json = `${JSON.stringify(toStoredNames(stamped))}\n`;
      try {
        await makeFolder(paths.cluster(record.name).folder);
        await writeFileAtomic(fileOf(record.name), json).catch((error: unknown) => {
          // `stop` and `down --keep-data` must work on a full disk.
          const isFull = ['ENOSPC', 'EDQUOT'].includes(systemCode(error) ?? '');
          if (!isFull || !['stopped', 'kept'].includes(record.phase)) throw error;
          overwriteJson(fileOf(record.name), json);
        });
      } catch (error) {
        throw toStateFolderError(error, paths.cluster(record.name).folder);
      }
    },
    async remove(name) {
      try {
        await removeTree(paths.cluster(name).folder);
      } catch (error) {
        throw toStateFolderError(error, paths.cluster(name).folder);
      }
    },
    removeFile: (name) => removeTree(fileOf(name)),
    async names() {
      const entries = await readdir(paths.root, { withFileTypes: true }).catch((error: unknown) => {
        if (systemCode(error) === 'ENOENT') return [];
        throw toStateFolderError(error, paths.root);
      });
      return entries
        .filter((entry) => entry.isDirectory() && clusterNamePattern.test(entry.name))
        .map((entry) => entry.name)
        .sort();
    },
  };
}

function parseRecord(text: string, name: string, file: string): ClusterRecord {
  let record: Partial<ClusterRecord>;
  try {
    record = JSON.parse(text) as Partial<ClusterRecord>;
  } catch (error) {
    throw recordDamagedError(name, file, messageOf(error));
  }
  if (typeof record?.format === 'number' && record.format > 1) throw recordTooNewError(name, record.writtenBy);
  if (record?.format !== 1 || record.name !== name || !record.config?.components || !record.phase)
    throw recordDamagedError(name, file, "it isn't the record of a cluster");
  return upgradeClusterRecord(fromStoredNames(record) as ClusterRecord);
}

function recordTooNewError(name: string, writtenBy: Build | undefined): DevclusterError {
  const writerText = writtenBy ? adaptCommands`devcluster ${describeBuild(writtenBy)}` : 'a newer devcluster';
  return new DevclusterError(
    'unexpected',
    'RECORD_TOO_NEW',
    `The cluster '${name}' was last changed by ${writerText}`,
    {
      hint: `This is ${describeBuild(thisBuild())}, which can't read its record: use that version, or a newer one.`,
    },
  );
}

function recordDamagedError(name: string, file: string, why: string): DevclusterError {
  return new DevclusterError(
    'unexpected',
    'RECORD_DAMAGED',
    `The record of '${name}' can't be read: ${why} (${file})`,
    {
      hint: adaptCommands`Restore that file from a backup, or run \`devcluster down\` and \`devcluster up\` in its project, which keep its data. \`devcluster down -c ${name} --delete-data\` removes the cluster with all of its data.`,
    },
  );
}

/** Turns the system's error about the state folder into one that says what to do. */
export function toStateFolderError(error: unknown, path: string): unknown {
  const code = systemCode(error);
  if (code === 'ENOSPC' || code === 'EDQUOT')
    return new DevclusterError('missing', 'DISK_FULL', `The disk is full: ${path} can't be written`, {
      hint: 'Free some space, or choose another place with XDG_STATE_HOME.',
      details: { unwritable: path },
      cause: error,
    });
  if (['EACCES', 'EPERM', 'EROFS', 'ENOENT', 'ENOTDIR', 'EEXIST', 'ENAMETOOLONG', 'ELOOP'].includes(code ?? ''))
    return new DevclusterError('missing', 'STATE_NOT_WRITABLE', `${path} can't be used: ${messageOf(error)}`, {
      hint: 'devcluster keeps its records there: change the permissions, or set XDG_STATE_HOME to another folder.',
      cause: error,
    });
  return error;
}

/**
 * Rejects working as root in another user's state folder. New files would belong to root, and lock that user out of
 * their own cluster. This happens easily, since some configurations of `sudo` keep HOME.
 * @throws DevclusterError conflict
 */
export async function assertOwnStateFolder({ root }: StatePaths): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const uid = (await stat(root).catch(() => undefined))?.uid ?? 0;
  if (uid === 0) return;
  throw new DevclusterError(
    'conflict',
    'OTHERS_FOLDER',
    `The clusters in ${root} belong to another user (uid ${uid})`,
    {
      hint: `Leave out sudo, or run as that user (sudo -u '#${uid}'). For clusters of root's own set XDG_STATE_HOME.`,
    },
  );
}
