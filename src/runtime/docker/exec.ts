import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { formatDockerEnv } from '#protocols/docker/request';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { engineMessage, statusOf } from './engine/errors.ts';

/**
 * Runs a command in a container with this process's own terminal; resolves with its exit code.
 * @throws DevclusterError conflict when the container isn't running, missing when it doesn't have the program
 */
export async function execInContainer(
  docker: Docker,
  container: string,
  what: {
    command: readonly string[];
    env: Readonly<Record<string, string>>;
    folder?: string;
    user?: string | undefined;
    name: string;
  },
): Promise<number> {
  const { command, env, folder, user, name } = what;
  if (command.length === 0) throw new DevclusterError('usage', 'NO_COMMAND', 'There is no command to run');
  const hasTerminal = process.stdin.isTTY === true && process.stdout.isTTY === true;
  const creating = docker.getContainer(container).exec({
    Cmd: [...command],
    Env: formatDockerEnv(env),
    ...(folder === undefined ? {} : { WorkingDir: folder }),
    ...(user === undefined ? {} : { User: user }),
    AttachStdin: true,
    AttachStdout: true,
    AttachStderr: true,
    Tty: hasTerminal,
  });
  const exec = await creating.catch((error: unknown) => {
    throw toNotRunningError(error, name);
  });
  const stream = await exec.start({ hijack: true, stdin: true, Tty: hasTerminal });
  const detachTerminal = attachTerminal(docker, stream, exec, hasTerminal);
  try {
    return await waitForExitCode(exec, stream);
  } finally {
    detachTerminal();
  }
}

/**
 * Runs a program in a node's container, and resolves with its exit code and output.
 * @throws DevclusterError conflict when the container isn't running
 */
export async function runInside(
  docker: Docker,
  container: string,
  node: string,
  command: readonly string[],
  user?: string,
) {
  return runToEnd(docker, container, command, { user }).catch((error: unknown) => {
    throw toNotRunningError(error, node);
  });
}

/** Whether a command succeeds in a container; false if the container isn't running. */
export async function succeedsInContainer(
  docker: Docker,
  container: string,
  command: readonly string[],
): Promise<boolean> {
  try {
    return (await runToEnd(docker, container, command)).code === 0;
  } catch (error) {
    if (statusOf(error) === undefined) throw error;
    return false;
  }
}

/**
 * @param options.onLine gets each line of the output as it arrives
 * @param options.input is written to the command's stdin, which then stays open
 */
export async function runToEnd(
  docker: Docker,
  container: string,
  command: readonly string[],
  { user, onLine, input }: { user?: string | undefined; onLine?: (line: string) => void; input?: Buffer } = {},
): Promise<{ code: number; output: string }> {
  const attached = { AttachStdout: true, AttachStderr: true, ...(user === undefined ? {} : { User: user }) };
  const exec = await docker
    .getContainer(container)
    .exec({ Cmd: [...command], ...attached, ...(input && { AttachStdin: true }) });
  const stream = await exec.start({ hijack: true, stdin: input !== undefined });
  if (input) stream.write(input);
  const chunks: Buffer[] = [];
  const collect = new PassThrough();
  collect.on('data', (chunk: Buffer) => chunks.push(chunk));
  if (onLine) createInterface({ input: collect }).on('line', onLine);
  docker.modem.demuxStream(stream, collect, collect);
  const code = await waitForExitCode(exec, stream);
  return { code, output: Buffer.concat(chunks).toString('utf8') };
}

/** Resolves with the exit code. */
async function waitForExitCode(exec: Docker.Exec, stream: NodeJS.ReadableStream): Promise<number> {
  await new Promise<void>((resolve, reject) => {
    stream.once('end', resolve);
    stream.once('close', resolve);
    stream.once('error', reject);
  });
  const { ExitCode: code } = await exec.inspect();
  return code ?? 1;
}

/** Converts the error for a container that isn't running to one with a hint; returns others unchanged. */
function toNotRunningError(error: unknown, name: string): unknown {
  if (statusOf(error) !== 404 && statusOf(error) !== 409) return error;
  return new DevclusterError('conflict', 'NODE_NOT_RUNNING', `${name} is not running: ${engineMessage(error)}`, {
    hint: adaptCommands`Run 'devcluster start ${name}', or 'devcluster node resume ${name}' when it is paused.`,
  });
}

/** Connects the terminal and the command. @returns a function that disconnects them */
function attachTerminal(
  docker: Docker,
  stream: NodeJS.ReadWriteStream,
  exec: Docker.Exec,
  hasTerminal: boolean,
): () => void {
  const { stdin, stdout, stderr } = process;
  if (hasTerminal) stream.pipe(stdout, { end: false });
  else docker.modem.demuxStream(stream, stdout, stderr);
  stdin.pipe(stream);
  const resize = () => void exec.resize({ w: stdout.columns, h: stdout.rows }).catch(() => {});
  if (hasTerminal) {
    stdin.setRawMode(true);
    stdout.on('resize', resize);
    resize();
  }
  return () => {
    stdin.unpipe(stream);
    stdin.pause();
    if (hasTerminal) stdin.setRawMode(false);
    stdout.off('resize', resize);
  };
}
