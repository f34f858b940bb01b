// Finds and starts node hosts. A node host is the detached process that runs all services of one node; its pid file
// says whether it runs.
import { once } from 'node:events';
import { closeSync, existsSync, lstatSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createControlClient, type HostRecord, type HostSpec } from '#protocols/devcluster/control';
import { parseHostRecord, writeHostRecord } from '#protocols/devcluster/host-record';
import { DevclusterError, messageOf, systemCode, valueOr } from '#support/errors';
import { writeFileAtomic } from '#support/files/file-io';
import { withLock } from '#support/files/lock';
import { identifyProcess, type ProcessIdentity, readProcessState } from '#support/processes/process';
import { buildTaskPath } from '#support/processes/program-path';
import { spawnDetached } from '#support/processes/spawn-detached';
import { fileError } from '../allocation/file-error.ts';
import type { NodePaths } from '../paths.ts';
import { hostVariable } from './processes.ts';

/** What is known of a node's host without connecting to it. */
export type HostState =
  | { state: 'running' | 'paused'; record: HostRecord }
  /** It has ended without being asked to. */
  | { state: 'failed'; record?: HostRecord }
  | { state: 'stopped'; record?: undefined };

export interface HostProgram {
  nodeBinary: string;
  /** The bundled host. */
  script: string;
}

/** How a host that this process started has ended. */
export interface HostExit extends ProcessIdentity {
  code: number | null;
  signal: NodeJS.Signals | null;
}

/**
 * The variables that a node host inherits; others could contain secrets. They aren't part of any service's own `env`,
 * but embedded services run in the host's process, and the agent and the console read some of them there, such as PATH.
 */
const inheritedVariables = [
  'PATH',
  'HOME',
  'USER',
  'LOGNAME',
  'LANG',
  'LC_ALL',
  'TZ',
  'TMPDIR',
  'SSL_CERT_FILE',
  'MESOS_NATIVE_JAVA_LIBRARY',
];

/** Options of Node.js for node hosts. V8's own options would invalidate its built-in code cache. */
const nodeOptions = ['--v8-pool-size=1'];

export function readHostState(paths: NodePaths): HostState {
  const readPidFile = () => valueOr(() => readFileSync(paths.pidFile, 'utf8'), undefined);
  const text = readPidFile();
  if (text === undefined) return { state: 'stopped' };
  const record = parseHostRecord(text);
  if (!record) return { state: 'failed' };
  const state = readProcessState(record);
  // T is the state of a process that SIGSTOP has stopped.
  if (state !== undefined) return { state: state === 'T' ? 'paused' : 'running', record };
  // A crashing host writes its successor into the pid file before it exits, which may have happened after the read.
  const isReplaced = readPidFile() !== text;
  return isReplaced ? readHostState(paths) : { state: 'failed', record };
}

/** Like `readHostState`, but finds a host that isn't in the pid file by its control socket, and writes the file again. */
export async function findHost(paths: NodePaths): Promise<HostState> {
  const state = readHostState(paths);
  const controlSocket = state.record?.controlSocket ?? paths.controlSocket;
  if (state.state === 'running' || state.state === 'paused' || !existsSync(controlSocket)) return state;
  try {
    const { pid, startTime, utc, program, crash } = await createControlClient(controlSocket, 1_000).status();
    const record = { pid, startTime, utc, controlSocket, program, crash };
    // The disk may be full.
    valueOr(() => writeHostRecord(paths.pidFile, record), undefined);
    return readProcessState(record) === undefined ? state : { state: 'running', record };
  } catch {
    return state;
  }
}

/**
 * Starts the host of a node, unless it is running: detached, in a session of its own, with its output in
 * `logs/host.log`. If two processes start the same node at the same time, there is still only one host.
 * @param prepare writes the services' files; only called if the host must be started
 * @param onExit called at the host's end for as long as this process runs
 * @throws DevclusterError missing: no space, a folder that can't be written, a program that can't be started
 */
