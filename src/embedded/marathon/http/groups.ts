import { isRoot, parentOf, pathErrors } from '../../../protocols/marathon/definition/path-id.ts';
import { good, problems } from '../../../protocols/marathon/definition/problem.ts';
import { checkGroupPatch } from '../../../protocols/marathon/definition/schema.ts';
import type { HttpAnswer, HttpRequest, Route } from '../../../support/http-server.ts';
import { inTurns } from '../../../support/turns.ts';
import { type Change, planChange } from '../core/changes.ts';
import type { Marathon } from '../core/state.ts';
import { groupEmbeds, groupInfo } from '../model/app-info.ts';
import { stepsJson } from '../model/deployment-plan.ts';
import { type Group, getApp, getGroup, putGroup, removeGroup, transitiveApps } from '../model/group.ts';
import { groupUpdatePath, readGroupUpdate, updateGroup } from '../model/group-update.ts';
import type { Scheduler } from '../scheduler.ts';
import {
  type ApiContext,
  appInfos,
  deploy,
  deploymentAnswer,
  existingGroup,
  flag,
  idOf,
  jsonBody,
  location,
  notFound,
  podStatusOf,
  problemError,
  readContext,
  routes,
  stateOf,
  timestampOf,
  valueOrThrow,
  versionParameter,
} from './context.ts';

/** `/v2/groups`. Source: api/v2/GroupsResource.scala. */
export function groupRoutes(context: ApiContext): Route[] {
  return routes(context, [
    ['GET', /^\/v2\/groups(?<id>(?:\/.+?)?)\/versions\/(?<version>[^/]+)\/?$/, readVersion],
    ['GET', /^\/v2\/groups(?<id>(?:\/.+?)?)\/versions\/?$/, listVersions],
    ['GET', /^\/v2\/groups(?<id>(?:\/.+?)?)\/apps\/?$/, listApps],
    ['GET', /^\/v2\/groups(?<id>(?:\/.*?)?)\/?$/, read],
    ['POST', /^\/v2\/groups(?<id>(?:\/.*?)?)\/?$/, create],
    ['PUT', /^\/v2\/groups(?<id>(?:\/.*?)?)\/?$/, replace],
    ['PATCH', /^\/v2\/groups(?<id>(?:\/.*?)?)\/?$/, patch],
    ['DELETE', /^\/v2\/groups(?<id>(?:\/.*?)?)\/?$/, remove],
  ]);
}

function describe(context: ApiContext, marathon: Marathon, group: Group, request: HttpRequest) {
  const now = context.clock.now();
  return groupInfo(
    group,
    groupEmbeds(request.query.getAll('embed')),
    (app) => stateOf(marathon, app, now),
    (pod) => podStatusOf(marathon, pod, now),
  );
}

function read(context: ApiContext, request: HttpRequest): HttpAnswer {
  const { marathon } = context.scheduler();
  return { status: 200, body: describe(context, marathon, existingGroup(marathon, idOf(request)), request) };
}

function listApps(context: ApiContext, request: HttpRequest): HttpAnswer {
  const { marathon } = context.scheduler();
  const group = existingGroup(marathon, idOf(request));
  return { status: 200, body: appInfos(context, request, transitiveApps(group), []) };
}

async function listVersions(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const { marathon, store } = context.scheduler();
  const id = idOf(request);
  existingGroup(marathon, id);
  return { status: 200, body: await store.groupVersions(id) };
}

async function readVersion(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const { marathon, store } = context.scheduler();
  const id = idOf(request);
  const version = versionParameter(request);
  const root = await store.root(version);
  const group = root && getGroup(root, id);
  if (!group) throw notFound(problems.unknownGroup(id, version));
  return { status: 200, body: describe(context, marathon, group, request) };
}

/** The change that a request describes, and the group that it changes. */
async function changeOf(request: HttpRequest, { marathon, store }: Scheduler, creating: boolean) {
  const json = await jsonBody(request);
  const base = idOf(request);
  const update = valueOrThrow(await inTurns(readGroupUpdate(json, base, readContext(marathon))));
  const id = groupUpdatePath(update, base);
  const wrong = pathErrors(id);
  if (wrong.length > 0) throw problemError(problems.notValid([{ path: '/', errors: wrong }]));
  const { root } = marathon;
  const existed = getGroup(root, id) !== undefined;
  if (creating && existed) throw problemError(problems.groupExists(id));
  if (!existed && getApp(root, id)) throw problemError(problems.appAtGroupPath(id));
  const version = update.version === undefined ? undefined : timestampOf(update.version);
  const restored = version === undefined ? undefined : await store.root(version);
  const change: Change = {
    id,
    force: flag(request, 'force', false),
    apply: (current, now) => updateGroup(id, update, { config: marathon.options, root: current, now }, () => restored),
  };
  return { change, id, existed };
}

async function create(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const scheduler = context.scheduler();
  const { change, id } = await changeOf(request, scheduler, true);
  const plan = await deploy(scheduler, change);
  return deploymentAnswer(plan, 201, { Location: location(request, id) });
}

async function replace(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const scheduler = context.scheduler();
  const { change } = await changeOf(request, scheduler, false);
  if (flag(request, 'dryRun', false)) {
    const plan = valueOrThrow(await inTurns(planChange(scheduler.marathon, change)));
    return { status: 200, body: { steps: stepsJson(plan.steps) } };
  }
  return deploymentAnswer(await deploy(scheduler, change));
}

async function patch(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const { enforceRole } = valueOrThrow(checkGroupPatch(await jsonBody(request)));
  const scheduler = context.scheduler();
  const id = idOf(request);
  const group = existingGroup(scheduler.marathon, id, problemError);
  if (isRoot(id) || !isRoot(parentOf(id)))
    throw problemError(problems.notValid([{ path: '/', errors: ['Path needs to be top-level'] }]));
  if (enforceRole !== undefined && enforceRole !== group.enforceRole)
    await deploy(scheduler, {
      id,
      apply: (root, now) => good(putGroup(root, { ...(getGroup(root, id) ?? group), enforceRole }, now)),
    });
  return { status: 200, body: '' };
}

async function remove(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const scheduler = context.scheduler();
  const { id } = existingGroup(scheduler.marathon, idOf(request), problemError);
  const plan = await deploy(scheduler, {
    id,
    force: flag(request, 'force', false),
    apply: (root, now) => good(removeGroup(root, id, now)),
  });
  return deploymentAnswer(plan);
}
