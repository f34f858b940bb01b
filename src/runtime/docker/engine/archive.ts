import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { type Pack, pack } from 'tar-stream';

/** An entry of an archive; `path` is absolute. Parent folders are added, readable for everybody. */
export type TarEntry = { path: string; mode?: number; uid?: number } & (
  | { content: Buffer }
  /** A file on this machine. */
  | { source: string; size: number }
  | { linkTo: string }
  /** The path of an earlier entry. */
  | { hardLinkTo: string }
  | { folder: true }
);

/** The same time for all entries, so that archives with the same content are identical. */
const mtime = new Date(0);

/** Creates the archive as a stream. A read error ends it. */
export function packArchive(entries: readonly TarEntry[]): Pack {
  const archive = pack();
  void write(archive, entries).catch((error: Error) => archive.destroy(error));
  return archive;
}

async function write(archive: Pack, entries: readonly TarEntry[]): Promise<void> {
  const folders = new Set(['/']);
  const addFolder = (path: string, mode: number, uid: number) => {
    folders.add(path);
    archive.entry({ name: `${path.slice(1)}/`, type: 'directory', mode, uid, gid: uid, mtime });
  };
  const addParentFolders = (path: string) => {
    const parent = path.slice(0, path.lastIndexOf('/')) || '/';
    if (folders.has(parent)) return;
    addParentFolders(parent);
    addFolder(parent, 0o755, 0);
  };
  for (const entry of entries) {
    const { path, uid = 0 } = entry;
    addParentFolders(path);
    const header = { name: path.slice(1), mode: entry.mode ?? 0o644, uid, gid: uid, mtime };
    if ('folder' in entry) addFolder(path, entry.mode ?? 0o755, uid);
    else if ('linkTo' in entry) {
      archive.entry({ ...header, type: 'symlink', linkname: entry.linkTo });
      folders.add(path);
    } else if ('hardLinkTo' in entry) archive.entry({ ...header, type: 'link', linkname: entry.hardLinkTo.slice(1) });
    else if ('content' in entry) archive.entry(header, entry.content);
    else await pipeline(createReadStream(entry.source), archive.entry({ ...header, size: entry.size }));
  }
  archive.finalize();
}

/** Creates a small archive in memory. */
export function packToBuffer(entries: readonly TarEntry[]): Promise<Buffer> {
  return buffer(packArchive(entries));
}
