// Makes the Marathon of a strict cluster refuse what Marathon 1.11 refuses, by the same table as the warnings of `deploy`.
// It drops no fields, which would lose data without failing a test. Stored definitions may be older than the setting,
// so it accepts a fault that the app already has, and the requests that devcluster marks as a rollback or a restore.

import { serializeApp } from '#protocols/marathon/definition/normalize';
import { serializePod } from '#protocols/marathon/definition/normalize-pod';
import { rootPath } from '#protocols/marathon/definition/path-id';
import { problems } from '#protocols/marathon/definition/problem';
import {
  findUpstreamIssues,
  type UpstreamContext,
  type UpstreamIssue,
  type UpstreamRequest,
} from '#protocols/marathon/upstream-rules/index';
import { runInTimeSlices } from '#support/async/time-slices';
import { HttpError, type HttpRequest, type Route } from '#support/http/server';
import { valueAt } from '#support/values/value-at';
import { getApp, getGroup, getSpec } from '../model/group.ts';
import { isPod } from '../model/run-spec.ts';
import type { Scheduler } from '../scheduler.ts';
import {
  type ApiContext,
  createReadContext,
  parseTimestamp,
  problemError,
  readBooleanParameter,
  readIdParameter,
  readJsonBody,
  readPurpose,
  valueOrThrow,
} from './context.ts';

/** Creates routes that refuse each violation that a request introduces. Stored definitions may be older than strict mode. */
export function createStrictRoutes(context: ApiContext, createRoutes: (context: ApiContext) => Route[]): Route[] {
  return createRoutes(context).map((route, i) => ({
    ...route,
    async handler(request, response) {
      const refusal = toRefusal(await findNewRefusals(context, request));
      if (!refusal) return route.handler(request, response);
      // The usual errors of a definition come first, as on the upstream Marathon.
      await createRoutes(withRefusedChanges(context, refusal))[i]!.handler(request, response);
      throw refusal;
    },
  }));
}

/** Returns a context that validates the definitions of a change, and then refuses it. */
function withRefusedChanges(context: ApiContext, refusal: HttpError): ApiContext {
  const change: Scheduler['change'] = async ({ apply }) => {
    const { root, now } = createReadContext(context.scheduler().marathon);
    const applied = apply(root, now);
    valueOrThrow('next' in applied ? await runInTimeSlices(applied) : applied);
    throw refusal;
  };
  return { ...context, scheduler: () => ({ ...context.scheduler(), change }) };
}

async function findNewRefusals(context: ApiContext, request: HttpRequest): Promise<UpstreamIssue[]> {
  // devcluster only sends these parameters with definitions that Marathon has stored before.
  const { purpose, isDefinitionRollback } = readPurpose(request);
  const inspected = purpose || isDefinitionRollback ? undefined : await inspectRequest(context, request);
  const refusals: UpstreamIssue[] = [];
  for (const issue of inspected?.issues.filter(({ effect }) => effect === 'refused') ?? []) {
    const storedIssues = await findStoredIssues(context.scheduler(), issue.id, valueAt(inspected?.body, ['version']));
    if (!storedIssues.some(({ rule, path }) => rule === issue.rule && path === issue.path)) refusals.push(issue);
  }
  return refusals;
}

/** Finds the issues of an app's or pod's current definition, and of the stored version that a request names. */
async function findStoredIssues(
  { marathon, store }: Scheduler,
  id: string,
  version: unknown,
): Promise<UpstreamIssue[]> {
  const current = getSpec(marathon.root, id);
  if (!current) return [];
  const timestamp = typeof version === 'string' ? parseTimestamp(version) : undefined;
  const named = timestamp && (await (isPod(current) ? store.pod(id, timestamp) : store.app(id, timestamp)));
  return (named ? [current, named] : [current]).flatMap((spec) =>
    isPod(spec)
      ? findUpstreamIssues({ route: 'pod', id, body: serializePod(spec) })
      : findUpstreamIssues({ route: 'replace', id, body: serializeApp(spec) }),
  );
}

/** Finds the rules that a request breaks. @returns undefined for a request without definitions */
export async function inspectRequest(
  context: ApiContext,
  request: HttpRequest,
): Promise<(UpstreamRequest & { issues: UpstreamIssue[] }) | undefined> {
  const route = chooseRoute(context, request);
  if (!route) return undefined;
  const parsed = { route, id: readIdParameter(request), body: await readJsonBody(request) };
  return { ...parsed, issues: findUpstreamIssues(parsed, readState(context)) };
}

/** Returns the upstream Marathon's error for these issues, if it refuses any. */
export function toRefusal(issues: readonly UpstreamIssue[]): HttpError | undefined {
  const refusals = issues.filter(({ effect }) => effect === 'refused');
  if (refusals.length === 0) return undefined;
  if (refusals[0]?.status === 500) return new HttpError(500, { message: refusals[0].message });
  return problemError(problems.notValid(refusals.map(({ path, message }) => ({ path, errors: [message] }))));
}

function chooseRoute(context: ApiContext, request: HttpRequest): UpstreamRequest['route'] | undefined {
  const id = readIdParameter(request);
  const isUnknownApp = () => id !== rootPath && !getApp(context.scheduler().marathon.root, id);
  switch (`${request.method} ${request.path.split('/')[2]}`) {
    case 'POST groups':
    case 'PUT groups':
      return 'group';
    case 'POST pods':
    case 'PUT pods':
      return 'pod';
    case 'POST apps':
      return id === rootPath ? 'create' : undefined;
    case 'PATCH apps':
      return isUnknownApp() ? undefined : 'partial';
    case 'PUT apps':
      return !isUnknownApp() && readBooleanParameter(request, 'partialUpdate', true) ? 'partial' : 'replace';
    default:
      return undefined;
  }
}

function readState(context: ApiContext): UpstreamContext {
  const { root, options } = context.scheduler().marathon;
  return {
    mesosRole: options.mesosRole,
    newGroupEnforceRole: options.newGroupEnforceRole,
    findGroup: (id) => getGroup(root, id),
    findApp(id) {
      const app = getApp(root, id);
      return app && serializeApp(app);
    },
  };
}
