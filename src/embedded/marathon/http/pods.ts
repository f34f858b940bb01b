import { serialisePod } from '../../../protocols/marathon/definition/normalize-pod.ts';
import { pathErrors } from '../../../protocols/marathon/definition/path-id.ts';
import { checkInstanceIds } from '../../../protocols/marathon/definition/pod-schema.ts';
import { good, problems } from '../../../protocols/marathon/definition/problem.ts';
import type { PodDefinition } from '../../../protocols/marathon/pods.ts';
import type { PathId } from '../../../protocols/marathon/types.ts';
import type { HttpAnswer, HttpRequest, Route } from '../../../support/http-server.ts';
import { instancesOf } from '../core/instances.ts';
import { replaceTasks } from '../core/kills.ts';
import { podOf } from '../core/specs.ts';
import type { Marathon } from '../core/state.ts';
import { enforcesRoleWhenNew, getSpec, putApp, removeApp, transitiveSpecs } from '../model/group.ts';
import { parseInstanceId } from '../model/ids.ts';
import { readPod } from '../model/pod/read.ts';
import { instanceJson } from '../model/pod/status.ts';
import { isPod } from '../model/run-spec.ts';
import type { Scheduler } from '../scheduler.ts';
import {
  type ApiContext,
  deploy,
  flag,
  idOf,
  jsonBody,
  location,
  notFound,
  podStatusOf,
  problemError,
  readContext,
  readPurpose,
  routes,
  valueOrThrow,
  versionParameter,
} from './context.ts';

const instanceIdPattern = "must fully match regular expression '^(.+)\\.(instance-|marathon-)([^\\.]+)$'";

/** `/v2/pods`. Source: api/v2/PodsResource.scala. */
export function podRoutes(context: ApiContext): Route[] {
  return routes(context, [
    ['HEAD', /^\/v2\/pods\/?$/, () => ({ status: 200, body: '' })],
    ['GET', /^\/v2\/pods\/?$/, list],
    ['POST', /^\/v2\/pods\/?$/, create],
    ['GET', /^\/v2\/pods\/?::status\/?$/, listStatuses],
    ['GET', /^\/v2\/pods\/(?<id>.+?)::status\/?$/, readStatus],
    ['GET', /^\/v2\/pods\/(?<id>.+?)::versions\/?$/, listVersions],
    ['GET', /^\/v2\/pods\/(?<id>.+?)::versions\/(?<version>[^/]+)\/?$/, readVersion],
    ['DELETE', /^\/v2\/pods\/(?<id>.+?)::instances\/?$/, killMany],
    ['DELETE', /^\/v2\/pods\/(?<id>.+?)::instances\/(?<instance>[^/]+)\/?$/, killOne],
    ['GET', /^\/v2\/pods\/(?<id>.+?)\/?$/, read],
    ['PUT', /^\/v2\/pods\/(?<id>.+?)\/?$/, replace],
    ['DELETE', /^\/v2\/pods\/(?<id>.+?)\/?$/, remove],
  ]);
}

function existingPod(marathon: Marathon, id: PathId, missing = problems.unknownPod): PodDefinition {
  const pod = podOf(marathon, id);
  if (!pod) throw notFound(missing(id));
  return pod;
}

/** @throws HttpError when the path isn't a valid id */
function validId(request: HttpRequest): PathId {
  const id = idOf(request);
  const errors = pathErrors(id);
  if (errors.length > 0) throw problemError(problems.notValid([{ path: '/', errors }]));
  return id;
}

function announce(
  context: ApiContext,
  request: HttpRequest,
  eventType: 'pod_created_event' | 'pod_updated_event' | 'pod_deleted_event',
) {
  return context.events.publish({ eventType, clientIp: request.remoteAddress, uri: request.path });
}

/** Creates or replaces the pod. Its version is that of the change, so putting the same pod again restarts it. */
async function put(scheduler: Scheduler, request: HttpRequest, pod: PodDefinition) {
  let stored = pod;
  const plan = await deploy(scheduler, {
    id: pod.id,
    force: flag(request, 'force', false),
    ...readPurpose(request),
    apply(root, now) {
      const before = getSpec(root, pod.id);
      const lastScalingAt = before ? before.versionInfo.lastScalingAt : now;
      stored = { ...pod, version: now, versionInfo: { lastScalingAt, lastConfigChangeAt: now } };
      return good(putApp(root, stored, now, enforcesRoleWhenNew(scheduler.marathon.options)));
    },
  });
  return { plan, stored };
}

async function create(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const json = await jsonBody(request);
  const scheduler = context.scheduler();
  const reading = { ...readContext(scheduler.marathon), force: flag(request, 'force', false) };
  const pod = valueOrThrow(readPod(json, reading));
  if (podOf(scheduler.marathon, pod.id)) throw problemError(problems.podExists(pod.id));
  const { plan, stored } = await put(scheduler, request, pod);
  announce(context, request, 'pod_created_event');
  return {
    status: 201,
    headers: { 'Marathon-Deployment-Id': plan.id, Location: location(request, pod.id) },
    body: serialisePod(stored),
  };
}

