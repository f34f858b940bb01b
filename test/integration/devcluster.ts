import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { chown, cp, mkdtemp, rm } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { watchUncaught } from '../support/uncaught.ts';
import { call, callJson, endCalls } from './in-process.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));

/** The command as users run it. */
export const bin = join(packageFolder, 'bin', 'devcluster.js');

export interface Result {
  code: number;
  stdout: string;
  stderr: string;
}

export interface Workplace {
  /** Fresh XDG_STATE_HOME of this workplace. */
  stateHome: string;
  /** Folder to put files in; commands run there. */
  folder: string;
  cluster: string;
  run(...args: string[]): Promise<Result>;
  /** Runs with --json; fails the test with all output when the exit code isn't 0. */
  json<T = Record<string, never>>(...args: string[]): Promise<T>;
  /**
   * Like `json`, for commands that only read. Their code runs in this process, unless the workplace has its own user,
   * namespace, Node.js or package.
   */
  query<T = Record<string, never>>(...args: string[]): Promise<T>;
  /** Starts a command without waiting for it; `input` is its standard input. */
  start(
    args: readonly string[],
    env?: Record<string, string>,
    input?: string,
  ): { child: ChildProcess; ended: Promise<Result> };
  /** The variables that commands see. */
  environment: Readonly<Record<string, string | undefined>>;
  /** Pids of everything that was started below the state folder and still runs. */
  leftovers(): number[];
  /** The uncaught errors of its nodes so far, for a test that expects some; they no longer fail `close`. */
  takeUncaught(): Promise<string[]>;
  /** `down`, then removes the folders. @throws if a node has logged an uncaught error, even one that was removed since */
  close(): Promise<void>;
}

let counter = 0;

/** A user's surroundings of their own, so that tests neither meet each other nor a developer's cluster. */
export async function createWorkplace(
  options: {
    uid?: number;
    /** Variables of all its commands. */
    env?: Record<string, string>;
    /** Comes before every command: `nsenter …`. */
    prefix?: readonly string[];
    /** The Node.js that runs the commands; default: that of the tests. */
    node?: string;
    /** The command's file, if it is that of a copy of the package. */
    bin?: () => string;
    /** Reads the logs of the cluster's nodes, if they aren't in the state folder. */
    logs?: (cluster: string) => Promise<string>;
  } = {},
): Promise<Workplace> {
  if (!existsSync(join(packageFolder, 'dist', 'node-host.cjs')))
    throw new Error('dist/ is missing: run `npm run build` first');
  const folder = await mkdtemp(join(tmpdir(), 'devcluster-test-'));
  let command = bin;
  if (options.uid !== undefined) {
    await chown(folder, options.uid, options.uid);
    // The checkout may lie where that user can't read; an installed package wouldn't.
    for (const part of ['bin', 'dist', 'templates', 'package.json'])
      await cp(join(packageFolder, part), join(folder, 'package', part), { recursive: true });
    command = join(folder, 'package', 'bin', 'devcluster.js');
  }
  const stateHome = join(folder, 'state');
  const cluster = `t${process.pid}-${++counter}`;
  const environment = {
    ...process.env,
    XDG_STATE_HOME: stateHome,
    XDG_CONFIG_HOME: join(folder, 'config'),
    DEVCLUSTER_NAME: cluster,
    DEVCLUSTER_RUNTIME: 'process',
    NO_COLOR: '1',
    ...options.env,
  };
  const uncaught = watchUncaught(() => [stateHome]);
  const readLogs = async () => uncaught.add((await options.logs?.(cluster)) ?? '');
  const start: Workplace['start'] = (args, env = {}, input) => {
    uncaught.look();
    const [program, ...before] = [...(options.prefix ?? []), options.node ?? process.execPath];
    const child = spawn(program!, [...before, options.bin?.() ?? command, ...args], {
      cwd: folder,
      env: { ...environment, ...env },
      stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
      ...(options.uid === undefined ? {} : { uid: options.uid, gid: options.uid }),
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
      // The exit code for a command that a signal ended before it could handle that, as in shells.
      code: (code as number | null) ?? 128 + constants.signals[signal as NodeJS.Signals],
      stdout,
      stderr,
    }));
    return { child, ended };
  };
  const run = async (...args: string[]) => {
    // These may remove containers, and with them their logs.
    if (options.logs && args.some((word) => ['down', 'prune', 'up'].includes(word))) await readLogs();
    return start(args).ended;
  };
  const json: Workplace['json'] = async (...args) => {
    const result = await run(...args, '--json');
    if (result.code !== 0)
      throw new Error(`devcluster ${args.join(' ')} ended with ${result.code}\n${result.stdout}\n${result.stderr}`);
    return JSON.parse(result.stdout);
  };
  const needsProcess = Boolean(options.uid !== undefined || options.prefix?.length || options.node || options.bin);
  return {
    stateHome,
    folder,
    cluster,
    run,
    start,
    environment,
    json,
    query: (...args) => (needsProcess ? json(...args) : callJson({ folder, environment }, ...args)),
    leftovers: () => processesNaming(stateHome),
    takeUncaught: () => readLogs().then(uncaught.take),
    async close() {
      await endCalls({ folder, environment });
      await readLogs();
      uncaught.look();
      await (needsProcess ? start(['down']).ended : call({ folder, environment }, 'down'));
      await rm(folder, { recursive: true, force: true });
      uncaught.close();
    },
  };
}

/** Processes with a text in their arguments or environment: hosts and tasks carry the paths of their files. */
export function processesNaming(text: string): number[] {
  return readdirSync('/proc')
    .map(Number)
    .filter(
      (pid) =>
        Number.isInteger(pid) &&
        pid !== process.pid &&
        ['cmdline', 'environ'].some((file) => holds(`/proc/${pid}/${file}`, text)),
    );
}

function holds(file: string, text: string): boolean {
  try {
    return readFileSync(file, 'latin1').includes(text);
  } catch {
    return false;
  }
}
