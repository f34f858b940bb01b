import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import {
  type ContainerSummary,
  callEngine,
  createEngineConnection,
  EngineError,
  encodeFilters,
  hijackConnection,
  ignoreNotFound,
  listContainers,
  responseTimeoutMs,
  streamFromEngine,
} from '#protocols/docker/engine';
import { type ContainerProcesses, psArguments } from '#protocols/docker/network';
import type { OwnVolumeSettings } from '#protocols/docker/own-volume-settings';
import { useOwnVolumes } from '#protocols/docker/own-volumes';
import type { ContainerRequest, HostConfig } from '#protocols/docker/request';
import { splitImageName } from '#support/text/image-name';
import { parseJsonLines } from '#support/text/json-lines';
import type { FileHead } from '../inspection/file-format.ts';
import type { ExecSession, WindowSize } from '../processes/terminals.ts';
import type { CommandResult } from '../tasks/probe.ts';
import { readContainerFileHead } from './archive.ts';
import { captureExec, type ExecCommand, execInTaskContainer, openExecSession } from './exec.ts';

/** The fields of GET /containers/{id}/json that are used here; the task's status includes all of them. */
export interface ContainerInspect {
  Id: string;
  /** The id of its image. */
  Image: string;
  Created?: string;
  State: {
    Status: string;
    Running: boolean;
    Restarting: boolean;
    OOMKilled: boolean;
    Pid: number;
    ExitCode: number;
    Error: string;
    StartedAt: string;
    FinishedAt: string;
  };
  Config: ImageInspect['Config'] & {
    Labels: Record<string, string> | null;
    Env: string[] | null;
    Tty: boolean;
    User?: string;
  };
  HostConfig: Partial<HostConfig> & { NetworkMode: string };
  NetworkSettings: { Networks: Record<string, { IPAddress?: string }> | null };
}

/** The fields of GET /images/{name}/json that are used here: the defaults for containers of the image. */
export interface ImageInspect {
  Id?: string;
  Config?: {
    Labels?: Record<string, string> | null;
    Entrypoint?: string[] | null;
    Cmd?: string[] | null;
    Env?: string[] | null;
    WorkingDir?: string;
  } | null;
}

/** The fields of GET /networks/{id} that are used here. */
interface NetworkInspect {
  Name: string;
  Driver: string;
  Internal: boolean;
}

interface EngineEvent {
  Action: string;
  Actor: { ID: string };
}

/** The fields of GET /containers/{id}/stats that are used here. */
export interface EngineStats {
  cpu_stats?: { cpu_usage?: { total_usage?: number; usage_in_usermode?: number; usage_in_kernelmode?: number } };
  memory_stats?: { usage?: number; limit?: number; stats?: Record<string, number> };
}

/** Credentials for an image's registry, in the format of `X-Registry-Auth`. */
export type RegistryAuth = Record<string, string>;

/**
 * The part of the Docker Engine API that an agent needs, over its unix socket. Error responses are thrown as
 * EngineErrors; any other error means that the engine is down (see `retryWhileEngineDown`). This uses devcluster's own HTTP
 * client, since a client library would cost each node 26 MB and 0.3 s.
 */
export interface AgentDockerClient {
  /** @returns undefined when the engine doesn't have the image */
  findImage(image: string): Promise<ImageInspect | undefined>;
  /** @throws EngineError with the reason, also for errors in the middle of the stream */
  pull(image: string, auth: RegistryAuth | undefined, signal: AbortSignal): Promise<void>;
  /** @returns the new container's id */
  create(name: string, request: ContainerRequest): Promise<string>;
  /** Creates the volumes that the cluster has in place of named ones. @returns the request with those volumes */
  useOwnVolumes(request: ContainerRequest, settings: OwnVolumeSettings): Promise<ContainerRequest>;
  /** @param network its name or id @returns undefined when it doesn't exist */
  findNetwork(network: string): Promise<NetworkInspect | undefined>;
  connect(network: string, container: string): Promise<void>;
  start(container: string): Promise<void>;
  /** @returns undefined when it doesn't exist */
  inspect(container: string): Promise<ContainerInspect | undefined>;
  /** Sends the stop signal, and SIGKILL after `seconds`. Resolves when the container has ended or doesn't exist. */
  stop(container: string, seconds: number): Promise<void>;
  /** Removes the container with its anonymous volumes, even if it is running or doesn't exist. */
  remove(container: string): Promise<void>;
  list(labels: Readonly<Record<string, string>>): Promise<ContainerSummary[]>;
  /**
   * Streams the container's log, for `createMessageParser`. With `follow`, the stream lasts until the container ends.
   */
  logs(
    container: string,
    what: { follow: boolean; tail: number | 'all' },
    signal: AbortSignal,
  ): Promise<IncomingMessage>;
  /** The container's output from now until its end, see `createDemultiplexer`. It need not have started yet. */
  attach(container: string, signal: AbortSignal): Promise<IncomingMessage>;
  /** The standard input of a container with `OpenStdin`. With `StdinOnce`, it ends with this connection. */
  attachInput(container: string): Promise<Socket>;
  /**
   * Reports events of containers with these labels, starting with the recent ones that the engine still remembers.
   * Resolves when the stream of events has begun.
   */
  events(
    labels: Readonly<Record<string, string>>,
    actions: readonly string[],
    signal: AbortSignal,
  ): Promise<AsyncIterable<EngineEvent>>;
  /** Runs a command in the container. */
  exec(container: string, command: readonly string[], signal: AbortSignal): Promise<CommandResult>;
  /** Runs a command in the container with input and output attached. @param size of its terminal, if it has one */
  open(container: string, command: readonly string[], size: WindowSize | undefined): Promise<ExecSession>;
  /** Runs a command in the container, and returns its whole standard output. */
  captureExec(container: string, command: ExecCommand, signal: AbortSignal): Promise<string>;
  /** Reads the first bytes of a file. @returns undefined when it doesn't exist */
  readFileHead(container: string, path: string, maxBytes?: number): Promise<FileHead | undefined>;
  stats(container: string): Promise<EngineStats>;
  /** Lists the container's processes, with the network namespace of each. */
  processes(container: string): Promise<ContainerProcesses>;
}

