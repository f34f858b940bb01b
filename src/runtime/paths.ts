import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { DevclusterError } from '#support/errors';
import { findNearestExisting, hasAccess } from '#support/files/file-io';
import { homeFolder } from '#support/processes/user';
import type { Variables } from '#support/processes/variables';
import { undoFolderName } from '../compatibility/undo-snapshots.ts';
import { checkClusterName } from '../config/names.ts';

/** The folders with clusters' files; everything in them is 0700 and owned by the user. */
export interface StatePaths {
  /** `$XDG_STATE_HOME/devcluster`. */
  readonly root: string;
  /** For locks between this user's processes. */
  readonly locksDir: string;
  cluster(cluster: string): ClusterPaths;
  /** A cluster's snapshots. They are in a dot-folder, which no release takes for a cluster, and outlive `down`. */
  snapshotsDir(cluster: string): string;
  /** A cluster's snapshots in the folder of earlier releases. */
  undoSnapshotsDir(cluster: string): string;
  /** The parents of those two folders. */
  readonly snapshotRoots: readonly string[];
  /** Has a folder for each removed cluster to whose next `up` a `down` hands something over. */
  readonly handoversDir: string;
}

export interface ClusterPaths {
  /** `<root>/<cluster>`: the record of the cluster, and all files of the `process` runtime. */
  readonly folder: string;
  readonly nodesDir: string;
  /** The cluster's secrets, each a file with mode 0600 and the secret's name. */
  readonly secretsDir: string;
  /** Keys by which the cluster's servers identify each other. */
  readonly keysDir: string;
  /** The environments of intercepted apps, with their secrets. */
  readonly interceptDir: string;
  /** A file with the names of the nodes that are cut off from the others. */
  readonly partitionsFile: string;
  /** What a running `snapshot save` or `restore` has to finish. */
  readonly snapshotJournal: string;
  /** A copy of that journal, once a `trash restore` has swapped all its data. */
  readonly swappedJournal: string;
  node(node: string): NodePaths;
}

export interface NodePaths {
  readonly folder: string;
  readonly locksDir: string;
  readonly unitFile: string;
  readonly pidFile: string;
  readonly logsDir: string;
  readonly dataDir: string;
  readonly controlSocket: string;
}

/** Longer paths may not fit into a socket address (104 bytes on macOS, 108 on Linux). */
const longestSocketPath = 100;

/**
 * @param env its XDG_STATE_HOME, HOME and XDG_RUNTIME_DIR are used
 * @throws DevclusterError usage, from `cluster` and `node`, for names that aren't safe as folder names
 */
export function statePaths(env: Variables = process.env): StatePaths {
  const root = join(absolute(env.XDG_STATE_HOME) ?? chooseStateHome(homeFolder(env)), 'devcluster');
  const [snapshots, undoSnapshots] = [join(root, '.snapshots'), join(root, undoFolderName)];
  return {
    root,
    locksDir: locksIn(root),
    cluster: (cluster) => clusterPaths(root, checkClusterName(cluster), env),
    snapshotsDir: (cluster) => join(snapshots, checkClusterName(cluster)),
    undoSnapshotsDir: (cluster) => join(undoSnapshots, checkClusterName(cluster)),
    snapshotRoots: [snapshots, undoSnapshots],
    handoversDir: join(root, '.removed'),
  };
}

/** Docker gives a user without a name the home `/`, where that user can't write. */
function chooseStateHome(home: string): string {
  return (home === '/' && findTemporaryStateHome(home)) || join(home, '.local', 'state');
}

/** Returns a folder in place of `~/.local/state`, if this user can't write the state folder there. */
export function findTemporaryStateHome(home: string): string | undefined {
  const isWritable = hasAccess(findNearestExisting(join(home, '.local', 'state', 'devcluster')), constants.W_OK);
  return isWritable ? undefined : join(tmpdir(), `devcluster-${process.getuid?.()}`);
}

/**
 * Returns the path of the lock file with the image digests. It lies beside the configuration, so that a team shares it;
 * without a configuration file, it lies in the user's state folder.
 */
export function pinsFileIn(configFolder: string | undefined, { root }: StatePaths): string {
  return configFolder === undefined ? join(root, 'images.lock') : join(configFolder, 'devcluster.lock');
}

const locksIn = (root: string) => join(root, '.locks');

function clusterPaths(root: string, cluster: string, env: Variables): ClusterPaths {
  const folder = join(root, cluster);
  const nodesDir = join(folder, 'nodes');
  return {
    folder,
    nodesDir,
    secretsDir: join(folder, 'secrets'),
    keysDir: join(folder, 'keys'),
    interceptDir: join(folder, 'intercept'),
    partitionsFile: join(folder, 'partitions.json'),
    snapshotJournal: join(folder, 'snapshot-journal.json'),
    swappedJournal: join(folder, 'swapped-journal.json'),
    node(node) {
      if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(node))
        throw new DevclusterError('usage', 'BAD_NODE_NAME', `'${node}' is not a valid node name`);
      const nodeFolder = join(nodesDir, node);
      return {
        folder: nodeFolder,
        locksDir: locksIn(root),
        unitFile: join(nodeFolder, 'unit.json'),
        pidFile: join(nodeFolder, 'pid'),
        logsDir: join(nodeFolder, 'logs'),
        dataDir: join(nodeFolder, 'data'),
        controlSocket: socketPath(root, nodeFolder, env),
      };
    },
  };
}

/**
 * The control socket is in the node's folder if that path is short enough. Otherwise it is in a folder for sockets, and
 * named by a hash. /tmp is the last choice, since another user may have created the folder there first.
 */
function socketPath(root: string, nodeFolder: string, env: Variables): string {
  const inNodeFolder = join(nodeFolder, 'control.sock');
  if (Buffer.byteLength(inNodeFolder) <= longestSocketPath) return inNodeFolder;
  const name = `${createHash('sha256').update(nodeFolder).digest('hex').slice(0, 20)}.sock`;
  const runtimeDir = absolute(env.XDG_RUNTIME_DIR);
  const candidates = [
    join(root, '.sockets', name),
    ...(runtimeDir ? [join(runtimeDir, 'devcluster', name)] : []),
    join(tmpdir(), `devcluster-${process.getuid?.()}`, name),
    join('/tmp', `devcluster-${process.getuid?.()}`, name),
  ];
  return candidates.find((path) => Buffer.byteLength(path) <= longestSocketPath) ?? inNodeFolder;
}

function absolute(path: string | undefined): string | undefined {
  return path && isAbsolute(path) ? path : undefined;
}
