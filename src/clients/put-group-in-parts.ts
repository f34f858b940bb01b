/**
 * Sends a group that Marathon refuses as a whole; see group-parts.ts. Removals come first, since an app and its renamed
 * successor must not run together. So whatever is sure to fail a later part is found before the first one.
 */

import { isKnownVersion } from '#protocols/marathon/known-version';
import type { AppInput, DeploymentResult, GroupInfo, GroupInput, MarathonInfo } from '#protocols/marathon/types';
import { findUpstreamIssues } from '#protocols/marathon/upstream-rules/index';
import { amendError, DevclusterError, ifFound } from '#support/errors';
import { type SplitGroupDefinition, splitGroupDefinition } from './group-parts.ts';
import { marathonError } from './marathon-errors.ts';

export interface GroupResult extends DeploymentResult {
  /** The apps and pods that earlier parts have removed, which the deployment itself doesn't name. */
  removedEarlier?: readonly string[];
}

interface PartOptions {
  force?: boolean;
}

/** The methods of Marathon's client that the parts need. */
interface PartClient {
  info(): Promise<MarathonInfo>;
  group(id: string): Promise<GroupInfo>;
  putWholeGroup(group: GroupInput): Promise<DeploymentResult>;
  removeApp(id: string, options: PartOptions): Promise<DeploymentResult>;
  putApps(apps: readonly AppInput[], options: PartOptions): Promise<DeploymentResult>;
}

interface GroupChange extends SplitGroupDefinition {
  client: PartClient;
  current: GroupInfo;
}

const appsPath = '/v2/apps?partialUpdate=false';

export async function putGroupInParts(
  client: PartClient,
  group: GroupInput,
  options: PartOptions = {},
): Promise<GroupResult> {
  const current = await client.group(group.id);
  const change: GroupChange = { ...splitGroupDefinition(group, current), client, current };
  await assertAppsAreValid(change);
  let result = await client.putWholeGroup(change.groups);
  const removedEarlier = [...change.removedWithGroups];
  try {
    for (const id of change.removed) {
      await ifFound(client.removeApp(id, options));
      removedEarlier.push(id);
    }
    if (change.apps.length > 0) result = await client.putApps(change.apps, options);
  } catch (error) {
    throw explainPartialChange(error, change, removedEarlier);
  }
  return { ...result, ...(removedEarlier.length > 0 && { removedEarlier }) };
}

async function assertAppsAreValid(change: GroupChange): Promise<void> {
  const [refusal] = change.apps
    .flatMap((app) => findUpstreamIssues({ route: 'replace', id: app.id, body: app }))
    .filter(({ effect, isCertain }) => effect === 'refused' && isCertain);
  if (!refusal || !(await isUpstream(change))) return;
  const { id, status = 422, path, message, advice } = refusal;
  const body =
    status === 422 ? { message: 'Object is not valid', details: [{ path, errors: [message] }] } : { message };
  const error = marathonError('PUT', appsPath, status, JSON.stringify(body));
  throw amendError(error, { hint: `${id}: ${advice}` });
}

/** The rules only hold for Marathon 1.11. A strict Marathon counts as upstream. Otherwise the embedded one only refuses a whole group whose `enforceRole` really changes. */
async function isUpstream({ client, changesEnforceRole }: GroupChange): Promise<boolean> {
  const { buildref, version } = await client.info();
  return isKnownVersion(version) && (!changesEnforceRole || buildref !== 'embedded');
}

function explainPartialChange(error: unknown, { current }: GroupChange, removed: readonly string[]): unknown {
  if (!(error instanceof DevclusterError)) return error;
  const removals = removed.length > 0 ? `, and has removed ${removed.join(', ')}` : '';
  const lines = [
    error.message,
    `Marathon only takes ${current.id} in parts. It has already stored the subgroups and their settings${removals}.`,
    `To undo that, deploy the earlier definition, or PUT {"version":"${current.version}"} to /v2/groups${current.id}.`,
  ];
  return amendError(error, { message: lines.join('\n'), details: { ...(error.details as object), removed } });
}
