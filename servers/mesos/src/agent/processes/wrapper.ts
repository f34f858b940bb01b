import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { noteMarkers } from '#protocols/devcluster/markers';
import { readTaskRecord } from '#protocols/mesos/task-processes';
import { type CommandEnd, taskRecordFile } from '#protocols/mesos/task-record';
import { retry } from '#support/async/retry';
import { systemCode } from '#support/errors';
import { writeFileAtomicSync } from '#support/files/file-io';
import { fixedLocalePs } from '#support/processes/ps';
import type { ProcessEnvironment } from '../tasks/environment.ts';
import { describeTooLong } from '../tasks/size-limits.ts';

/** The command of a task or an executor. */
export interface LaunchSpec {
  /** The sandbox: its working directory, with `stdout`, `stderr` and the record. */
  directory: string;
  /** Program and arguments; without a slash it is searched in PATH. */
  command: readonly [string, ...string[]];
  /** The whole environment; it must include the sandbox variable. */
  environment: ProcessEnvironment;
  user?: { uid: number; gid: number };
  /** Whether it resolves names like the machine, not like the cluster's tasks. */
  namesOfHost?: boolean;
  /** Present for the command of `job run`. Without `hasInput`, it reads from /dev/null like all other commands. */
  job?: { hasInput: boolean };
}

/**
 * The wrapper around each command, run by /bin/sh. It records its identity before the command runs, and how that ended,
 * in the format of #protocols/mesos/task-record. It is only the parent of the command: they share session and process
 * group, and it ignores signals to the group (caught signals are reset to the default in children). Its own standard
 * error is the record, since shells write there which signal ended a command. The command is run by `exec` in a
 * subshell, so that it is always a program and never a builtin of the shell.
 */
const buildWrapperScript = (
  runCommand: string,
) => `# The wrapper around each task's command; a devcluster agent wrote it.
[ -n "$BASH_VERSION" ] && set +o posix
exec 3>>stderr >>stdout 2>>${taskRecordFile}
${
  process.platform === 'linux'
    ? 'read -r s </proc/$$/task/$$/stat; echo "started $s" >&2'
    : `echo "started $$ UTC $(${fixedLocalePs} -o lstart= -p $$)" >&2`
}
exec 4>&-
command -v "$1" >/dev/null || { echo "Failed to execute '$1': ${noteMarkers.missingProgram}" >&3; echo 'ended 1' >&2; exit 1; }
${runCommand}
echo "ended $s" >&2
exit $s
`;

const groupSignals = 'HUP INT QUIT USR1 USR2 PIPE ALRM TERM';

const runTask = `trap : ${groupSignals}
(exec "$@" 2>&3 3>&-)
s=$?`;

/**
 * A job's streams are pipes, because Linux opens /dev/stdout and /dev/stdin anew: that would truncate a file, and fails
 * for the socket by which the agent sends input. Two `cat`s append the output to the files. After the command has
 * ended, the wrapper ends what it left behind and waits for them, but only three seconds if a daemon holds the pipes.
 * If a `cat` can't write, the loss is recorded and the rest is discarded, since SIGPIPE would end a migration halfway.
 * If not even the record can be written, the status 0 becomes 1.
 * The `cat` for the input survives a kill's SIGTERM, since its end would look like the end of a complete input.
 */
const runJob = `devcluster_copiers=
devcluster_copy() {
  trap '' ${groupSignals}; exec <"$1"
  command -p cat || { echo 'lost output' >&2; s=$?; command -p cat >/dev/null; exit $s; }
}
if [ -d /proc/self/fd ] && command -p mkfifo -m 600 .stdout .stderr 2>/dev/null; then
  (devcluster_copy .stdout) & devcluster_copiers=$!
  (devcluster_copy .stderr >&3) & devcluster_copiers="$devcluster_copiers $!"
  exec >.stdout 3>.stderr
  command -p rm .stdout .stderr
fi
trap : ${groupSignals}
if [ -S /dev/fd/0 ]; then
  exec 4<&0
  { (trap '' HUP INT QUIT TERM; command -p cat) <&4 3>&- & } | (exec "$@" 2>&3 3>&- 4<&-)
else
  (exec "$@" 2>&3 3>&-)
fi
s=$?
if [ "$devcluster_copiers" ]; then
  exec >/dev/null 3>&-
  kill -TERM 0
  (while command -p sleep 3; do kill -ALRM $$ || exit; done) &
  for copier in $devcluster_copiers; do
    wait $copier 2>/dev/null || { [ $? -lt 128 ] && [ $s = 0 ] && s=1; break; }
  done
fi`;

