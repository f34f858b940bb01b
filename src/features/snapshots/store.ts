// The named snapshots of a project: one file each, in a folder that outlives the project's clusters.
import { existsSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { listFolderIfExists, removeEmptyFolders } from '#support/files/file-io';
import type { Variables } from '#support/processes/variables';
import { findClosestWord } from '#support/text/closest-word';
import { toStateFolderError } from '../../cluster/state/record.ts';
import { clusterNamePattern } from '../../config/names.ts';
import { statePaths } from '../../runtime/paths.ts';

const namePattern = /^(?!-)[A-Za-z0-9._-]{1,100}$/;
const extension = '.tar';

export interface SnapshotStore {
  readonly folder: string;
  /** @throws DevclusterError BAD_SNAPSHOT_NAME */
  pathOf(name: string): string;
  /** Like `pathOf`, for a snapshot that must exist. @throws DevclusterError NO_SUCH_SNAPSHOT */
  find(name: string): string;
  /** @throws if the folder can't be read */
  listNames(): string[];
  /** Returns an unused name with the local date and time. */
  chooseName(prefix?: string): string;
  remove(name: string): void;
}

/**
 * @param project the name of the cluster, or of the main checkout's cluster in a worktree
 * @param cluster the cluster whose own folders are read too
 */
export function openSnapshotStore(env: Variables, project: string, cluster = project): SnapshotStore {
  const paths = statePaths(env);
  const folder = paths.snapshotsDir(project);
  const folders = [folder, paths.snapshotsDir(cluster), paths.undoSnapshotsDir(cluster)];
  const pathOf = (name: string) => {
    const files = folders.map((each) => join(each, `${checkName(name)}${extension}`));
    return files.find(existsSync) ?? files[0]!;
  };
  const listNames = () => [...new Set(folders.flatMap(listNamesIn))].sort();
  return {
    folder,
    pathOf,
    listNames,
    find(name) {
      if (existsSync(pathOf(name))) return pathOf(name);
      const snapshots = listNames();
      const closest = findClosestWord(name, snapshots);
      const hint =
        snapshots.length > 0
          ? adaptCommands`${closest ? `Did you mean '${closest}'? ` : ''}\`devcluster snapshot list\` shows its snapshots.`
          : adaptCommands('It has none yet. `devcluster snapshot save NAME` saves one.');
      throw new DevclusterError('notFound', 'NO_SUCH_SNAPSHOT', `'${project}' has no snapshot '${name}'`, {
        hint: looksLikeFile(name) ? `For a file, write --file ${name}.` : hint,
        details: { snapshots },
      });
    },
    chooseName(prefix = '') {
      const name = `${prefix}${formatLocalTime(new Date()).replace(' ', '-').replaceAll(':', '')}`;
      for (let count = 1; ; count++) {
        const candidate = count === 1 ? name : `${name}-${count}`;
        if (!existsSync(pathOf(candidate))) return candidate;
      }
    },
    remove(name) {
      const path = pathOf(name);
      if (existsSync(path)) rmSync(path, { force: true });
      removeEmptyFolders(dirname(path), paths.root);
    },
  };
}

/** Lists the projects that have a folder of snapshots. */
export function listProjectsWithSnapshots(env: Variables): string[] {
  const names = statePaths(env).snapshotRoots.flatMap((root) => listFolderIfExists(root));
  return [...new Set(names)].filter((name) => clusterNamePattern.test(name)).sort();
}

function listNamesIn(folder: string): string[] {
  try {
    return listFolderIfExists(folder)
      .flatMap((file) => (file.endsWith(extension) ? file.slice(0, -extension.length) : []))
      .filter((name) => namePattern.test(name));
  } catch (error) {
    throw toStateFolderError(error, folder);
  }
}

/** Formats a time as `2026-03-01 14:05:09`. */
export function formatLocalTime(time: Date): string {
  return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace('T', ' ');
}

export function looksLikeFile(name: string): boolean {
  return /\.(tar|gz|tgz|zip)$/.test(name);
}

function checkName(name: string): string {
  if (namePattern.test(name)) return name;
  throw new DevclusterError('usage', 'BAD_SNAPSHOT_NAME', `'${name}' is not a valid name for a snapshot`, {
    hint: 'Use at most 100 letters, digits, dots, underscores and hyphens, with no hyphen first. For a file, use --file.',
  });
}
