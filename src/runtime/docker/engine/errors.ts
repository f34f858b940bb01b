// Translates errors of the Docker API into errors with a code and a hint. Docker's errors have no codes, so most are
// recognised by their text.
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, type ErrorCode, messageOf, systemCode } from '#support/errors';
import { formatEngineOption, formatRuntimeOption } from '#support/wording';
import { createIsolationError } from '../../../config/isolation.ts';
import { describeEndpoint, type EngineEndpoint } from './endpoint.ts';
import { findMountedSocketGroup } from './own-container.ts';

/** Docker can't be used. The hint has the remedy, and the runtime without Docker as an alternative. */
export class DockerUnavailableError extends DevclusterError {
  readonly #remedy: string;

  /** @param options `remedy` is a sentence without its full stop */
  constructor(code: ErrorCode, message: string, { remedy, cause }: { remedy: string; cause?: unknown }) {
    const alternative = `use ${formatRuntimeOption('process')} for a new cluster, which needs no Docker, but isn't isolated from production`;
    super('missing', code, message, { hint: `${remedy}, or ${alternative}.`, cause });
    this.#remedy = remedy;
  }

  /** Returns the hint without an alternative to Docker. */
  formatRemedy(): string {
    return `${this.#remedy}.`;
  }

  /** Returns the hint with another alternative, for a caller that can't do without containers. */
  hintWith(alternative: string): string {
    return `${this.#remedy}, or ${alternative}.`;
  }
}

/**
 * Returns the remedy for an unreachable engine. If a setting names the engine, Docker may well be installed and running.
 */
function chooseRemedy(endpoint: EngineEndpoint, otherwise: string): string {
  const where = describeEndpoint(endpoint);
  if (endpoint.from === 'DOCKER_HOST')
    return `DOCKER_HOST is ${where}. Check Docker there (docker version), correct or unset the variable`;
  if (endpoint.context !== undefined)
    return `Check Docker there (docker version), choose another context (docker context use)`;
  return otherwise;
}

/** A container's user gets its groups when the container starts, and has no login that could change them. */
function adviseSocketAccess(mountedSocketGroup: number | undefined): string {
  return mountedSocketGroup === undefined
    ? 'Join its group (sudo usermod -aG docker "$USER", then log in again), use rootless Docker'
    : `Start this container with the socket's group (docker run --group-add ${mountedSocketGroup})`;
}

/** The error for a foreign container, network or volume with a name that devcluster needs. It is never touched. */
export function nameInUseError(what: string): DevclusterError {
  return new DevclusterError('conflict', 'NAME_IN_USE', `Docker has ${what} that doesn't belong to this cluster`, {
    hint: 'Use another name for the cluster with -c.',
  });
}

/** A timeout doesn't show that Docker is unable, so it never leads to local processes or to an open cluster. */
export function createDockerTimeout(message: string, remedy: string): DevclusterError {
  const hint = `This machine may be busy, so try again. ${remedy}.`;
  return new DevclusterError('timeout', 'DOCKER_TIMEOUT', message, { hint });
}

export function isDockerTimeout(error: unknown): boolean {
  return error instanceof DevclusterError && error.code === 'DOCKER_TIMEOUT';
}

/** The error for an engine that has stopped responding, or is gone. */
export function engineUnresponsiveError(endpoint: EngineEndpoint): DevclusterError {
  return new DevclusterError(
    'missing',
    'NO_DOCKER',
    `The Docker engine at ${describeEndpoint(endpoint)} does not answer any more`,
    {
      hint: 'Check it (docker version; Linux: sudo systemctl restart docker; elsewhere: restart Docker Desktop), then run the command again.',
    },
  );
}

/**
 * Converts an error of an engine's API call to one for the user; errors without a special meaning are returned
 * unchanged.
 */
export function engineError(error: unknown, endpoint: EngineEndpoint): unknown {
  if (error instanceof DevclusterError) return error;
  const status = statusOf(error);
  return status === undefined ? transportError(error, endpoint) : responseError(error, status);
}

/** Returns the HTTP status of an error response; undefined for other errors. */
export function statusOf(error: unknown): number | undefined {
  const status = (error as { statusCode?: unknown } | null)?.statusCode;
  return typeof status === 'number' ? status : undefined;
}

/** Resolves with the engine's response, or with undefined if the request fails with one of these statuses. */
export async function ignoreStatuses<T>(response: Promise<T>, ...statuses: number[]): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (statuses.includes(statusOf(error) ?? 0)) return undefined;
    throw error;
  }
}

/** The engine's own message, without the client's prefix `(HTTP code 409) conflict - `. */
export function engineMessage(error: unknown): string {
  const message = (error as { json?: { message?: unknown } } | null)?.json?.message;
  const text = typeof message === 'string' ? message : messageOf(error);
  return text.replace(/^\(HTTP code \d+\) [^-]*- /, '').trim();
}