/** The wrapper's path, and the shell that runs it. */
export interface Wrapper {
  readonly shell: string;
  readonly script: string;
}

/**
 * Writes the wrapper to a file, so that process lists show a short name instead of its whole text. The old file is
 * replaced, not overwritten, since a running wrapper may still read it.
 * @throws system errors
 */
export function writeWrapper(folder: string, shell = '/bin/sh', kind: 'task' | 'job' = 'task'): Wrapper {
  const path = join(folder, `run-${kind}`);
  writeFileAtomicSync(path, buildWrapperScript(kind === 'job' ? runJob : runTask), { mode: 0o644 });
  return { shell, script: path };
}

/**
 * Starts a command in its wrapper, retrying if the system has no free process for a moment (EAGAIN). If the command
 * runs as another user, who may not be able to read the wrapper's file, the wrapper is passed as an open file.
 * @param prefix a prefix for the command; only the agent's own user may run it, so the change of users comes after it
 * @throws system errors when the process can't be started
 */
export function spawnWrapped(
  { shell, script }: Wrapper,
  { directory, command, environment, user, job }: LaunchSpec,
  prefix: readonly string[],
): Promise<ChildProcess> {
  const wrapped = [shell, user ? '/dev/fd/3' : script, ...command];
  const switchUser = user ? ['/usr/bin/setpriv', `--reuid=${user.uid}`, `--regid=${user.gid}`, '--clear-groups'] : [];
  const [file = shell, ...args] = prefix.length > 0 ? [...prefix, ...switchUser, ...wrapped] : wrapped;
  const trySpawn = async (): Promise<ChildProcess> => {
    const scriptFd = user && openSync(script, 'r');
    try {
      const child = spawn(file, args, {
        ...(prefix.length > 0 ? {} : { argv0: 'sh', ...user }),
        cwd: directory,
        env: environment,
        detached: true,
        stdio: [job?.hasInput ? 'pipe' : 'ignore', 'ignore', 'ignore', scriptFd, 'pipe'],
      });
      if (child.pid === undefined) throw await new Promise<Error>((resolve) => child.once('error', resolve));
      return child;
    } catch (error) {
      throw systemCode(error) === 'E2BIG' ? new Error(describeTooLong(command, environment), { cause: error }) : error;
    } finally {
      if (scriptFd !== undefined) closeSync(scriptFd);
    }
  };
  const retryable = (error: unknown) => systemCode(error) === 'EAGAIN';
  return retry(trySpawn, { delayMs: 50, timeoutMs: 2000, retryable });
}

/**
 * Waits until the wrapper has recorded its identity or has ended: either closes its file descriptor 4. Before that, only
 * its parent can find it, since /proc shows no environment while a process executes a new program.
 */
export async function awaitRecord(wrapper: ChildProcess): Promise<void> {
  await once((wrapper.stdio[4] as Readable).resume(), 'end');
}

/** How a command ended, after its wrapper has exited. */
export async function readWrappedCommandEnd(
  directory: string,
  code: number | null,
  signal: NodeJS.Signals | null,
): Promise<CommandEnd | undefined> {
  // A code above 128 may be the command's own or stand for a signal, and only the record tells which.
  if (signal === null && code !== null && code <= 128) return { status: code };
  const recorded = (await readTaskRecord(directory))?.end;
  return recorded ?? (signal === null ? { status: code ?? 1 } : { signal, coreDumped: false });
}
