/**
 * Serves the part of Docker's API that `docker create` uses, and adds a task's secrets to the request on its way to the
 * engine. So no value passes the docker command, and no route returns one. See #protocols/devcluster/task-secrets.
 * In a test's or a worktree's cluster, it also replaces named volumes by the cluster's own.
 */
import { chmod, open, rm } from 'node:fs/promises';
import { posix } from 'node:path';
import { readVariables } from '#mesos/agent/tasks/environment';
import { createSecretResolver } from '#mesos/agent/tasks/secrets';
import { engineProxySocket, secretsLabel, type TaskSecrets } from '#protocols/devcluster/task-secrets';
import { useOwnVolumes, type VolumeFields } from '#protocols/docker/own-volumes';
import { formatDockerEnv } from '#protocols/docker/request';
import { messageOf } from '#support/errors';
import { httpCall } from '#support/http/client';
import { createHttpServer, type HttpRequest, type HttpResult } from '#support/http/server';
import { openSecretFiles, type SecretFiles, withSecretFiles } from './secret-files.ts';
import type { Sidecar } from './sidecar.ts';

interface CreateRequest {
  Env?: string[] | null;
  Labels?: Record<string, string> | null;
  HostConfig?: VolumeFields;
}

/** Listens on a socket in the node's volume, which only root can reach. The sidecar's scope closes it. */
export async function startEngineProxy(sidecar: Sidecar): Promise<void> {
  const { spec, scope, log } = sidecar;
  const files = await openSecretFiles(sidecar);
  const server = createHttpServer({
    log,
    routes: [
      {
        method: 'GET',
        path: /^(\/v[\d.]+)?\/(_ping|version)$/,
        handler: (request) => forwardRequest(sidecar, request),
      },
      { method: 'POST', path: /^\/v[\d.]+\/images\/create$/, handler: (request) => forwardRequest(sidecar, request) },
      {
        method: 'POST',
        path: /^\/v[\d.]+\/containers\/create$/,
        handler: (request) => createContainer(sidecar, files, request),
      },
    ],
    // The docker command prints this message to the task's stderr.
    onError: (error) => ({ status: 400, body: { message: messageOf(error) } }),
  });
  await chmod(spec.taskSecretsDir, 0o700);
  // A volume's path can be longer than the 107 bytes of a socket's address, so the address uses a file descriptor.
  const folder = await open(spec.taskSecretsDir);
  scope.defer(() => folder.close());
  const socket = `/proc/self/fd/${folder.fd}/${engineProxySocket}`;
  await rm(socket, { force: true });
  await server.listenPath(socket);
  scope.defer(() => server.close());
}

/** @throws Error with the name of a secret that is missing, or of a variable that can't hold its value */
async function createContainer(sidecar: Sidecar, secretFiles: SecretFiles, request: HttpRequest): Promise<HttpResult> {
  const container = JSON.parse(String(await request.body())) as CreateRequest;
  const { variables = [], files = [] } = JSON.parse(container.Labels?.[secretsLabel] || '{}') as Partial<TaskSecrets>;
  const resolve = createSecretResolver(sidecar.spec.secretsDir, new Set());
  const references = variables.map(({ name, secret }) => ({
    name,
    type: 'SECRET' as const,
    secret: { reference: { name: secret } },
  }));
  const values = await readVariables({ environment: { variables: references } }, resolve);
  const contents = await Promise.all(files.map(({ secret }) => resolve({ name: secret })));
  const env = container.Env ?? [];
  const sandbox = env.find((entry) => entry.startsWith('MESOS_SANDBOX='))?.replace('MESOS_SANDBOX=', '') ?? '';
  const { ownVolumes } = sidecar.spec;
  const { HostConfig: declared = {} } = container;
  const hostConfig = ownVolumes ? await useOwnVolumes(sidecar.engine, ownVolumes, declared) : declared;
  return withSecretFiles(secretFiles, contents, (sources) => {
    const mounts = files.map(({ path }, i) => ({
      Type: 'bind' as const,
      Source: sources[i]!,
      Target: posix.resolve('/', sandbox, path),
      ReadOnly: true,
    }));
    return forwardRequest(sidecar, request, {
      ...container,
      Env: [...env.filter((entry) => !Object.hasOwn(values, entry.split('=')[0]!)), ...formatDockerEnv(values)],
      HostConfig: { ...hostConfig, Mounts: [...(hostConfig.Mounts ?? []), ...mounts] },
    });
  });
}

async function forwardRequest(
  { engine, scope }: Sidecar,
  { method, url, headers }: HttpRequest,
  body?: CreateRequest,
): Promise<HttpResult> {
  const response = await httpCall(`http://docker${url}`, {
    socketPath: engine.socketPath,
    agent: engine.agent,
    method,
    headers: selectHeaders(headers),
    body: body && JSON.stringify(body),
    signal: scope.signal,
  });
  return { status: response.status, headers: selectHeaders(response.headers), body: response.body };
}

const forwardedHeaders = ['Content-Type', 'X-Registry-Auth', 'Api-Version', 'Ostype', 'Docker-Experimental'];

function selectHeaders(headers: HttpRequest['headers']): Record<string, string> {
  return Object.fromEntries(
    forwardedHeaders.flatMap((name) => {
      const value = headers[name.toLowerCase()];
      return typeof value === 'string' ? [[name, value]] : [];
    }),
  );
}
