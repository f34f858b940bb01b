import type Docker from 'dockerode';
import { untilAborted } from '#support/async/promises';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { labels } from '../../../components/docker-names.ts';
import { removeContainer } from '../cluster-containers.ts';
import { commonHostConfig } from '../container-specs.ts';
import { createContainer } from '../engine/client.ts';
import { createDockerTimeout, engineMessage, ignoreStatuses, statusOf } from '../engine/errors.ts';
import { createLineReader } from '../engine/log-stream.ts';
import { imagePaths } from './embedded-image.ts';

/** Why an image can't run devcluster. */
export interface ImageFailure {
  reason: string;
  /** False if the cause may be the machine's load or the engine, so that another check may pass. */
  permanent: boolean;
}

/** Uses what Node.js only loads on demand: the loader of ES modules, and `fetch` with its WebAssembly. */
const script = `
import { createServer } from 'node:http';
const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1', async () => {
  await fetch('http://127.0.0.1:' + server.address().port);
  process.exit(0);
});`;

/** With `--write-cache`, the node host loads the code of all servers. */
const command = `sleep 0 && "$0" ${imagePaths.host} --write-cache /dev/null && exec "$0" --input-type=module -e "$1"`;

/** A shorter limit would reject a working image on a busy machine, so the user's timeout can only extend it. */
const minTimeoutSeconds = 120;

/** The exit code after SIGKILL, which the kernel sends when memory runs out. */
const killedExitCode = 137;

/**
 * Runs the shell, Node.js and devcluster's code in a container of the image, without a network.
 * @returns undefined if they work
 * @throws DevclusterError DOCKER_TIMEOUT; the engine's errors
 */
export async function checkImage(docker: Docker, image: string, timeoutSeconds = 0): Promise<ImageFailure | undefined> {
  const container = await createContainer(docker, {
    Image: image,
    Entrypoint: ['/bin/sh', '-c', command, imagePaths.node, script],
    Cmd: [],
    Labels: { [labels.kind]: 'image-check' },
    HostConfig: { ...commonHostConfig(false), NetworkMode: 'none' },
  });
  try {
    return await run(container, Math.max(timeoutSeconds, minTimeoutSeconds));
  } finally {
    await ignoreStatuses(removeContainer(container), 404, 409);
  }
}

async function run(container: Docker.Container, timeoutSeconds: number): Promise<ImageFailure | undefined> {
  const timeout = createTimeoutSignal(timeoutSeconds * 1000);
  try {
    await container.start();
    const { StatusCode: code } = await untilAborted<{ StatusCode: number }>(container.wait(), timeout);
    if (code === 0) return undefined;
    const output = await container.logs({ stdout: true, stderr: true, timestamps: true });
    const lines = createLineReader()(output).map(({ text }) => text.trim());
    return { reason: causeIn(lines) ?? `it exits with code ${code}`, permanent: code !== killedExitCode };
  } catch (error) {
    if (timeout.aborted)
      throw createDockerTimeout(
        `The check of the nodes' image has timed out after ${timeoutSeconds} s`,
        '`timeouts.up` allows more time',
      );
    // The engine can't execute the shell.
    const reason = statusOf(error) === undefined ? undefined : /exec:? .*$/.exec(engineMessage(error))?.[0];
    if (reason === undefined) throw error;
    return { reason, permanent: true };
  }
}

/** Node.js prints a line of the source before an uncaught error; other programs begin with the cause. */
function causeIn(lines: readonly string[]): string | undefined {
  const line = lines.find((text) => /^\[?\w*Error\b.*: /.test(text)) ?? lines.find((text) => /\w/.test(text));
  return line?.slice(0, 300).replace(/\.$/, '');
}
