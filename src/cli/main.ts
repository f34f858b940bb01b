/**
 * The entry point of the `devcluster` program. It connects `runCli` to this process: its arguments, streams, signals
 * and exit code.
 */

import { devNull } from 'node:os';
import { setCommandAdapter } from '#support/command-lines';
import { exitCodes, systemCode, valueOr } from '#support/errors';
import { commands } from './commands.ts';
import { loadCommand } from './load-command.ts';
import { resolveProgramName } from './parsing/command-name.ts';
import { parseArguments } from './parsing/parse.ts';
import { runCli } from './run-cli.ts';
import { releaseClosedTerminalOnExit } from './terminal/closed-terminal.ts';
import { installSignalHandlers } from './terminal/signals.ts';

async function main(argv: readonly string[]): Promise<never> {
  const { stdout, stderr, env } = process;
  releaseClosedTerminalOnExit();
  const isFolderDeleted = valueOr(() => process.cwd(), undefined) === undefined;
  // Node.js can't even resolve a path or start a program without a working directory.
  if (isFolderDeleted) process.chdir('/');
  const cwd = process.cwd();
  const exitCode = await runCli(argv, {
    // No relative path leads from a deleted folder to the program.
    programName: resolveProgramName({ program: process.argv[1] ?? '', cwd: isFolderDeleted ? devNull : cwd, env }),
    cwd,
    isFolderDeleted,
    env,
    stdout,
    stderr,
    setCommandAdapter,
    handleInterrupts: installSignalHandlers,
    setFollowing: handleClosedPipes(),
  });
  await Promise.all([flush(stdout), flush(stderr)]);
  process.exit(exitCode);
}

/**
 * A command that prints until Ctrl-C exits quietly when its reader has gone, as in `devcluster logs -f | head`. Any other
 * command finishes its work without output, so that its exit code is accurate.
 * @returns a function that sets which of the two kinds is running
 */
function handleClosedPipes(): (isFollowing: boolean) => void {
  let exitsWithReader = false;
  process.stdout.on('error', (error) => {
    // A closed terminal responds with EIO, and its SIGHUP decides the exit code. A disowned command gets no SIGHUP.
    if (process.stdout.isTTY && systemCode(error) === 'EIO') {
      if (exitsWithReader) process.kill(process.pid, 'SIGHUP');
      exitsWithReader = false;
      return;
    }
    if (!['EPIPE', 'ECONNRESET'].includes(systemCode(error) ?? '')) throw error;
    if (exitsWithReader) process.exit(exitCodes.ok);
  });
  process.stderr.on('error', () => {});
  return (isFollowing) => {
    exitsWithReader = isFollowing;
  };
}

/** Resolves when all earlier output has been written, or when nobody reads the stream any more. */
function flush(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    if (stream.writable) stream.write('', () => resolve());
    else resolve();
  });
}

/** Loads the code that nearly every command needs. The build calls this to fill V8's code cache. */
export async function loadAll(): Promise<void> {
  const commonCommands = ['up', 'down', 'status', 'start', 'apps', 'samples', 'logs', 'deploy', 'completion'];
  for (const name of commonCommands) await loadCommand(name);
  parseArguments(['status', '--json'], commands);
  await import('../runtime/process/index.ts');
  await import('../features/definitions/samples.ts');
}

// To write V8's code cache, the build runs this program's bundle with `--write-cache`, and only calls `loadAll`. Users
// start the program through bin/devcluster.js, where `--write-cache` is an unknown option like any other.
const isWritingCodeCache = process.argv[2] === '--write-cache' && !process.argv[1]?.endsWith('/devcluster.js');
if (!isWritingCodeCache) void main(process.argv.slice(2));
