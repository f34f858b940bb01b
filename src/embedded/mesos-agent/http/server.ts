import type { ServerResponse } from 'node:http';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { endedSandboxesPath } from '../../../protocols/budgets.ts';
import { maxRawReadBytes, rawRead } from '../../../protocols/mesos/files.ts';
import { versionInfo } from '../../../protocols/mesos/version-info.ts';
import { readSettings } from '../../../protocols/server-settings.ts';
import {
  createHttpServer,
  type HttpAnswer,
  type HttpHandler,
  type HttpRequest,
  type HttpServer,
  handled,
  type Route,
} from '../../../support/http-server.ts';
import type { Agent } from '../agent.ts';
import { executorApi } from '../executors/http-api.ts';
import { executorMessage } from '../executors/libprocess-api.ts';
import type { AgentFlags } from '../flags.ts';
import { runsInDocker } from '../tasks/tasks.ts';
import { trashRoutes } from '../trash/routes.ts';
import { type ContainerView, containerViews } from './container-views.ts';
import { createFiles, type Files, FilesError, modeText, pageText } from './files.ts';
import { lastLineRoute } from './last-line.ts';
import { metricsView } from './metrics.ts';
import { operatorApi } from './operator-api.ts';
import { createSessions, type Sessions } from './sessions.ts';
import { stateView } from './state-view.ts';

/** The agent's HTTP server, before it listens. Sources: src/slave/http.cpp and src/files/files.cpp of Apache Mesos. */
export function createAgentHttp(agent: Agent): HttpServer {
  const { flags, journal } = agent;
  const { log, env, clock } = agent.context;
  const files = createFiles(journal.records, logFileOf(flags), clock);
  const sessions = openSessions(agent);
  /** Routes of the process `slave(1)`, whose name may be omitted. */
  const own = (path: string) => new RegExp(`^(?:/slave(?:\\(|%28)1(?:\\)|%29))?${path}/?$`, 'i');
  /** Routes of other processes. */
  const plain = (path: string) => new RegExp(`^${path}/?$`);
  const any = (path: RegExp, handler: HttpHandler): Route => ({ method: '*', path, handler });
  const ready =
    (handler: HttpHandler): HttpHandler =>
    (request, response) =>
      agent.recoveryMs !== undefined
        ? handler(request, response)
        : { status: 503, body: 'Agent has not finished recovery' };
  const shown = (make: (request: HttpRequest) => object | Promise<object>): HttpHandler => {
    return async (request) => ({ status: 200, body: await make(request) });
  };

  return createHttpServer({
    log,
    allowedHosts: { names: [flags.hostname], domain: 'mesos' },
    jsonpPages: readSettings(env).jsonpPages ?? [],
    // Executors of frameworks have no credentials.
    openPaths: own('/(?:api/v1/executor|mesos\\.internal\\.\\w+)'),
    notFound: () => ({ status: 404, body: '404 Not Found.' }),
    routes: [
      any(own('/health'), () => ({ status: 200, body: '' })),
      any(
        plain('/version'),
        shown(() => versionInfo),
      ),
      any(
        plain('/metrics/snapshot'),
        shown(() => metricsView(agent)),
      ),
      any(
        own('/flags'),
        shown(() => ({ flags: flags.shown })),
      ),
      any(own('/state'), ready(shown(() => stateView(agent)))),
      any(own('/containers'), ready(shown(async ({ query }) => selected(await containerViews(agent), query)))),
      any(
        own('/monitor/statistics'),
        ready(shown(async () => (await containerViews(agent)).map(({ container_id: _, status: __, ...rest }) => rest))),
      ),
      any(
        own('/api/v1'),
        ready((request, response) => operatorApi(request, response, { agent, files, sessions })),
      ),
      any(
        own('/api/v1/executor'),
        ready((request, response) => executorApi(request, response, agent)),
      ),
      // This route works during recovery, since the drivers that the agent contacts then respond at once.
      any(own('/mesos\\.internal\\.(?<name>\\w+)'), (request, response) => executorMessage(request, response, agent)),
      any(
        plain('/files/browse'),
        withPath(async (_request, _response, path) => {
          const infos = await files.browse(path);
          return {
            status: 200,
            body: infos.map(({ path: name, nlink, size, mtime, mode, uid, gid }) => ({
              gid,
              mode: modeText(mode),
              mtime,
              nlink,
              path: name,
              size,
              uid,
            })),
          };
        }),
      ),
      any(
        plain('/files/read'),
        withPath((request, _response, path) => readFile(request, files, path)),
      ),
      any(
        plain('/files/download'),
        withPath((_request, response, path) => download(response, files, path)),
      ),
      any(plain('/files/debug'), () => ({ status: 200, body: Object.fromEntries([...files.roots()].sort()) })),
      lastLineRoute(agent, files),
      ...endedSandboxRoutes(agent, ready),
      ...trashRoutes(agent),
    ],
  });
}

function endedSandboxRoutes({ gc }: Agent, ready: (handler: HttpHandler) => HttpHandler): Route[] {
  const path = new RegExp(`^${endedSandboxesPath}$`);
  const prune: HttpHandler = async ({ query }) => {
    const until = query.get('until');
    if (until !== null && !/^\d+(\.\d+)?$/.test(until))
      return { status: 400, body: `Failed to parse until: '${until}'.\n` };
    return { status: 200, body: await gc.prune(until === null ? undefined : Number(until)) };
  };
  return [
    { method: 'GET', path, handler: ready(async () => ({ status: 200, body: await gc.survey() })) },
    { method: 'DELETE', path, handler: ready(prune) },
  ];
}

function openSessions(agent: Agent): Sessions {
  const { journal, docker, scope } = agent;
  const sessions = createSessions({
    records: journal.records,
    runsInDocker: (task) => runsInDocker(agent, task),
    ...(docker ? { openInDocker: docker.open } : {}),
  });
  scope.defer(() => sessions.close());
  return sessions;
}

function logFileOf(flags: AgentFlags): string | undefined {
  return flags.externalLogFile ?? (flags.logDir === undefined ? undefined : join(flags.logDir, 'mesos-agent.INFO'));
}

function selected(containers: ContainerView[], query: URLSearchParams): ContainerView[] {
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

async function readFile(request: HttpRequest, files: Files, path: string): Promise<HttpAnswer> {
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
  const body = { data: pageText(data, offset + data.length < size), offset };
  return { status: 200, body };
}

async function download(response: ServerResponse, files: Files, path: string): Promise<HttpAnswer | typeof handled> {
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
