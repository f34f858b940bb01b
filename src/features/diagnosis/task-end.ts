// Reads Mesos' message about a task's end. A status has no error code, so this file and `parseProgramEnd` match the
// words of agents, Docker and the system. Everything else uses the `TaskEnd`.

import { noteMarkers, statusMarkers } from '#protocols/devcluster/markers';
import { parseProgramEnd } from '#protocols/mesos/program-end';
import { hideUriCredentials } from '#support/secrets/uri-credentials';
import { classifyDockerFault, type DockerFault } from '../builds/docker-faults.ts';

/** How a task ended. JSON output has this as a diagnosis' `reason`. */
export interface TaskEnd {
  type: 'exited' | 'signal' | LaunchFailure | 'other';
  exitCode?: number;
  isOutOfMemory?: true;
  /** Whether another start would end in the same way. */
  isPermanent?: true;
  /** Whether the image's registry has asked for a login. */
  needsLogin?: true;
  /** Whether Docker has lost an image that devcluster has built. */
  needsBuild?: true;
  /** What in a company's network may have kept the embedded fetcher from a file. */
  fetchObstacle?: (typeof fetchObstacles)[number][0];
  /** The fault of the machine or the registry, if that has kept Docker from starting the task. */
  dockerFault?: DockerFault;
}

type LaunchFailure = (typeof launchFailures)[number][0];

/** The first match counts. */
const launchFailures = [
  ['pull-failed', /Failed to run 'docker .*\bpull |Failed to pull/s],
  ['fetch-failed', /Failed to fetch/],
  ['no-user', /No such user/],
  ['variables-too-long', new RegExp(`variable.* ${statusMarkers.tooLong}`)],
  ['command-too-long', new RegExp(statusMarkers.tooLong)],
  ['bad-format', /exec format error|ENOEXEC/i],
  ['missing-file', /no such file|not found/i],
] as const;

/** The first match counts. */
const fetchObstacles = [
  ['proxy-login', /through the proxy [^;]*HTTP response 407/],
  ['certificate', /self.signed certificate|unable to (get local issuer|verify the first) certificate/],
  ['no-proxy', /\((the agent has no https?_proxy|a container can't reach the proxy)/],
] as const;

export function classifyTaskEnd(message: string): TaskEnd {
  const { exitCode, signal, ...memory } = parseProgramEnd(message);
  if (exitCode !== undefined) return { type: 'exited', exitCode, ...memory };
  if (signal !== undefined) return { type: 'signal', ...memory };
  if (memory.isOutOfMemory) return { type: 'other', ...memory };
  const [type = 'other'] = launchFailures.find(([, pattern]) => pattern.test(message)) ?? [];
  const isImageMissing = /\bimage\b|\bpull\b/.test(message) && /not found|unknown|does not exist/.test(message);
  const hasPermanentMarker = [statusMarkers.needsImage, statusMarkers.tooLong].some((each) => message.includes(each));
  const isPermanent = isImageMissing || hasPermanentMarker || /No such user/.test(message);
  const dockerFault = classifyDockerFault(hideUriCredentials(message));
  const needsLogin = type === 'pull-failed' && /no basic auth|unauthorized: |401 Unauthorized/.test(message);
  const [fetchObstacle] =
    (type === 'fetch-failed' && fetchObstacles.find(([, pattern]) => pattern.test(message))) || [];
  return {
    type,
    ...(fetchObstacle && { fetchObstacle }),
    ...(isPermanent && { isPermanent }),
    ...(needsLogin && { needsLogin }),
    ...(message.includes(statusMarkers.needsBuild) && { needsBuild: true }),
    ...(dockerFault && { dockerFault }),
  };
}

/**
 * Finds the network for which an isolated cluster's agent has refused a task. The embedded agent names it in the status,
 * and the docker command of an upstream one in the task's stderr.
 */
export function findForbiddenNetwork({ end, lines }: { end: string; lines: readonly string[] }): string | undefined {
  const refusal = [end, ...lines].find((text) => text.includes(statusMarkers.isolated));
  return /network '([^']*)'/.exec(refusal ?? '')?.[1];
}

export const isCleanExit = ({ exitCode, isOutOfMemory }: TaskEnd): boolean => exitCode === 0 && !isOutOfMemory;

const executionError = new RegExp(
  `: (${noteMarkers.missingProgram}|No such file or directory|Permission denied|Exec format error|Not a directory|Argument list too long|Too many levels of symbolic links)$`,
);

/**
 * Whether a task's output ends with its agent's note that the program can't be run. The agent writes that to the task's
 * stderr and reports exit code 1, so the note has to name the task's own program, and an error of the system.
 * @param program the first of its `args`; a task with `cmd` has none, and runs a shell
 */
export function hasExecutionFailed(lines: readonly string[], program: string | undefined): boolean {
  // Older upstream agents don't name the program. A name is compared up to a line break, a backslash, which `echo`
  // expands, or a URL, whose password is masked.
  const names = program === undefined ? ["'/bin/sh'", "'sh'"] : [`'${program}'`.split(/[\n\\]|:\/\//)[0], 'command: '];
  const notes = names.map((name) => hideUriCredentials(`Failed to execute ${name}`));
  return executionError.test(lines.at(-1) ?? '') && lines.some((line) => notes.some((note) => line.startsWith(note)));
}

/**
 * Shortens the message for people: `Command exited with status 3` becomes `exited with 3`.
 * @param mem the megabytes that the task has asked for, if they are known
 */
export function describeEnd(message: string, mem?: number): string {
  const { type, exitCode, isOutOfMemory } = classifyTaskEnd(message);
  const outOfMemory = `out of memory${mem === undefined ? '' : `; its mem is ${mem} MB`}`;
  if (isOutOfMemory && !message.includes(statusMarkers.outOfMemory)) return `ran ${outOfMemory}`;
  const [text = ''] = hideUriCredentials(message).split(statusMarkers.outOfMemory);
  const end = type === 'exited' ? `exited with ${exitCode}` : shortenMessage(text);
  return isOutOfMemory ? `${end} (${outOfMemory})` : end;
}

/** The result is appended to that of `describeEnd`, which JSON output has too. It is empty without a suspicion. */
export function describeSuspicion({ mayBeOutOfMemory }: { mayBeOutOfMemory?: boolean | undefined }): string {
  return mayBeOutOfMemory ? ', perhaps out of memory' : '';
}

function shortenMessage(message: string): string {
  const [, image, reason = ''] = /Failed to run 'docker .*\bpull (\S+)'.*?stderr='(.*)'/s.exec(message) ?? [];
  if (image !== undefined)
    return `can't pull the image ${image}: ${reason.replace(/^Error response from daemon: /, '').trim()}`;
  const { signal } = parseProgramEnd(message);
  return signal === undefined ? message.trim() : `ended by the signal ${signal}`;
}
