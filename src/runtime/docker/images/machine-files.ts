import { existsSync, realpathSync, statSync } from 'node:fs';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DevclusterError } from '#support/errors';
import { loadExeca } from '#support/processes/load-execa';
import { formatRuntimeOption } from '#support/wording';
import type { TarEntry } from '../engine/archive.ts';
import { findSharedLibraries, loaderCache } from './libraries.ts';
import { findTool, toolFolders, tools } from './machine-tools.ts';
import { nodeDataFiles } from './node-data.ts';

const systemFiles = ['/etc/ssl/certs/ca-certificates.crt', loaderCache];

const generatedFiles: Readonly<Record<string, string>> = {
  '/etc/passwd':
    'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/nonexistent:/bin/sh\ndaemon:x:1:1:daemon:/usr/sbin:/bin/sh\n',
  '/etc/group': 'root:x:0:\ndaemon:x:1:\nnogroup:x:65534:\n',
  '/etc/nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files dns\n',
};

/** The parts of a machine that go into an image. */
export interface Machine {
  /** The real path of Node.js. */
  node: string;
  /** The macros that it was compiled with. */
  defines: readonly string[];
  /** Where to look for the tools. */
  folders: readonly string[];
}

function thisMachine(): Machine {
  return {
    node: process.execPath,
    defines: process.config.target_defaults?.defines ?? [],
    folders: toolFolders,
  };
}

/**
 * Collects the files that an image takes from this machine: the running Node.js, a shell, small tools, and all
 * libraries and data that they need.
 * @param targets the paths in the image for Node.js and for Perl. Perl is only for the port forwarder, and comes without
 * its modules.
 * @throws DevclusterError missing
 */
export async function collectMachineFiles(
  targets: { node: string; perl: string },
  machine = thisMachine(),
): Promise<TarEntry[]> {
  const find = (name: string, path: string) => {
    const tool = findTool(name, machine.folders);
    return tool === undefined ? [] : [{ source: realpathSync(tool), path }];
  };
  const others = [...tools.flatMap((name) => find(name, `/usr/bin/${name}`)), ...find('perl', targets.perl)];
  if (!others.some(({ path }) => path === '/usr/bin/sh'))
    throw new DevclusterError('missing', 'NO_SHELL', 'This machine has no shell to put into an image', {
      hint: `Use ${formatRuntimeOption('process')}.`,
    });
  const libraries = await findSharedLibraries([{ source: machine.node, path: targets.node }, ...others]);
  const sources = libraries.files.map(({ source }) => source);
  const data = [...systemFiles.filter(existsSync), ...nodeDataFiles(machine.defines, sources)];
  const node = await withoutSymbols(machine.node);
  return withoutCopies([
    { path: '/bin', linkTo: 'usr/bin' },
    { path: '/sbin', linkTo: 'usr/sbin' },
    { path: '/tmp', folder: true, mode: 0o1777 },
    { path: '/var/tmp', folder: true, mode: 0o1777 },
    // Tasks of other users need the libraries of a Node.js that is installed there.
    { path: '/root', folder: true, mode: 0o711 },
    { path: '/run', folder: true },
    { path: '/usr/sbin', folder: true },
    ...Object.entries(generatedFiles).map(([path, text]): TarEntry => ({ path, content: Buffer.from(text) })),
    ...libraries.folders.map((path): TarEntry => ({ path, folder: true })),
    ...data.map((path) => file(path, path, 0o644)),
    ...[...libraries.files, ...others].map(({ path, source }) => file(path, source, 0o755)),
    node ? { path: targets.node, content: node, mode: 0o755 } : file(targets.node, machine.node, 0o755),
  ]);
}

function file(path: string, source: string, mode: number): TarEntry {
  return { path, source, size: statSync(source).size, mode };
}

/** A smaller Node.js binary has its code in a shared library, so stripping the binary gains little. */
const minBytesToStrip = 32 << 20;

/**
 * Removes the debug symbols, an eighth of Node.js. Returns bytes, since a killed process would leave a file behind.
 * @returns undefined where there is no `strip`, or little to remove
 */
async function withoutSymbols(program: string): Promise<Buffer | undefined> {
  if (statSync(program).size < minBytesToStrip) return undefined;
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'devcluster-image-'));
  try {
    const copy = join(scratch.path, 'program');
    const execa = await loadExeca();
    await execa('strip', ['--strip-all', '-o', copy, program]);
    return await readFile(copy);
  } catch {
    return undefined;
  }
}

/**
 * Keeps the first entry of each path, and stores a file with several names once, such as `sh` and `dash`, or coreutils
 * that are one program. Other names are hard links: Ubuntu's coreutils refuse to run through a symbolic link.
 */
function withoutCopies(entries: readonly TarEntry[]): TarEntry[] {
  const paths = new Set<string>();
  const pathsByInode = new Map<string, string>();
  return entries.flatMap((entry): TarEntry[] => {
    if (paths.has(entry.path)) return [];
    paths.add(entry.path);
    if (!('source' in entry)) return [entry];
    const { dev, ino } = statSync(entry.source, { bigint: true });
    const first = pathsByInode.get(`${dev} ${ino}`);
    // Unpacking a link sets the mode of the file.
    if (first !== undefined) return [{ path: entry.path, hardLinkTo: first, mode: entry.mode ?? 0o644 }];
    pathsByInode.set(`${dev} ${ino}`, entry.path);
    return [entry];
  });
}
