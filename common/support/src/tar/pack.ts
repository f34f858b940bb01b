// Packs a folder with the system's `tar`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { sleep } from '../async/retry.ts';

/**
 * GNU tar needs these options to keep holes, exact times and extended attributes, and to fill a pipe with each write.
 * Other tars ignore the variable.
 */
const tarOptions = '--sparse --format=posix --blocking-factor=128 --read-full-records';
export const buildTarEnvironment = (searchPath: string, keepsAttributes = true) => ({
  PATH: searchPath,
  TAR_OPTIONS: keepsAttributes ? `${tarOptions} --xattrs --xattrs-include=*` : tarOptions,
});
const maxStderrLength = 4096;

const listPackArguments = (folder: string): string[] => ['--numeric-owner', '-C', folder, '-cf', '-', '.'];

/** Databases leave sockets in their folders, which tar mentions without failing. */
function findTarFailure(stderr: string): string | undefined {
  return stderr.split('\n').find((line) => !line.endsWith('socket ignored'));
}

/** After a signal has ended tar, this process waits this long for its own. */
const signalDelayMs = 1000;

/**
 * Writes a folder to a stream, without ending the stream.
 * @throws Error with tar's message if the archive is incomplete
 */
export async function packWithTar(
  folder: string,
  output: Writable,
  { searchPath, signal }: { searchPath: string; signal: AbortSignal },
): Promise<void> {
  const tar = spawn('tar', listPackArguments(folder), {
    // Apple's tar would add a member `._NAME` for each file with extended attributes, which other tars unpack as a file.
    env: { ...buildTarEnvironment(searchPath), COPYFILE_DISABLE: '1' },
    signal,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stderr = '';
  tar.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (stderr.length < maxStderrLength) stderr += text;
  });
  try {
    const [[code, killedBy]] = await Promise.all([once(tar, 'close'), pipeline(tar.stdout, output, { end: false })]);
    // Some programs end a process tree from the children up. That is an interruption, and no fault of the folder.
    if (killedBy) await sleep(signalDelayMs, signal);
    if (code !== 0) throw new Error(findTarFailure(stderr) || `tar exited with status ${code ?? killedBy}`);
  } finally {
    tar.kill();
  }
}
