// Reads files that the user names, such as configurations and definitions, including pipes and standard input.
import { createReadStream } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';

/** This limit is what Marathon accepts in one request, and far more than anybody writes by hand. */
const maxFileBytes = 16 << 20;
const tooLarge = () => new Error(`it is larger than ${maxFileBytes >> 20} MB`);

const standardInput = '/dev/stdin';

/**
 * Matches pipes that the shell has opened, as in `--config <(command)`. Named pipes are excluded, since they may never
 * get a writer.
 */
const openPipe = /^\/(?:dev\/(?:fd\/|stdin$)|proc\/self\/fd\/)/;

/** Caches the content of pipes, which can be read only once, although some commands need a file several times. */
const pipes = new Map<string, Promise<Buffer>>();

/** The absolute path of a file that the user named; `-` is standard input. */
export function resolveUserPath(cwd: string, name: string): string {
  return name === '-' ? standardInput : resolve(cwd, name);
}

/** Whether a path is a pipe of the shell or standard input, which no other command can read again. */
export function isOpenPipe(path: string): boolean {
  return openPipe.test(path);
}

/**
 * Reads a text file as editors save it: in UTF-8, or in UTF-16 with a byte order mark, as on Windows. Line endings
 * become LF.
 * @throws Error that says what the file is instead, in words that follow its name and a colon; the system's errors
 */
export async function readTextFile(path: string): Promise<string> {
  return decodeText(await readPlainFile(path));
}

/**
 * Reads a regular file, or a pipe that the shell has opened. Reading other files could block forever.
 * @throws Error as in `readTextFile`
 */
export async function readPlainFile(path: string): Promise<Buffer> {
  if (isOpenPipe(path)) {
    return pipes.getOrInsertComputed(path, () =>
      readPipe(path === standardInput ? process.stdin : createReadStream(path)),
    );
  }
  const stats = await stat(path);
  if (stats.isDirectory()) throw new Error('it is a folder');
  if (!stats.isFile()) throw new Error('it is not a regular file, but a pipe, socket or device');
  if (stats.size > maxFileBytes) throw tooLarge();
  return readFile(path);
}

/** Reads a pipe to its end, but no further than the size limit of files. @throws Error as in `readTextFile` */
export async function readPipe(pipe: AsyncIterable<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of pipe) {
    size += chunk.length;
    if (size > maxFileBytes) throw tooLarge();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** @throws Error as in `readTextFile` */
export function decodeText(bytes: Buffer): string {
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)] ?? 'utf-8';
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Error('it is not text in UTF-8; save it in that encoding');
  }
  if (text.includes('\0')) throw new Error('it is not text, or is UTF-16 without a byte order mark; save it in UTF-8');
  // Some programs end lines with \r alone, and copies between systems may add a second one.
  return text.replace(/\r+\n?/g, (ends) => (ends.endsWith('\n') ? '\n' : '\n'.repeat(ends.length)));
}