export async function startHost(
  paths: NodePaths,
  spec: HostSpec,
  program: HostProgram,
  prepare: () => Promise<void>,
  onExit: (exit: HostExit) => void,
): Promise<void> {
  if (!existsSync(program.script))
    throw new DevclusterError('missing', 'NOT_BUILT', `${program.script} is missing: devcluster is not built`, {
      hint: "Run 'npm run build' in devcluster's folder, or install the package again.",
    });
  await withLock(paths.locksDir, `node ${spec.cluster}/${spec.node}`, async () => {
    const { state } = await findHost(paths);
    if (state === 'running' || state === 'paused') return;
    try {
      for (const folder of [paths.folder, paths.logsDir, paths.dataDir])
        mkdirSync(folder, { recursive: true, mode: 0o700 });
      prepareSocketFolder(dirname(spec.controlSocket), paths);
      await prepare();
      await writeFileAtomic(paths.unitFile, JSON.stringify({ ...spec, taskPath: predictTaskPath(spec) }));
      rmSync(spec.controlSocket, { force: true });
      rmSync(paths.pidFile, { force: true });
    } catch (error) {
      throw fileError(error, paths.folder);
    }
    const identity = await launch(paths, spec, program, onExit);
    try {
      const record: HostRecord = { ...identity, controlSocket: spec.controlSocket, starting: true };
      writeFileSync(paths.pidFile, JSON.stringify(record), { mode: 0o600, flag: 'wx' });
    } catch (error) {
      // The host has written its own record already.
      if (systemCode(error) !== 'EEXIST') throw fileError(error, paths.pidFile);
    }
  });
}

/** Returns the PATH that the node's tasks will get from this process, unless its agent has a PATH of its own. */
function predictTaskPath({ services }: HostSpec): string | undefined {
  const agent = services.find(({ component }) => component === 'mesos-agent');
  return agent && agent.env.PATH === undefined ? buildTaskPath(process.env.PATH) : undefined;
}

/** Reads the PATH that a running node has taken from a shell for its tasks. */
export function readTaskPath(paths: NodePaths): string | undefined {
  if (readHostState(paths).state !== 'running') return undefined;
  return valueOr(() => (JSON.parse(readFileSync(paths.unitFile, 'utf8')) as HostSpec).taskPath, undefined);
}

async function launch(
  paths: NodePaths,
  spec: HostSpec,
  program: HostProgram,
  onExit: (exit: HostExit) => void,
): Promise<ProcessIdentity> {
  let log: number;
  try {
    log = openSync(join(paths.logsDir, 'host.log'), 'a', 0o600);
  } catch (error) {
    throw fileError(error, paths.logsDir);
  }
  try {
    // `spawn` leaves out the variables that are undefined.
    const variables = inheritedVariables.map((name) => [name, process.env[name]]);
    const child = spawnDetached(program.nodeBinary, [...nodeOptions, program.script, paths.unitFile], {
      cwd: paths.folder,
      stdio: ['ignore', log, log],
      env: { ...Object.fromEntries(variables), [hostVariable]: `${paths.folder}/` },
    });
    if (child.pid === undefined) {
      const [error] = await once(child, 'error');
      throw new DevclusterError(
        'missing',
        'HOST_NOT_STARTED',
        `The host of ${spec.node} can't be started: ${messageOf(error)}`,
      );
    }
    child.on('error', () => {});
    const identity = identifyProcess(child.pid) ?? { pid: child.pid, startTime: '' };
    child.once('exit', (code, signal) => onExit({ ...identity, code, signal }));
    child.unref();
    return identity;
  } finally {
    closeSync(log);
  }
}

/**
 * Creates the folder for sockets. Outside of the node's own it must belong to us alone, since anyone can create one in
 * /tmp.
 */
function prepareSocketFolder(folder: string, paths: NodePaths): void {
  if (folder === paths.folder) return;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const stat = lstatSync(folder);
  if (stat.isDirectory() && stat.uid === process.getuid?.() && (stat.mode & 0o077) === 0) return;
  throw new DevclusterError('missing', 'UNSAFE_FOLDER', `${folder} is accessible to other users, or belongs to one`, {
    hint: 'Remove it, or set XDG_RUNTIME_DIR to a folder that only you can use.',
  });
}
