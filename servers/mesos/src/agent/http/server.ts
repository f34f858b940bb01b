import type { ServerResponse } from 'node:http';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { endedSandboxesPath } from '#protocols/devcluster/budgets';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { maxRawReadBytes, rawRead } from '#protocols/mesos/files';
import { libprocessSwitchesRoute } from '#protocols/mesos/libprocess-switches';
import { versionInfo } from '#protocols/mesos/version-info';
import {
  createHttpServer,
  type HttpHandler,
  type HttpRequest,
  type HttpResult,
  type HttpServer,
  handled,
  type Route,
} from '#support/http/server';
import type { Agent } from '../agent.ts';
import { handleExecutorCall } from '../executors/http-api.ts';
import { handleExecutorMessage } from '../executors/libprocess-api.ts';
import type { AgentFlags } from '../flags.ts';
import { inspectionRoutes } from '../inspection/routes.ts';
import { runsInDocker } from '../tasks/tasks.ts';
import { createVolumeStore } from '../trash/own-volumes.ts';
import { trashRoutes } from '../trash/routes.ts';
import { volumeRoutes } from '../trash/volume-routes.ts';
import { type ContainerView, listContainerViews } from './container-views.ts';
import { fileChangesRoute } from './file-changes.ts';
import { createSandboxFiles, decodePage, FilesError, formatFileMode, type SandboxFiles } from './files.ts';
import { gracefulStopRoutes } from './graceful-stops.ts';
import { openJobInput } from './job-input.ts';
import { lastLineRoute } from './last-line.ts';
import { buildAgentMetrics } from './metrics.ts';
import { handleAgentOperatorCall } from './operator-api.ts';
import { createSessions, type Sessions } from './sessions.ts';
import { buildAgentState } from './state-view.ts';

/** Routes of the process `slave(1)`, whose name may be omitted. */
const agentPath = (path: string) => new RegExp(`^(?:/slave(?:\\(|%28)1(?:\\)|%29))?${path}/?$`, 'i');
/** Routes of other processes. */
const plainPath = (path: string) => new RegExp(`^${path}/?$`);
const anyMethod = (path: RegExp, handler: HttpHandler): Route => ({ method: '*', path, handler });

/** The agent's HTTP server, before it listens. Sources: src/slave/http.cpp and src/files/files.cpp of Apache Mesos. */
export function createAgentHttp(agent: Agent): HttpServer {
  const { flags, journal } = agent;
  const { log, env, clock } = agent.context;
  const files = createSandboxFiles(journal.records, logFileOf(flags), clock);
  const sessions = openSessions(agent);
  const afterRecovery =
    (handler: HttpHandler): HttpHandler =>
    (request, response) =>
      agent.recoveryMs !== undefined
        ? handler(request, response)
        : { status: 503, body: 'Agent has not finished recovery' };
  const respondWithJson = (make: (request: HttpRequest) => object | Promise<object>): HttpHandler => {
    return async (request) => ({ status: 200, body: await make(request) });
  };

  return createHttpServer({
    log,
    allowedHosts: { names: [flags.hostname] },
    jsonpPages: readServerSettings(env).jsonpPages ?? [],
    // Executors of frameworks have no credentials.
    openPaths: agentPath('/(?:api/v1/executor|mesos\\.internal\\.\\w+)'),
    notFound: () => ({ status: 404, body: '404 Not Found.' }),
    routes: [
      anyMethod(agentPath('/health'), () => ({ status: 200, body: '' })),
      anyMethod(
        plainPath('/version'),
        respondWithJson(() => versionInfo),
      ),
      anyMethod(
        plainPath('/metrics/snapshot'),
        respondWithJson(() => buildAgentMetrics(agent)),
      ),
      anyMethod(
        agentPath('/flags'),
        respondWithJson(() => ({ flags: flags.formatted })),
      ),
      anyMethod(agentPath('/state'), afterRecovery(respondWithJson(() => buildAgentState(agent)))),
      anyMethod(
        agentPath('/containers'),
        afterRecovery(respondWithJson(async ({ query }) => filterContainers(await listContainerViews(agent), query))),
      ),
      anyMethod(
        agentPath('/monitor/statistics'),
        afterRecovery(
          respondWithJson(async () =>
            (await listContainerViews(agent)).map(({ container_id: _, status: __, ...rest }) => rest),
          ),
        ),
      ),
      anyMethod(
        agentPath('/api/v1'),
        afterRecovery((request, response) => handleAgentOperatorCall(request, response, { agent, files, sessions })),
      ),
      anyMethod(
        agentPath('/api/v1/executor'),
        afterRecovery((request, response) => handleExecutorCall(request, response, agent)),
      ),
      // This route works during recovery, since the drivers that the agent contacts then respond at once.
      anyMethod(agentPath('/mesos\\.internal\\.(?<name>\\w+)'), (request, response) =>
        handleExecutorMessage(request, response, agent),
      ),
      anyMethod(agentPath('/api/v1/resource_provider'), () => ({
        status: 501,
        body: 'Resource providers are not supported by this agent',
      })),
      libprocessSwitchesRoute,
      ...fileRoutes(files),
      fileChangesRoute(files),
      lastLineRoute(agent, files),
      ...inspectionRoutes(agent, files),
      ...endedSandboxRoutes(agent, afterRecovery),
      ...gracefulStopRoutes(agent.gracefulStops),
      ...trashRoutes(createVolumeStore(agent)),
      ...volumeRoutes(createVolumeStore(agent)).map((route) => ({ ...route, handler: afterRecovery(route.handler) })),
    ],
  });
}