interface PullMessage {
  error?: string;
  errorDetail?: { message?: string };
}

/** Docker decodes the header as base64url with padding, which Node.js leaves out, and ignores it if that fails. */
function encodeRegistryAuth(auth: RegistryAuth): string {
  return Buffer.from(JSON.stringify(auth)).toString('base64').replaceAll('+', '-').replaceAll('/', '_');
}

export function createAgentDockerClient(socketPath: string): AgentDockerClient {
  const engine = createEngineConnection(socketPath);
  return {
    findImage: (image) =>
      callEngine<ImageInspect>(engine, 'GET', `/images/${encodeURI(image)}/json`).catch(ignoreNotFound),
    async pull(image, auth, signal) {
      // Without a tag, the engine would pull all tags.
      const { repository, tag = 'latest', digest } = splitImageName(image);
      const query = `fromImage=${encodeURIComponent(repository)}&tag=${encodeURIComponent(digest ?? tag)}`;
      const headers = auth ? { 'X-Registry-Auth': encodeRegistryAuth(auth) } : {};
      const progress = await streamFromEngine(engine, `/images/create?${query}`, signal, { method: 'POST', headers });
      // Newer engines only have the error in the detail.
      for await (const { error, errorDetail } of parseJsonLines<PullMessage>(progress))
        if (error !== undefined || errorDetail) throw new EngineError(500, errorDetail?.message ?? error ?? 'unknown');
    },
    async create(name, json) {
      const path = `/containers/create?name=${encodeURIComponent(name)}`;
      const apiVersion = json.HostConfig.Mounts.some(({ VolumeOptions }) => VolumeOptions?.Subpath)
        ? '1.45'
        : undefined;
      return (await callEngine<{ Id: string }>(engine, 'POST', path, { json, apiVersion }))?.Id ?? name;
    },
    useOwnVolumes: async (request, settings) => ({
      ...request,
      HostConfig: await useOwnVolumes(engine, settings, request.HostConfig),
    }),
    findNetwork: (network) =>
      callEngine<NetworkInspect>(engine, 'GET', `/networks/${encodeURIComponent(network)}`).catch(ignoreNotFound),
    async connect(network, container) {
      const path = `/networks/${encodeURIComponent(network)}/connect`;
      await callEngine(engine, 'POST', path, { json: { Container: container } });
    },
    async start(container) {
      await callEngine(engine, 'POST', `${containerPath(container)}/start`);
    },
    inspect: (container) =>
      callEngine<ContainerInspect>(engine, 'GET', `${containerPath(container)}/json`).catch(ignoreNotFound),
    async stop(container, seconds) {
      const timeoutMs = responseTimeoutMs + seconds * 1000;
      await callEngine(engine, 'POST', `${containerPath(container)}/stop?t=${seconds}`, { timeoutMs }).catch(
        ignoreRemoved,
      );
    },
    async remove(container) {
      await callEngine(engine, 'DELETE', `${containerPath(container)}?force=1&v=1`).catch(ignoreRemoved);
    },
    list: (labels) => listContainers(engine, labels),
    logs: (container, { follow, tail }, signal) =>
      streamFromEngine(
        engine,
        `${containerPath(container)}/logs?follow=${Number(follow)}&stdout=1&stderr=1&timestamps=1&tail=${tail}`,
        signal,
      ),
    attach: (container, signal) =>
      streamFromEngine(engine, `${containerPath(container)}/attach?stream=1&stdout=1&stderr=1`, signal, {
        method: 'POST',
      }),
    attachInput: (container) => hijackConnection(engine, `${containerPath(container)}/attach?stream=1&stdin=1`),
    async events(labels, actions, signal) {
      const query = encodeFilters(labels, { type: ['container'], event: actions });
      return parseJsonLines<EngineEvent>(await streamFromEngine(engine, `/events?since=1&filters=${query}`, signal));
    },
    exec: (container, command, signal) => execInTaskContainer(engine, container, command, signal),
    open: (container, command, size) => openExecSession(engine, container, command, size),
    captureExec: (container, command, signal) => captureExec(engine, container, command, signal),
    readFileHead: (container, path, maxBytes) => readContainerFileHead(engine, container, path, maxBytes),
    async stats(container) {
      const path = `${containerPath(container)}/stats?stream=false&one-shot=true`;
      return (await callEngine<EngineStats>(engine, 'GET', path, { timeoutMs: 2000 })) ?? {};
    },
    async processes(container) {
      const path = `${containerPath(container)}/top?ps_args=${encodeURIComponent(psArguments)}`;
      return (await callEngine<ContainerProcesses>(engine, 'GET', path)) ?? { Titles: null, Processes: null };
    },
  };
}

const containerPath = (container: string) => `/containers/${encodeURIComponent(container)}`;

/** Ignores the errors for a container that no longer exists, or is being removed. */
function ignoreRemoved(error: unknown): undefined {
  if (error instanceof EngineError && (error.status === 404 || error.status === 409)) return undefined;
  throw error;
}
