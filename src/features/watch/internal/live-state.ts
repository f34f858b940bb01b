// What `--watch` knows about live folders between saves.
import { folderContains } from '#support/files/links';
import type { BuiltImage } from '../../builds/images.ts';
import { withoutIgnored } from '../../checkout/ignored.ts';
import type { LiveBuild } from './live-folders.ts';

export interface LiveState {
  /** The apps that the latest plan has given live folders. */
  apps: ReadonlyMap<string, LiveBuild>;
  /** The images of the latest plan, by the indexes of their items of `build`. */
  images: ReadonlyMap<number, BuiltImage>;
  /** The folders that are watched even if git ignores them, each with its latest settings. */
  folders: Map<string, LiveBuild>;
  /** The folders that a `before` of the save that is being planned may write to. */
  outputFolders: readonly string[];
  /** When each app's last live save was noticed, in milliseconds since 1970. */
  savedAt: Map<string, number>;
  /** Whether the Docker daemon has the files of a context. */
  visibleContexts: Map<string, boolean>;
  /** The settings with which each app's live folders were last announced. */
  announced: Map<string, string>;
}

export function createLiveState(): LiveState {
  return {
    apps: new Map(),
    images: new Map(),
    folders: new Map(),
    outputFolders: [],
    savedAt: new Map(),
    visibleContexts: new Map(),
    announced: new Map(),
  };
}

/** Drops the changed files that a running `before` may have written. If its own output interrupted it, it would never finish. */
export function dropOutputOfBefore({ outputFolders }: LiveState, files: readonly string[]): string[] {
  const inOutputFolders = files.filter((file) => outputFolders.some((folder) => folderContains(folder, file)));
  const output = new Set(inOutputFolders);
  for (const file of withoutIgnored(inOutputFolders)) output.delete(file);
  return files.filter((file) => !output.has(file));
}

/** Runs the planning of a save, during which the files that git ignores in the live folders of its builds are no saves. */
export async function withoutOutputAsSaves<T>(
  live: LiveState,
  keptBuilds: ReadonlySet<number>,
  signal: AbortSignal,
  plan: () => Promise<T>,
): Promise<T> {
  const built = [...live.folders].filter(([, { index, hasBefore }]) => hasBefore && !keptBuilds.has(index));
  live.outputFolders = built.map(([folder]) => folder);
  try {
    return await plan();
  } finally {
    // The events of an interrupted command may still come, and the next save builds the same images.
    if (!signal.aborted) live.outputFolders = [];
  }
}
