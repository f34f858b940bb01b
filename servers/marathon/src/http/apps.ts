import { serializeApp } from '#protocols/marathon/definition/normalize';
import { okResult, problems, type Result } from '#protocols/marathon/definition/problem';
import type { RawAppUpdate } from '#protocols/marathon/definition/raw';
import type { AppDefinition, AppJson, PathId } from '#protocols/marathon/types';
import type { HttpRequest, HttpResult, Route } from '#support/http/server';
import { isObject } from '#support/values/is-object';
import { appOf } from '../core/specs.ts';
import { appInfo } from '../model/app-info.ts';
import { enforcesRoleWhenNew, getApp, putApp, putApps, removeApp, transitiveApps } from '../model/group.ts';
import { parseSelector } from '../model/selector.ts';
import { readApp, readAppUpdate, readAppUpdates, updateApp, versionToRestore } from '../model/update.ts';
import { markRestarted } from '../model/versions.ts';
import type { Scheduler } from '../scheduler.ts';
import {
  type ApiContext,
  bindRoutes,
  buildAppInfos,
  createReadContext,
  deployChange,
  deploymentResponse,
  locationUrl,
  notFound,
  parseTimestamp,
  problemError,
  readBooleanParameter,
  readIdParameter,
  readJsonBody,
  readPurpose,
  readVersionParameter,
  requireApp,
  requireGroup,
  valueOrThrow,
} from './context.ts';
import { markDyingAppTasks } from './killing.ts';

/** `/v2/apps` except for the tasks below it. Source: api/v2/AppsResource.scala and AppVersionsResource.scala. */
export function appRoutes(context: ApiContext): Route[] {
  return bindRoutes(context, [
    ['GET', /^\/v2\/apps\/?$/, listApps],
    ['POST', /^\/v2\/apps\/?$/, createApp],
    ['PUT', /^\/v2\/apps\/?$/, (context, request) => updateManyApps(context, request, true)],
    ['PATCH', /^\/v2\/apps\/?$/, (context, request) => updateManyApps(context, request, false)],
    ['POST', /^\/v2\/apps\/(?<id>.+?)\/restart\/?$/, restartApp],
    ['GET', /^\/v2\/apps\/(?<id>.+?)\/versions\/(?<version>[^/]+)\/?$/, readVersion],
    ['GET', /^\/v2\/apps\/(?<id>.+?)\/versions\/?$/, listVersions],
    ['GET', /^\/v2\/apps\/(?<id>.*?)\/?\*$/, listAppsOfGroup],
    ['GET', /^\/v2\/apps\/(?<id>.+?)\/?$/, getOneApp],
    ['PUT', /^\/v2\/apps\/(?<id>.+?)\/?$/, (context, request) => updateOneApp(context, request, true)],
    ['PATCH', /^\/v2\/apps\/(?<id>.+?)\/?$/, (context, request) => updateOneApp(context, request, false)],
    ['DELETE', /^\/v2\/apps\/(?<id>.+?)\/?$/, deleteApp],
  ]);
}

function listApps(context: ApiContext, request: HttpRequest): HttpResult {
  const { marathon } = context.scheduler();
  const { query } = request;
  const cmd = query.get('cmd')?.toLowerCase();
  const idPart = query.get('id')?.toLowerCase();
  const label = query.get('label');
  const matchesLabels = label ? valueOrThrow(parseSelector(label)) : undefined;
  const apps = transitiveApps(marathon.root).filter(
    (app) =>
      (!cmd || app.cmd?.toLowerCase().includes(cmd)) &&
      (!idPart || app.id.toLowerCase().includes(idPart)) &&
      (!matchesLabels || matchesLabels(app.labels)),
  );
  const infos = buildAppInfos(context, request, apps, ['counts', 'deployments']);
  return { status: 200, body: { apps: markDyingAppTasks(marathon, request, infos) } };
}

async function createApp(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const json = await readJsonBody(request);
  const scheduler = context.scheduler();
  const { marathon } = scheduler;
  const app = valueOrThrow(readApp(json, createReadContext(marathon)));
  if (appOf(marathon, app.id)) throw problemError(problems.appExists(app.id));
  const plan = await deployChange(scheduler, {
    id: app.id,
    force: readBooleanParameter(request, 'force', false),
    apply: (root, now) => okResult(putApp(root, app, now, enforcesRoleWhenNew(marathon.options))),
  });
  const { version } = plan;
  const created = { ...app, version };
  publishApiPostEvent(context, request, withoutVersionInfo(serializeApp(created)));
  return {
    status: 201,
    headers: { 'Marathon-Deployment-Id': plan.id, Location: locationUrl(request, app.id) },
    body: withoutVersionInfo(
      appInfo(created, new Set(['counts', 'deployments']), {
        instances: [],
        health: () => [],
        deployments: [plan.id],
        readiness: [],
        now: context.clock.now(),
      }),
    ),
  };
}

/** As upstream, the response for a new app has no `versionInfo`. */
function withoutVersionInfo<T extends { readonly versionInfo?: unknown }>({ versionInfo: _, ...app }: T) {
  return app;
}

function publishApiPostEvent(context: ApiContext, request: HttpRequest, appDefinition: Omit<AppJson, 'versionInfo'>) {
  return context.events.publish({
    eventType: 'api_post_event',
    clientIp: request.remoteAddress,
    uri: request.path,
    appDefinition: appDefinition as AppJson,
  });
}

const singleAppEmbeds = ['counts', 'tasks', 'lastTaskFailure', 'deployments'] as const;

