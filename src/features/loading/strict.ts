// Strict mode turns those warnings into errors whose problem is certain on Marathon 1.11.
// It can't know production's flags, so it rejects only what fails with any flags, and what the destination will refuse.

import type { PatchedFields } from '#protocols/devcluster/console';
import { completePartialUpdate } from '#protocols/marathon/definition/partial-update';
import type { AppJson } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { describeNextAttempt } from '#support/wording';
import type { ClusterConfig } from '../../config/types.ts';
import type { Definitions } from '../definitions/definition.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import { replacesTasks } from '../planner/plan.ts';
import { checkStallingDefinition, findStallingChanges } from '../preflight/stalling-upgrades.ts';
import type { Finding } from '../preflight/types.ts';
import {
  describeIssuesOnNewCluster,
  describeUpdateIssues,
  describeUpstreamIssues,
} from '../preflight/upstream-issues.ts';
import { parseDefinitions } from '../preflight/workloads.ts';
import type { Destination } from '../targets/destination.ts';
import { differencesOf } from '../versions/differences.ts';
import { describeUnknownFields } from './internal/unknown-fields.ts';
import { formatProblems, type Problems, selectProblems } from './problems.ts';

/** @throws DevclusterError usage / STRICT_VIOLATION, only in strict mode */
export async function assertNoStrictViolations(
  destination: Destination,
  definitions: readonly Definitions[],
): Promise<void> {
  if (!(await destination.isStrict?.())) return;
  const warnings = await describeUpstreamIssues(destination, definitions);
  const findings = await findStalls(destination, definitions);
  rejectViolations(destination, definitions, { findings, warnings });
}

/**
 * Like `assertNoStrictViolations`, for a partial update. The app may keep the faults that it has, unless the update
 * itself would stall.
 */
export async function assertNoStrictViolationsInUpdate(
  destination: Destination,
  app: AppJson,
  fields: Record<string, unknown>,
  recordedPatches: PatchedFields,
): Promise<void> {
  if (!(await destination.isStrict?.())) return;
  const { id } = app;
  const isOverwritten = (path: string) => path.split(/[.[]/)[0]! in fields;
  const patchedFields = { [id]: (recordedPatches[id] ?? []).filter((path) => !isOverwritten(path)) };
  const toFiles = (members: object) => [
    { source: 'the update', apps: [{ ...members, id }], groups: [], patchedFields },
  ];
  const stored = toAppDefinition(app);
  const update = completePartialUpdate(app, fields);
  // Marathon ignores the fields that are null.
  const next = { ...stored, ...Object.fromEntries(Object.entries(update).filter(([, value]) => value !== null)) };
  const isUpgrade = differencesOf(app, next).some(replacesTasks);
  const findings = isUpgrade ? await findStalls(destination, toFiles(next)) : [];
  rejectViolations(destination, toFiles(fields), { findings, warnings: describeUpdateIssues(stored, update) });
}

/** Lists what `assertNoStrictViolations` would reject on a new cluster with this configuration. */
export function listViolationsOnNewCluster(definitions: readonly Definitions[], config: ClusterConfig): string[] {
  const findings = parseDefinitions(definitions).workloads.flatMap(checkStallingDefinition);
  return listViolations(definitions, { findings, warnings: describeIssuesOnNewCluster(definitions, config) });
}

function listViolations(definitions: readonly Definitions[], { findings, warnings }: Problems): string[] {
  const problems = { findings, warnings: [...definitions.flatMap(describeUnknownFields), ...warnings] };
  return formatProblems(selectProblems(problems, ({ failsUpstream }) => failsUpstream === true));
}

async function findStalls({ marathon }: Destination, definitions: readonly Definitions[]): Promise<Finding[]> {
  const { workloads } = parseDefinitions(definitions);
  return [...workloads.flatMap(checkStallingDefinition), ...(await findStallingChanges(marathon, workloads))];
}

function rejectViolations({ cluster }: Destination, definitions: readonly Definitions[], problems: Problems): void {
  const violations = listViolations(definitions, problems);
  if (violations.length === 0) return;
  const heading = 'Strict mode rejects what Marathon 1.11 would refuse, ignore or never finish:';
  const message = sanitizeForTerminal([heading, ...violations].join('\n'), false).replaceAll('\n', '\n  ');
  const needsUp = cluster?.record.config.strict && !cluster.record.owner;
  const exit = `If production runs an older Marathon, set \`strict: false\`${needsUp ? adaptCommands(' and run `devcluster up`') : ''}.`;
  throw new DevclusterError('usage', 'STRICT_VIOLATION', message, {
    hint: `Correct each of these, then ${describeNextAttempt('try again')}. ${exit}`,
    details: { violations },
  });
}
