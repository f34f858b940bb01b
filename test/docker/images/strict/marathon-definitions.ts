// The stand-in refuses and ignores what Marathon 1.11 does, by the same table as devcluster's warnings.
import * as api from '../../../../src/embedded/marathon/http/context.ts';
import { getApp, getGroup } from '../../../../src/embedded/marathon/model/group.ts';
import { lookUpErrorPath } from '../../../../src/protocols/marathon/definition/explain.ts';
import { serializeApp } from '../../../../src/protocols/marathon/definition/normalize.ts';
import { rootPath, toAbsoluteId } from '../../../../src/protocols/marathon/definition/path-id.ts';
import { problems } from '../../../../src/protocols/marathon/definition/problem.ts';
import {
  findUpstreamIssues,
  type UpstreamContext,
  type UpstreamIssue,
  type UpstreamRequest,
} from '../../../../src/protocols/marathon/upstream-rules/index.ts';
import { HttpError, type HttpRequest } from '../../../../src/support/http/server.ts';
import { isObject } from '../../../../src/support/values/is-object.ts';
import { valueAt } from '../../../../src/support/values/value-at.ts';

export const bindRoutes: typeof api.bindRoutes = (context, rows) =>
  api.bindRoutes(context, rows).map((route) => ({
    ...route,
    handler: async (request, response) => route.handler(await enforceRules(context, request), response),
  }));

/** Returns the request without the fields that Marathon ignores. @throws HttpError if Marathon refuses it */
async function enforceRules(context: api.ApiContext, request: HttpRequest): Promise<HttpRequest> {
  const route = chooseRoute(context, request);
  if (!route) return request;
  const id = api.readIdParameter(request);
  const body = await api.readJsonBody(request);
  const issues = findUpstreamIssues({ route, id, body }, readState(context));
  const refusals = issues.filter(({ effect }) => effect === 'refused');
  if (refusals[0]?.status === 500) throw new HttpError(500, { message: refusals[0].message });
  if (refusals.length > 0)
    throw api.problemError(problems.notValid(refusals.map(({ path, message }) => ({ path, errors: [message] }))));
  dropIgnoredFields(body, (written) => (id === rootPath || route === 'group' ? toAbsoluteId(written, id) : id), issues);
  return { ...request, body: async () => Buffer.from(JSON.stringify(body)) };
}

function chooseRoute(context: api.ApiContext, request: HttpRequest): UpstreamRequest['route'] | undefined {
  const id = api.readIdParameter(request);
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
      return 'partial';
    case 'PUT apps': {
      const isNew = id !== rootPath && !readState(context).findApp(id);
      return !isNew && api.readBooleanParameter(request, 'partialUpdate', true) ? 'partial' : 'replace';
    }
    default:
      return undefined;
  }
}

function readState(context: api.ApiContext): Required<UpstreamContext> {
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

function dropIgnoredFields(body: unknown, resolveId: (id: string) => string, issues: readonly UpstreamIssue[]): void {
  for (const definition of [body].flat().filter(isObject)) {
    const id = resolveId(String(definition.id ?? ''));
    for (const { path, substitute } of issues.filter((issue) => issue.id === id && issue.effect === 'ignored')) {
      const { steps } = lookUpErrorPath(definition, path);
      if (substitute !== undefined) definition[path.slice(1)] = substitute;
      else Reflect.deleteProperty(valueAt(definition, steps.slice(0, -1)) as object, steps.at(-1)!);
    }
    // The table doesn't report an empty list of pods, with which the embedded Marathon would remove them.
    delete definition.pods;
    for (const members of [definition.apps, definition.groups])
      dropIgnoredFields(members, (written) => toAbsoluteId(written, id), issues);
  }
}