async function replace(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const json = await jsonBody(request);
  const scheduler = context.scheduler();
  const id = idOf(request);
  const reading = { ...readContext(scheduler.marathon), force: flag(request, 'force', false) };
  const pod = valueOrThrow(readPod(json, reading));
  if (pod.id !== id) throw problemError(problems.badRequest(`'${id}' does not match definition's id ('${pod.id}')`));
  const { plan, stored } = await put(scheduler, request, pod);
  announce(context, request, 'pod_updated_event');
  return { status: 200, headers: { 'Marathon-Deployment-Id': plan.id }, body: serialisePod(stored) };
}

function list(context: ApiContext): HttpAnswer {
  const pods = podsOf(context.scheduler().marathon);
  return { status: 200, body: pods.map(serialisePod) };
}

function read(context: ApiContext, request: HttpRequest): HttpAnswer {
  return {
    status: 200,
    body: serialisePod(existingPod(context.scheduler().marathon, validId(request), problems.unreadPod)),
  };
}

async function remove(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const scheduler = context.scheduler();
  const { id } = existingPod(scheduler.marathon, validId(request));
  const plan = await deploy(scheduler, {
    id,
    force: flag(request, 'force', false),
    apply: (root, now) => good(removeApp(root, id, now)),
  });
  announce(context, request, 'pod_deleted_event');
  return {
    status: 202,
    headers: { 'Marathon-Deployment-Id': plan.id, Location: location(request, `/${plan.id}`) },
    body: '',
  };
}

/** Finds the pods that a deployment is removing. They have left the tree, but still have a status. */
function removing(marathon: Marathon): Map<PathId, PodDefinition> {
  const pods = new Map<PathId, PodDefinition>();
  for (const { plan } of marathon.deployments.values())
    for (const { actions } of plan.steps)
      for (const { action, app: spec } of actions)
        if (action === 'StopApplication' && isPod(spec) && !marathon.specs.has(spec.id)) pods.set(spec.id, spec);
  return pods;
}

function readStatus(context: ApiContext, request: HttpRequest): HttpAnswer {
  const { marathon } = context.scheduler();
  const id = validId(request);
  const leaving = removing(marathon).get(id);
  return {
    status: 200,
    body: podStatusOf(marathon, leaving ?? existingPod(marathon, id), context.clock.now(), leaving !== undefined),
  };
}

function listStatuses(context: ApiContext): HttpAnswer {
  const { marathon } = context.scheduler();
  return { status: 200, body: podsOf(marathon).map((pod) => podStatusOf(marathon, pod, context.clock.now())) };
}

function listVersions(context: ApiContext, request: HttpRequest): HttpAnswer {
  const { marathon, store } = context.scheduler();
  const { id } = existingPod(marathon, validId(request));
  return { status: 200, body: store.appVersions(id) };
}

async function readVersion(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const { store } = context.scheduler();
  const id = validId(request);
  const version = versionParameter(request);
  const pod = await store.pod(id, version);
  if (!pod) throw notFound(problems.unknownPod(id));
  return { status: 200, body: serialisePod(pod) };
}

/** Kills the instances' tasks. They are relaunched in the same instances or, with `wipe`, in new ones. */
function kill({ marathon, act }: Scheduler, request: HttpRequest, id: PathId, ids: ReadonlySet<string>) {
  const pod = existingPod(marathon, id);
  const victims = instancesOf(marathon, id).filter((instance) => ids.has(instance.id));
  const answer = victims.map((instance) => instanceJson(pod, instance));
  act(() => replaceTasks(marathon, victims, flag(request, 'wipe', false)));
  return answer;
}

function killOne(context: ApiContext, request: HttpRequest): HttpAnswer {
  const scheduler = context.scheduler();
  const instanceId = request.params.instance ?? '';
  checkIds([instanceId]);
  const [killed] = kill(scheduler, request, validId(request), new Set([instanceId]));
  if (!killed) throw notFound(problems.unknownTask(instanceId));
  return { status: 200, body: killed };
}

async function killMany(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const ids = valueOrThrow(checkInstanceIds(await jsonBody(request)));
  const scheduler = context.scheduler();
  checkIds(ids);
  return { status: 200, body: kill(scheduler, request, validId(request), new Set(ids)) };
}

function podsOf({ root }: Marathon): PodDefinition[] {
  return transitiveSpecs(root).filter(isPod);
}

function checkIds(ids: readonly string[]): void {
  ids.forEach((id, index) => {
    if (parseInstanceId(id)) return;
    const path = ids.length === 1 ? '/' : `/(${index})`;
    throw problemError(problems.notValid([{ path, errors: [instanceIdPattern] }]));
  });
}