function getOneApp(context: ApiContext, request: HttpRequest): HttpResult {
  const { marathon } = context.scheduler();
  const infos = buildAppInfos(context, request, [requireApp(marathon, readIdParameter(request))], singleAppEmbeds);
  const [app] = markDyingAppTasks(marathon, request, infos);
  return { status: 200, body: { app } };
}

function listAppsOfGroup(context: ApiContext, request: HttpRequest): HttpResult {
  const { marathon } = context.scheduler();
  const apps = transitiveApps(requireGroup(marathon, readIdParameter(request)));
  return { status: 200, body: { '*': buildAppInfos(context, request, apps, singleAppEmbeds) } };
}

/** Loads the version that an update restores. This happens in advance, because the change itself is synchronous. */
async function loadVersionToRestore({ store }: Scheduler, id: PathId, update: RawAppUpdate) {
  const requested = versionToRestore(update);
  const version = requested === undefined ? undefined : parseTimestamp(requested);
  return version === undefined ? undefined : await store.app(id, version);
}

async function updateOneApp(context: ApiContext, request: HttpRequest, mayCreate: boolean): Promise<HttpResult> {
  const json = await readJsonBody(request);
  const scheduler = context.scheduler();
  const { marathon } = scheduler;
  const id = readIdParameter(request);
  const existed = appOf(marathon, id) !== undefined;
  // A PUT that creates its app has a complete definition.
  const partial = mayCreate ? readBooleanParameter(request, 'partialUpdate', true) && existed : true;
  const update = valueOrThrow(readAppUpdate(json, id, createReadContext(marathon), partial && existed));
  const restoredApp = await loadVersionToRestore(scheduler, id, update);
  // For a PATCH of an unknown app, upstream Marathon reports the errors of a complete definition before the 404.
  if (!existed && !mayCreate && isObject(json)) valueOrThrow(readApp({ ...json, id }, createReadContext(marathon)));
  let changedApp: AppDefinition | undefined;
  const force = readBooleanParameter(request, 'force', false);
  const plan = await deployChange(scheduler, {
    id,
    force,
    isRollback: restoredApp !== undefined,
    ...readPurpose(request),
    apply: (root, now) => {
      const readContext = { config: marathon.options, root, now, force };
      const app = updateApp(id, update, { partial, create: mayCreate, findVersion: () => restoredApp }, readContext);
      if (!app.ok) return app;
      changedApp = app.value;
      return okResult(putApp(root, app.value, now, enforcesRoleWhenNew(marathon.options)));
    },
  });
  if (changedApp) publishApiPostEvent(context, request, serializeApp({ ...changedApp, version: plan.version }));
  return existed ? deploymentResponse(plan) : deploymentResponse(plan, 201, { Location: locationUrl(request, id) });
}

async function updateManyApps(context: ApiContext, request: HttpRequest, mayCreate: boolean): Promise<HttpResult> {
  const json = await readJsonBody(request);
  const scheduler = context.scheduler();
  const { marathon } = scheduler;
  const partial = mayCreate ? readBooleanParameter(request, 'partialUpdate', true) : true;
  const updates = valueOrThrow(readAppUpdates(json, createReadContext(marathon), partial));
  const restoredApps = new Map<PathId, AppDefinition | undefined>();
  for (const update of updates) restoredApps.set(update.id, await loadVersionToRestore(scheduler, update.id, update));
  const force = readBooleanParameter(request, 'force', false);
  const plan = await deployChange(scheduler, {
    id: '/',
    force,
    ...readPurpose(request),
    apply: (root, now) => {
      const apps: AppDefinition[] = [];
      for (const update of updates) {
        const readContext = { config: marathon.options, root, now, force };
        const app = updateApp(
          update.id,
          update,
          { partial, create: mayCreate, findVersion: (id) => restoredApps.get(id) },
          readContext,
        );
        if (!app.ok) return app;
        apps.push(app.value);
      }
      return okResult(putApps(root, apps, now, enforcesRoleWhenNew(marathon.options)));
    },
  });
  return deploymentResponse(plan);
}

async function deleteApp(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const scheduler = context.scheduler();
  const { id } = requireApp(scheduler.marathon, readIdParameter(request), problemError);
  const plan = await deployChange(scheduler, {
    id,
    force: readBooleanParameter(request, 'force', true),
    apply: (root, now) => okResult(removeApp(root, id, now)),
  });
  return deploymentResponse(plan);
}

async function restartApp(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const scheduler = context.scheduler();
  const { id } = requireApp(scheduler.marathon, readIdParameter(request), problemError);
  const plan = await deployChange(scheduler, {
    id,
    force: readBooleanParameter(request, 'force', false),
    apply: (root, now): Result<typeof root> => {
      const app = getApp(root, id);
      return app
        ? okResult(putApp(root, markRestarted(app, now), now))
        : { ok: false, problem: problems.unknownApp(id) };
    },
  });
  return deploymentResponse(plan);
}

function listVersions(context: ApiContext, request: HttpRequest): HttpResult {
  const { marathon, store } = context.scheduler();
  const { id } = requireApp(marathon, readIdParameter(request));
  return { status: 200, body: { versions: store.appVersions(id) } };
}

async function readVersion(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const { store } = context.scheduler();
  const id = readIdParameter(request);
  const version = readVersionParameter(request);
  const app = await store.app(id, version);
  if (!app) throw notFound(problems.unknownApp(id, version));
  return { status: 200, body: serializeApp(app) };
}