function fileRoutes(files: ReturnType<typeof createSandboxFiles>): Route[] {
  return [
    anyMethod(
      plainPath('/files/browse'),
      withPath(async (_request, _response, path) => {
        const infos = await files.browse(path);
        return {
          status: 200,
          body: infos.map(({ path: name, nlink, size, mtime, mode, uid, gid }) => ({
            gid,
            mode: formatFileMode(mode),
            mtime,
            nlink,
            path: name,
            size,
            uid,
          })),
        };
      }),
    ),
    anyMethod(
      plainPath('/files/read'),
      withPath((request, _response, path) => readFile(request, files, path)),
    ),
    anyMethod(
      plainPath('/files/download'),
      withPath((_request, response, path) => download(response, files, path)),
    ),
    anyMethod(plainPath('/files/debug'), () => ({
      status: 200,
      body: Object.fromEntries([...files.roots()].sort()),
    })),
  ];
}

function endedSandboxRoutes({ gc }: Agent, afterRecovery: (handler: HttpHandler) => HttpHandler): Route[] {
  const path = new RegExp(`^${endedSandboxesPath}$`);
  const prune: HttpHandler = async ({ query }) => {
    const until = query.get('until');
    if (until !== null && !/^\d+(\.\d+)?$/.test(until))
      return { status: 400, body: `Failed to parse until: '${until}'.\n` };
    return { status: 200, body: await gc.prune(until === null ? undefined : Number(until)) };
  };
  return [
    { method: 'GET', path, handler: afterRecovery(async () => ({ status: 200, body: await gc.previewPrune() })) },
    { method: 'DELETE', path, handler: afterRecovery(prune) },
  ];
}

function openSessions(agent: Agent): Sessions {
  const { journal, docker, scope } = agent;
  const sessions = createSessions({
    records: journal.records,
    runsInDocker: (task) => runsInDocker(agent, task),
    openJobInput: (task, directory) => openJobInput(agent, task, directory),
    ...(docker ? { openInDocker: docker.open } : {}),
  });
  scope.defer(() => sessions.close());
  return sessions;
}

function logFileOf(flags: AgentFlags): string | undefined {
  return flags.externalLogFile ?? (flags.logDir === undefined ? undefined : join(flags.logDir, 'mesos-agent.INFO'));
}

function filterContainers(containers: ContainerView[], query: URLSearchParams): ContainerView[] {
  const names = ['container_id', 'framework_id', 'executor_id'] as const;
  return containers.filter((container) =>
    names.every((name) => query.get(name) === null || query.get(name) === container[name]),
  );
}

function withPath(
  handle: (request: HttpRequest, response: ServerResponse, path: string) => ReturnType<HttpHandler>,
): HttpHandler {
  return async (request, response) => {
    const path = request.query.get('path');
    if (!path) return { status: 400, body: "Expecting 'path=value' in query.\n" };
    try {
      return await handle(request, response, path);
    } catch (error) {
      if (error instanceof FilesError)
        return {
          status: error.status,
          headers: { 'Content-Type': 'text/plain; charset=utf-8' },
          body: error.message,
        };
      throw error;
    }
  };
}

async function readFile(request: HttpRequest, files: SandboxFiles, path: string): Promise<HttpResult> {
  const number = (name: string): number | undefined => {
    const text = request.query.get(name);
    if (text === null || text === '' || text === '-1') return undefined;
    const value = Number(text);
    if (!Number.isSafeInteger(value)) throw new FilesError(400, `Failed to parse ${name}: '${text}'.\n`);
    if (value < 0) throw new FilesError(400, `Negative ${name} provided: ${text}.\n`);
    return value;
  };
  if (request.headers.accept === rawRead.type) {
    const { data, offset } = await files.read(path, number('offset'), number('length'), maxRawReadBytes);
    return { status: 200, headers: { 'Content-Type': rawRead.type, [rawRead.offsetHeader]: `${offset}` }, body: data };
  }
  const { data, offset, size } = await files.read(path, number('offset'), number('length'));
  // For a request without an offset, the response has the file's size as its offset, from where a reader can go on.
  const body = { data: decodePage(data, offset + data.length < size), offset };
  return { status: 200, body };
}

async function download(
  response: ServerResponse,
  files: SandboxFiles,
  path: string,
): Promise<HttpResult | typeof handled> {
  const file = await files.open(path);
  const name = basename(path).replace(/["\\\r\n]/g, '_');
  response.writeHead(200, {
    'Content-Type': 'application/octet-stream',
    'Content-Disposition': `attachment; filename=${/[^\w.-]/.test(name) ? `"${encodeURIComponent(name)}"` : name}`,
    // The file may grow meanwhile; the announced length is sent.
    'Content-Length': String(file.size),
  });
  await pipeline(file.pages(), response)
    .catch(() => response.destroy())
    .finally(file.close);
  return handled;
}
