import { Agent, type ClientRequestArgs } from 'node:http';
import type { Socket } from 'node:net';
import type Docker from 'dockerode';
import { sidecarSocket } from '../../protocols/sidecar.ts';
import type { DockerEngine } from './engine/engine.ts';
import { ExecSocket } from './exec-socket.ts';
import { imagePaths } from './images/embedded-image.ts';

/** Each connection costs a process in the container, so it is reused, and closed once it has been idle for this long. */
const idleMs = 5000;

/** Creates an HTTP agent that takes a URL's host for the name of a container, and connects to the sidecar in it. */
export function createSidecarConnections(engine: DockerEngine): Agent {
  return Object.assign(new Agent({ keepAlive: true, timeout: idleMs }), {
    createConnection: ({ host }: ClientRequestArgs) =>
      new ExecSocket(engine.with((docker) => connectToSidecar(docker.getContainer(host ?? '')))),
  });
}

async function connectToSidecar(container: Docker.Container): Promise<Socket> {
  const exec = await container.exec({
    Cmd: [imagePaths.node, imagePaths.host, '--connect', sidecarSocket],
    AttachStdin: true,
    AttachStdout: true,
    AttachStderr: true,
  });
  return (await exec.start({ hijack: true, stdin: true })) as Socket;
}
