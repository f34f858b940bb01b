// The two ways in which tests run a command: in the test's process, or as a process of its own.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import { runInProcess } from './in-process.ts';

/** The command as users run it. */
export const bin = fileURLToPath(new URL('../../bin/devcluster.js', import.meta.url));

export interface Result {
  code: number;
  stdout: string;
  stderr: string;
}

/** A running command. Await it for its result, whatever the exit code. */
export interface Command extends Promise<Result> {
  /** Parses the output of `--json`. Fails the test with all output if the exit code isn't 0. */
  json<T = Record<string, never>>(): Promise<T>;
}

export interface SpawnedCommand extends Command {
  /** The process, for a test that signals it or reads its output while it runs. */
  readonly child: ChildProcess;
  readonly ended: Promise<Result>;
  /** Waits until stdout or stderr has the text. Fails the test if the command ends without it. */
  waitForOutput(text: string | RegExp): Promise<void>;
}

export interface Shell {
  /**
   * Runs a command in the test's process, which is much quicker than starting one. A workspace with its own user,
   * namespace, Node.js or package spawns it instead.
   */
  run(...args: string[]): Command;
  /**
   * Starts a command as a process. Commands that use standard streams or signals need this: `exec`, `job`, `run`, `logs`
   * of tasks, and whatever goes on until Ctrl-C.
   */
  spawn(...args: string[]): SpawnedCommand;
  /**
   * Returns a shell with another folder, further variables, or standard input for spawned commands. With `cluster`, each
   * command has `-c`, which separate projects need to share one cluster.
   */
  with(changes: { folder?: string; cluster?: string; env?: Record<string, string>; input?: string | undefined }): Shell;
}

interface ShellOptions {
  folder: string;
  namedCluster?: string | undefined;
  environment: Readonly<Record<string, string | undefined>>;
  input?: string | undefined;
  uid?: number | undefined;
  /** The words before a spawned command's arguments; by default this Node.js and `bin`. */
  commandLine?(): string[];
  needsProcess?: boolean;
  beforeSpawn?(): void;
  /** Is awaited before a spawned command that may remove containers, and with them their logs. */
  beforeRemoval?: (() => Promise<void>) | undefined;
}

export function createShell(options: ShellOptions): Shell {
  const toLine = (args: string[]) => (options.namedCluster ? ['-c', options.namedCluster, ...args] : args);
  return {
    run: (...args) =>
      options.needsProcess ? spawnCommand(options, toLine(args)) : addJson(runInProcess(options, toLine(args)), args),
    spawn: (...args) => spawnCommand(options, toLine(args)),
    with: ({ env, cluster: namedCluster = options.namedCluster, ...changes }) =>
      createShell({ ...options, ...changes, namedCluster, environment: { ...options.environment, ...env } }),
  };
}

function addJson(ended: Promise<Result>, args: readonly string[]): Command {
  const json = async () => {
    const { code, stdout, stderr } = await ended;
    if (code !== 0) throw new Error(`devcluster ${args.join(' ')} ended with ${code}\n${stdout}\n${stderr}`);
    return JSON.parse(stdout);
  };
  return Object.assign(ended, { json });
}

function spawnCommand(options: ShellOptions, args: readonly string[]): SpawnedCommand {
  let started: ReturnType<typeof startProcess> | undefined;
  const start = () => (started ??= startProcess(options, args));
  const mayRemove = args.some((word) => ['down', 'prune', 'up'].includes(word));
  const ended = mayRemove && options.beforeRemoval ? options.beforeRemoval().then(() => start().ended) : start().ended;
  // A test that asks for the process gets it at once, without waiting for `beforeRemoval`.
  const members = {
    child: { get: () => start().child },
    ended: { value: ended },
    waitForOutput: { value: (text: string | RegExp) => start().waitForOutput(text) },
  };
  return Object.defineProperties(addJson(ended, args), members) as SpawnedCommand;
}

function startProcess(
  { folder, environment, input, uid, commandLine, beforeSpawn }: ShellOptions,
  args: readonly string[],
) {
  beforeSpawn?.();
  const [program, ...before] = commandLine?.() ?? [process.execPath, bin];
  const child = spawn(program!, [...before, ...args], {
    cwd: folder,
    env: environment,
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    ...(uid === undefined ? {} : { uid, gid: uid }),
  });
  let stdout = '';
  let stderr = '';
  child.stdin?.end(input);
  child.stdout?.on('data', (chunk) => {
    stdout += chunk;
  });
  child.stderr?.on('data', (chunk) => {
    stderr += chunk;
  });
  const ended = once(child, 'close').then(([code, signal]) => ({
    // A command that a signal has ended gets the exit code that a shell would report.
    code: (code as number | null) ?? 128 + constants.signals[signal as NodeJS.Signals],
    stdout,
    stderr,
  }));
  const waitForOutput = (text: string | RegExp) =>
    new Promise<void>((resolve, reject) => {
      const hasText = (output: string) => (typeof text === 'string' ? output.includes(text) : text.test(output));
      const check = () => [stdout, stderr].some(hasText) && resolve();
      for (const stream of [child.stdout, child.stderr]) stream?.on('data', check);
      check();
      ended.then(
        () => reject(new Error(`devcluster ${args.join(' ')} ended without ${text}\n${stdout}\n${stderr}`)),
        reject,
      );
    });
  return { child, ended, waitForOutput };
}
