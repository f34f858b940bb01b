// Warns of what the checks of definitions have found.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import type { Progress } from '#support/logging/progress';
import { formatShellLine } from '#support/processes/shell-quoting';
import { pointAtServers } from '../builds/proposal-hint.ts';
import type { AppPlan } from '../planner/types.ts';
import { formatFindings } from '../preflight/findings.ts';
import type { AppWarning, Finding } from '../preflight/types.ts';
import type { Destination } from '../targets/destination.ts';

export interface Problems {
  findings: readonly Finding[];
  warnings: readonly AppWarning[];
}

/** What a command does to the apps that it has checked. */
interface CommandOutcome {
  changedIds: readonly string[];
  /** The arguments with which `diff` checks the same definitions. */
  diffArguments?: readonly string[] | undefined;
}

type Problem = Pick<Finding, 'app' | 'failsUpstream' | 'mayBeNew' | 'isSettled'>;

export function listChangedIds(plans: readonly Pick<AppPlan, 'id' | 'change'>[]): string[] {
  return plans.filter(({ change }) => change !== 'none').map(({ id }) => id);
}

export function selectProblems({ findings, warnings }: Problems, isSelected: (problem: Problem) => boolean): Problems {
  return { findings: findings.filter(isSelected), warnings: warnings.filter(isSelected) };
}

export function formatProblems({ findings, warnings }: Problems): string[] {
  return [...formatFindings(findings), ...warnings.map(({ text }) => text)];
}

/**
 * In a terminal, the problems of unchanged apps share one line, since they were shown when those apps were deployed.
 * The hosts that devcluster.yml blocks or allows are left out for those apps, also in a log.
 * @param outcome is left out to show all problems in full
 */
export function warnOfProblems(
  progress: Progress,
  { cluster }: Destination,
  found: Problems,
  outcome?: CommandOutcome,
): void {
  const { changedIds, diffArguments = [] } = outcome ?? {};
  const isNew = ({ app, mayBeNew }: Problem) =>
    !changedIds || mayBeNew || changedIds.some((id) => isIdInGroup(id, app));
  const problems = selectProblems(found, (problem) => !problem.isSettled || isNew(problem));
  const isShown = (problem: Problem) => !(progress.isBrief && progress.isTerminal) || isNew(problem);
  const shown = selectProblems(problems, isShown);
  for (const paragraph of formatProblems(shown)) progress.warn(paragraph);
  const proposal =
    shown.findings.some(({ kind, undeployedApp }) => kind === 'address' && !undeployedApp) &&
    pointAtServers(cluster?.record.configFile);
  if (proposal) progress.note(proposal);
  const { length: count } = [...problems.findings, ...problems.warnings].filter((problem) => !isShown(problem));
  if (count === 0) return;
  const subject = count === 1 ? 'an unchanged app has 1 warning' : `unchanged apps have ${count} warnings`;
  const words = diffArguments.length > 0 ? ` ${formatShellLine(diffArguments)}` : '';
  progress.warn(adaptCommands`${subject}; see \`devcluster diff${words}\``);
}