function transportError(error: unknown, endpoint: EngineEndpoint): unknown {
  const where = describeEndpoint(endpoint);
  const address = endpoint.from === 'the default' ? where : `${where} (${endpoint.from})`;
  switch (systemCode(error)) {
    case 'ENOENT':
    case 'ECONNREFUSED':
    case 'ENOTSOCK':
      return new DockerUnavailableError('NO_DOCKER', `No Docker engine answers at ${address}`, {
        remedy: chooseRemedy(
          endpoint,
          'Install Docker, or start it (Linux: sudo systemctl start docker; elsewhere: Docker Desktop)',
        ),
        cause: error,
      });
    case 'EACCES':
    case 'EPERM':
      return new DockerUnavailableError(
        'DOCKER_NO_PERMISSION',
        `This user has no permission to use Docker at ${address}`,
        {
          remedy: adviseSocketAccess(
            endpoint.kind === 'unix' ? findMountedSocketGroup(endpoint.socketPath) : undefined,
          ),
          cause: error,
        },
      );
    case 'ETIMEDOUT':
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
    case 'ECONNRESET':
    case 'EPIPE':
      return new DockerUnavailableError(
        'NO_DOCKER',
        `The Docker engine at ${address} does not answer: ${messageOf(error)}`,
        {
          remedy: chooseRemedy(endpoint, 'Check that it works (docker version)'),
          cause: error,
        },
      );
    default:
      if (/certificate|self.signed|SSL|TLS|EPROTO/i.test(`${systemCode(error) ?? ''} ${messageOf(error)}`))
        return new DevclusterError('missing', 'DOCKER_TLS', `Docker at ${address} refuses: ${messageOf(error)}`, {
          hint: 'Check DOCKER_CERT_PATH and DOCKER_TLS_VERIFY, or the certificates of the Docker context.',
          cause: error,
        });
      return error;
  }
}

function responseError(error: unknown, status: number): unknown {
  const text = engineMessage(error);
  const createError = (kind: 'missing' | 'conflict', code: ErrorCode, message: string, hint: string) =>
    new DevclusterError(kind, code, message, { hint, cause: error });
  if (/no space left on device|disk quota exceeded/i.test(text))
    return createError(
      'missing',
      'DISK_FULL',
      `Docker's disk is full: ${text}`,
      adaptCommands(
        "Free some space (docker system df shows what takes it; 'devcluster images prune' removes old images of devcluster).",
      ),
    );
  if (/port is already allocated|address already in use|failed to bind host port/i.test(text))
    return createError(
      'conflict',
      'PORT_IN_USE',
      `A port is in use: ${text}`,
      adaptCommands(
        "Run `devcluster up` again to get others, or stop the process that has it; fixed ones are in the configuration's `ports`.",
      ),
    );
  if (
    /executable file not found|: no such file or directory(: unknown)?$|exec: .*(permission denied|is a directory)/i.test(
      text,
    )
  )
    return createError(
      'missing',
      'NO_SUCH_PROGRAM',
      `The image doesn't have the program that it should start: ${programOf(text)}`,
      adaptCommands`It isn't what its name says, or starts differently. Use an image of one of the sets (\`devcluster images list\`), or ${formatEngineOption('embedded')} for this component.`,
    );
  if (/unable to find user|no matching entries in passwd/i.test(text))
    return createError(
      'missing',
      'NO_SUCH_USER',
      `The image doesn't have the user that its program should run as: ${text}`,
      adaptCommands`It isn't what its name says. Use an image of one of the sets (\`devcluster images list\`), or ${formatEngineOption('embedded')} for this component.`,
    );
  if (/exec format error|does not match the (specified|detected) (host )?platform|no matching manifest/i.test(text))
    return createError(
      'missing',
      'WRONG_PLATFORM',
      `The image is for another architecture: ${text}`,
      `Use an image for this platform, or ${formatEngineOption('embedded')}.`,
    );
  // Of devcluster's own containers, only the router asks for that address.
  if (/unable to derive the IP value for host-gateway/i.test(text))
    return createIsolationError(
      'Docker has no address for `host-gateway`, as when it runs with --bridge=none',
      "Start the daemon with --host-gateway-ip, and an address of Docker's machine",
    );
  if (/volume is in use/i.test(text))
    return createError(
      'conflict',
      'VOLUME_IN_USE',
      `Another container uses the cluster's data: ${text}`,
      'Remove that container (`docker rm --force` with its id), then run the command again.',
    );
  if (/No such image/i.test(text))
    return createError(
      'missing',
      'NO_SUCH_IMAGE',
      text,
      adaptCommands`Fetch it with \`devcluster images pull\`, or use ${formatEngineOption('embedded')}.`,
    );
  if (status === 500 && /cannot connect|connection refused|shutting down/i.test(text))
    return new DockerUnavailableError('NO_DOCKER', `The Docker engine is not working: ${text}`, {
      remedy: 'Look at its log',
      cause: error,
    });
  return new DevclusterError('unexpected', 'DOCKER_REFUSED', `Docker refuses: ${text}`, {
    hint: "This is Docker's own answer; `docker info` and its log may say more.",
    details: { status },
    cause: error,
  });
}

/** Shims and runtimes repeat the message; only the end concerns the image. */
function programOf(text: string): string {
  return /exec: .*$/.exec(text)?.[0].replace(/: unknown/, '') ?? text;
}

/** The same error, with a message that names what couldn't be started. */
export function startError(error: unknown, what: string): unknown {
  const startFailureCodes = ['NO_SUCH_PROGRAM', 'NO_SUCH_USER', 'WRONG_PLATFORM', 'NO_SUCH_IMAGE', 'DOCKER_REFUSED'];
  if (!(error instanceof DevclusterError) || !startFailureCodes.includes(error.code)) return error;
  const { kind, code, message, hint, details, cause } = error;
  return new DevclusterError(kind, code, `${what} can't be started. ${message}`, { hint, details, cause });
}
