// Runs the `docker` program, which follows the user's settings for contexts, .dockerignore and BuildKit.

import { createTimeoutSignal } from '#support/async/timeout-signal';
import { DevclusterError, messageOf } from '#support/errors';
import { isMissingProgram } from '#support/processes/program-path';
import { isInCi } from '#support/processes/variables';

const installHint = 'Install it, or name an image that is there in the definition, without {{image}} and `build`.';
const installInJobHint =
  'Install it in an earlier step of the CI job. In the image node:26-trixie, run `apt-get update && apt-get install -y docker-cli docker-buildx`. docs/testing/ci.md leads to whole workflows.';

export interface ProgramOptions {
  /** Called with each line of the program's output. */
  onLine?: (line: string) => void;
  signal?: AbortSignal;
  /** Further variables for the program. */
  variables?: Readonly<Record<string, string>>;
}

/** @returns `lines` has stderr too, where Docker also warns of its own settings, so only `stdout` can be parsed */
export async function runDocker(
  args: readonly string[],
  { onLine, signal, variables = {} }: ProgramOptions = {},
): Promise<{ code: number; lines: string[]; stdout: string }> {
  const { execa } = await import('execa');
  const lines: string[] = [];
  const settings = { all: true, reject: false, stdin: 'ignore', env: variables } as const;
  const child = execa('docker', args, { ...settings, ...(signal && { cancelSignal: signal }) });
  try {
    for await (const line of child.iterable({ from: 'all' })) {
      lines.push(line);
      onLine?.(line);
    }
  } catch {
    // The result contains the error.
  }
  const result = await child;
  signal?.throwIfAborted();
  if (result.exitCode !== undefined) return { code: result.exitCode, lines, stdout: result.stdout };
  const missing = isMissingProgram(result.cause, 'docker');
  throw new DevclusterError(
    'missing',
    'NO_DOCKER',
    missing
      ? '`docker`, which builds the image, is not on the PATH'
      : `docker can't be run: ${messageOf(result.cause)}`,
    { hint: missing && isInCi(process.env) ? installInJobHint : installHint, cause: result.cause },
  );
}

/**
 * Streams the binary output of a command. The command is ended if the caller stops reading.
 * @throws Error with Docker's message if the command fails
 */
export async function* readDockerOutput(args: readonly string[], signal: AbortSignal): AsyncGenerator<Buffer> {
  const { execa } = await import('execa');
  const settings = { buffer: { stdout: false }, reject: false, stdin: 'ignore', cancelSignal: signal } as const;
  const child = execa('docker', args, settings);
  try {
    yield* child.stdout;
    const { failed, stderr, shortMessage } = await child;
    signal.throwIfAborted();
    if (failed) throw new Error(stderr.trim().split('\n').at(-1) || shortMessage);
  } finally {
    child.kill();
    await child;
  }
}

/** Lists the variables that choose Docker's engine and builder, or change what it builds. */
export function listDockerVariables(): [string, string | undefined][] {
  return Object.entries(process.env).filter(([name]) => /^(DOCKER_|BUILDX_BUILDER$|SOURCE_DATE_EPOCH$)/.test(name));
}

const results = new Map<string, ReturnType<typeof runDocker>>();

/** Runs a command whose output doesn't change, once for all builds. @returns its stdout, or '' if it fails */
export async function queryDocker(args: readonly string[]): Promise<string> {
  const key = JSON.stringify([args, process.env.PATH, listDockerVariables()]);
  const run = () => runDocker(args, { signal: createTimeoutSignal(30_000) });
  const result = await results.getOrInsertComputed(key, run).catch(() => undefined);
  if (result?.code !== 0) results.delete(key);
  return result?.code === 0 ? result.stdout : '';
}
