// This folder is the table of what Marathon 1.11 refuses or ignores, although the embedded Marathon accepts it with
// `strict: false`. Warnings and strict mode both follow this table.
import { isObject } from '#support/values/is-object';
import { defaultModelConfig } from '../definition/config.ts';
import { modernizeApp, modernizeUpdate } from '../definition/modernize.ts';
import { rootPath, splitPathId, toAbsoluteId, topLevelOf } from '../definition/path-id.ts';
import { checkPod } from '../definition/pod-schema.ts';
import type { RawApp } from '../definition/raw.ts';
import { checkApp } from '../definition/schema.ts';
import { appRules } from './apps.ts';
import { externalVolumeRules } from './external-volumes.ts';
import { groupRules } from './groups.ts';
import { podRules } from './pods.ts';
import type { GroupSubject, Rule, UpstreamContext, UpstreamIssue, UpstreamRequest } from './rule.ts';
import { listAppParts, listPodParts, sharedPartRules } from './shared-parts.ts';

export type { UpstreamContext, UpstreamIssue, UpstreamRequest } from './rule.ts';

/** Finds the rules that a request breaks. An app or pod with wrong types has none, since both Marathons refuse it. */
export function findUpstreamIssues(request: UpstreamRequest, context: UpstreamContext = {}): UpstreamIssue[] {
  const { route, body } = request;
  const id = toAbsoluteId(request.id);
  if (route === 'group') return isObject(body) ? findGroupIssues(id, body, context) : [];
  return listObjects([body].flat()).flatMap((definition) => {
    const single = {
      route,
      id: id === rootPath || Array.isArray(body) ? resolveId(definition, rootPath) : id,
      body: definition,
    };
    return route === 'pod' ? findPodIssues(single) : findAppIssues(single, context);
  });
}

type Definition = Readonly<Record<string, unknown>>;
type SingleRequest = UpstreamRequest & { body: Definition };

function listObjects(value: unknown): Definition[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

function resolveId({ id }: Definition, base: string): string {
  return typeof id === 'string' ? toAbsoluteId(id, base) : base;
}

function applyRules<Subject>(
  rules: readonly Rule<Subject>[],
  subject: Subject,
  { route, id }: Omit<UpstreamRequest, 'body'>,
): UpstreamIssue[] {
  return rules
    .filter(({ routes }) => routes?.includes(route) ?? true)
    .flatMap(({ name, status, isHarmful, isConditional, message, advice, find }) =>
      find(subject).map(
        (violation): UpstreamIssue => ({
          rule: name,
          id,
          ...(status ? { effect: 'refused', status } : { effect: isHarmful ? 'harmful' : 'ignored' }),
          isCertain: !isConditional && route !== 'partial',
          message,
          ...(typeof violation === 'string' ? { path: violation } : violation),
          advice,
        }),
      ),
    );
}

function findAppIssues(request: SingleRequest, context: UpstreamContext, isRoleEnforced?: boolean): UpstreamIssue[] {
  const { route, id, body } = request;
  const app = parseApp({ ...body, id });
  if (!app) return [];
  const whole = route === 'partial' ? mergeUpdate(app, context) : app;
  const modernized = whole && modernizeApp(whole, defaultModelConfig);
  const subject = { id, route, context, app, result: modernized?.ok ? modernized.value : undefined, isRoleEnforced };
  return [
    ...applyRules([...appRules, ...externalVolumeRules], subject, request),
    ...applyRules(sharedPartRules, listAppParts(app), request),
  ];
}

function mergeUpdate(update: RawApp, { findApp }: UpstreamContext): RawApp | undefined {
  if (!findApp) return undefined;
  const stored = findApp(update.id) ?? { portDefinitions: [] };
  // Legacy fields replace their stored successors.
  const modernized = modernizeUpdate(update, defaultModelConfig);
  return modernized.ok ? parseApp({ ...stored, ...modernized.value }) : undefined;
}

function parseApp(body: object): RawApp | undefined {
  const checked = checkApp(body);
  return checked.ok ? checked.value : undefined;
}

function findPodIssues(request: SingleRequest): UpstreamIssue[] {
  const { id, body } = request;
  const checked = checkPod({ ...body, id });
  if (!checked.ok) return [];
  const pod = checked.value;
  return [...applyRules(podRules, { pod, body }, request), ...applyRules(sharedPartRules, listPodParts(pod), request)];
}

function findGroupIssues(urlId: string, body: Definition, context: UpstreamContext): UpstreamIssue[] {
  const groups = listGroups(resolveId(body, urlId), body, context);
  const hasApps = groups.some(({ group }) => Array.isArray(group.apps));
  return groups.flatMap(({ id, group, isRoleEnforced }) => [
    ...listObjects(group.apps).flatMap((app) =>
      findAppIssues({ route: 'group', id: resolveId(app, id), body: app }, context, isRoleEnforced),
    ),
    ...applyRules(groupRules, { id, group, context, hasApps, isRoleEnforced }, { route: 'group', id }),
  ]);
}

/** Lists a group and all groups in it. The stored `enforceRole` only counts if the request lacks the top-level group. */
function listGroups(
  id: string,
  group: Definition,
  context: UpstreamContext,
  isEnforcedAbove = context.findGroup?.(topLevelOf(id))?.enforceRole === true,
): Pick<GroupSubject, 'id' | 'group' | 'isRoleEnforced'>[] {
  const isTopLevel = splitPathId(id).length === 1;
  const isRoleEnforced = isTopLevel
    ? (group.enforceRole ?? context.newGroupEnforceRole === 'top') === true
    : isEnforcedAbove;
  const children = listObjects(group.groups).flatMap((child) =>
    listGroups(resolveId(child, id), child, context, isRoleEnforced),
  );
  return [{ id, group, isRoleEnforced }, ...children];
}
