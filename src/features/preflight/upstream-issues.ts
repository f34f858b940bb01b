// Warns of what Marathon 1.11 refuses or ignores. These aren't findings, since a local patch doesn't help production.

import { rootPath } from '#protocols/marathon/definition/path-id';
import { listGroups } from '#protocols/marathon/group-restore';
import { droppedRoleRule, extractedUriRule, legacyFieldRule } from '#protocols/marathon/upstream-rules/apps';
import { existingGroupRule, isSentInParts } from '#protocols/marathon/upstream-rules/groups';
import {
  findUpstreamIssues,
  type UpstreamContext,
  type UpstreamIssue,
  type UpstreamRequest,
} from '#protocols/marathon/upstream-rules/index';
import { fallBackTo } from '#support/ignored-errors';
import { uniqueBy } from '#support/values/group-by';
import type { MarathonClient } from '../../clients/marathon.ts';
import { planMarathonRoles } from '../../components/dcos-roles.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { allApps, type Definitions, isPod } from '../definitions/definition.ts';
import type { Destination } from '../targets/destination.ts';
import type { AppWarning } from './types.ts';

/** The client sends such a group in parts, and the validation has its own messages for legacy fields. */
const handledRules = [existingGroupRule, droppedRoleRule, legacyFieldRule];

/** A warning is about what the user has written, and not about the fields that a request omits. */
function needsWarning({ rule, substitute }: UpstreamIssue): boolean {
  return !handledRules.includes(rule) && substitute === undefined;
}

/** Returns a warning for each rule that the definitions break. */
export async function describeUpstreamIssues(
  { cluster, marathon }: Pick<Destination, 'cluster' | 'marathon'>,
  definitions: readonly Definitions[],
): Promise<AppWarning[]> {
  const issues = findIssues(definitions, {});
  if (issues.every(({ isCertain }) => isCertain)) return toWarnings(issues);
  const state = await fetchState(marathon).catch(fallBackTo(undefined));
  if (!state) return toWarnings(issues);
  const isRefusing = !cluster || cluster.record.config.strict === true;
  return describeIssuesInState(definitions, state, { isTarget: !cluster, isRefusing });
}

/** Like `describeUpstreamIssues`, for a strict cluster that doesn't exist yet. */
export function describeIssuesOnNewCluster(definitions: readonly Definitions[], config: ClusterConfig): AppWarning[] {
  const flags = readRoleFlags({ ...planMarathonRoles(config), ...config.components.marathon.flags });
  const state = { ...flags, findApp: () => undefined, findGroup: () => undefined };
  return describeIssuesInState(definitions, state, { isTarget: false, isRefusing: true });
}

function findIssues(definitions: readonly Definitions[], context: UpstreamContext): UpstreamIssue[] {
  const requests = definitions.flatMap(listRequests);
  return requests.flatMap((request) => findUpstreamIssues(request, context)).filter(needsWarning);
}

function describeIssuesInState(
  definitions: readonly Definitions[],
  state: Required<UpstreamContext>,
  { isTarget, isRefusing }: { isTarget: boolean; isRefusing: boolean },
): AppWarning[] {
  // A rule that depends on flags is a fact if the destination itself is about to apply it.
  const refusals = isRefusing ? listRefusals(definitions.flatMap(listRequests), state) : [];
  const markIfRefused = (issue: UpstreamIssue) =>
    refusals.some(({ id, rule }) => id === issue.id && rule === issue.rule) ? { ...issue, isCertain: true } : issue;
  return toWarnings(findIssues(definitions, predictContext(state, definitions, { isTarget })).map(markIfRefused));
}

/** Leaves out the requests that the client repeats in parts. */
function listRefusals(requests: readonly UpstreamRequest[], state: UpstreamContext): UpstreamIssue[] {
  return requests
    .map((request) => findUpstreamIssues(request, state).filter(({ effect }) => effect === 'refused'))
    .flatMap((issues) => (issues.some(({ rule }) => rule === existingGroupRule) ? [] : issues));
}

/** Returns a warning for each rule that a partial update breaks, unless the app has broken it before. */
export function describeUpdateIssues(app: { id: string }, fields: object): AppWarning[] {
  const describe = (body: object) =>
    findUpstreamIssues({ route: 'partial', id: app.id, body }, { findApp: () => app })
      .filter(needsWarning)
      // The stored app is all the state that these rules depend on.
      .map((issue) => toWarning({ ...issue, isCertain: true }));
  const earlier = describe({}).map(({ text }) => text);
  return describe(fields).filter(({ text }) => !earlier.includes(text));
}

/** A group's pods are checked too, so that moving them out of the group reveals no new issue. */
function listRequests(file: Definitions): UpstreamRequest[] {
  const splitGroups = file.groups.filter(isSentInParts);
  const apps = allApps({ apps: file.apps, groups: splitGroups }).filter(({ definition }) => !isPod(definition));
  const pods = allApps(file).filter(({ definition }) => isPod(definition));
  return [
    ...apps.map(({ id, definition }) => ({ route: 'replace' as const, id, body: definition })),
    ...file.groups.map((body) => ({ route: 'group' as const, id: body.id, body })),
    ...pods.map(({ id, definition }) => ({ route: 'pod' as const, id, body: definition })),
  ];
}

async function fetchState(marathon: MarathonClient): Promise<Required<UpstreamContext>> {
  const [{ marathon_config: flags }, root, apps] = await Promise.all([
    marathon.info(),
    marathon.group(rootPath),
    marathon.apps(),
  ]);
  const groups = listGroups(root);
  return {
    ...readRoleFlags(flags),
    findApp: (id) => apps.find((app) => app.id === id),
    findGroup: (id) => groups.find((group) => group.id === id),
  };
}

function readRoleFlags(flags: Readonly<Record<string, unknown>>) {
  return {
    mesosRole: String(flags.mesos_role ?? '*'),
    newGroupEnforceRole: String(flags.new_group_enforce_role).toLowerCase() === 'top' ? 'top' : 'off',
  } as const;
}

/** Predicts what the definitions meet in production, where their own groups have been deployed. */
function predictContext(
  state: Required<UpstreamContext>,
  definitions: readonly Definitions[],
  { isTarget }: { isTarget: boolean },
): UpstreamContext {
  const groups = definitions.flatMap((file) => file.groups).filter(({ enforceRole }) => enforceRole !== undefined);
  return {
    ...state,
    // An app that runs locally may still be new in production, so only a target's apps count.
    findApp: (id) => (isTarget ? state.findApp(id) : undefined),
    findGroup: (id) => ({
      enforceRole: (groups.find((group) => group.id === id) ?? state.findGroup(id))?.enforceRole === true,
    }),
  };
}

function toWarnings(issues: readonly UpstreamIssue[]): AppWarning[] {
  return uniqueBy(issues.map(toWarning), ({ text }) => text);
}

/** An archive that only the upstream Marathon extracts is a problem of this machine, and not of production. */
function toWarning(issue: UpstreamIssue): AppWarning {
  return { app: issue.id, text: formatIssue(issue), failsUpstream: issue.isCertain && issue.rule !== extractedUriRule };
}

function formatIssue({ id, path, effect, message, advice }: UpstreamIssue): string {
  const field =
    path
      .slice(1)
      .replaceAll('/', '.')
      .replace(/\((\d+)\)/g, '[$1]') || 'the definition';
  const problem = {
    refused: `refuses ${field} ("${message}")`,
    ignored: `ignores ${field}: ${message}`,
    harmful: `mishandles ${field}: ${message}`,
  }[effect];
  return `${id}: Marathon 1.11 ${problem}. ${advice}`;
}
