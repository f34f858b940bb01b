// The error of a deployment that failed or timed out, with its diagnoses and its hint.

import { DevclusterError } from '#support/errors';
import { cutLine } from '#support/text/cut-line';
import { summarizeEnd } from '#support/text/error-line';
import { condenseStackTrace } from '#support/text/stack-trace';
import { chooseWording, nameStatusCommand } from '#support/wording';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { withoutRepeatedAdvice } from '../diagnosis/repeated-advice.ts';
import { isStalledUpgrade } from '../diagnosis/stalled-upgrades.ts';
import { listObservationTexts, selectEndLines } from '../diagnosis/text.ts';
import { type EarlierTasks, hintOnFailure, hintOnLogs } from './failure-hint.ts';
import { listFindingHints } from './internal/dead-end.ts';
import type { DeploymentState, DeploymentWaitOptions } from './internal/deployment-state.ts';
import { findTimeoutCause } from './internal/timeout-cause.ts';
import type { FailureCode } from './internal/verdict.ts';

/** The `details` of the error of a deployment that failed or timed out. */
export interface FailedDeployment {
  deployment: string;
  version: string;
  apps: readonly string[];
  troubles: readonly Diagnosis[];
}

export function isFailedDeployment(error: unknown): error is DevclusterError & { details: FailedDeployment } {
  return error instanceof DevclusterError && ['DEPLOYMENT_FAILED', 'DEPLOYMENT_TIMEOUT'].includes(error.code);
}

export function createDeploymentError(
  code: FailureCode,
  state: DeploymentState,
  earlierTasks?: EarlierTasks,
): DevclusterError {
  const { result, affected, lastCheck, hasResponded, options } = state;
  const { failedTask, end } = state.progress;
  const { diagnoses = [], blockingFindings = [] } = lastCheck ?? {};
  const { verification } = options;
  const timeoutMs = options.timeoutMs + (options.countStoppingMs?.() ?? 0);
  // Marathon may have finished the deployment before it was asked for its apps.
  const apps = affected.length > 0 ? affected : (end?.apps ?? []);
  const details: FailedDeployment = {
    deployment: result.deploymentId,
    version: result.version,
    apps,
    troubles: diagnoses,
  };
  const names = (apps.length > 0 ? apps : (verification?.apps ?? [])).join(', ');
  const isImpossible = blockingFindings.some(({ blocks }) => blocks === 'placement');
  const timeoutText = isImpossible ? "can't succeed" : `is not done after ${Math.round(timeoutMs / 100) / 10} s`;
  const what = code === 'DEPLOYMENT_TIMEOUT' ? timeoutText : 'fails';
  const omitsOutput = diagnoses.every(({ app }) => options.isOutputShown?.(app));
  const lines = withoutRepeatedAdvice(diagnoses).map((diagnosis) => formatDiagnosis(diagnosis, omitsOutput));
  // A crash-looping app may happen to be running at the deadline and have no diagnosis, so name its last failure.
  if (lines.length === 0 && failedTask) lines.push(failedTask.what);
  const message = `The deployment of ${names} ${what}${lines.length > 0 ? `:\n${lines.join('\n')}` : ''}`;
  const findingHints = listFindingHints(blockingFindings, diagnoses);
  const hints = options.isClusterRemoved
    ? [
        ...findingHints,
        ...(code === 'DEPLOYMENT_TIMEOUT' && blockingFindings.length === 0 && !diagnoses.some(isStalledUpgrade)
          ? [hintOnTimeout(diagnoses, options)]
          : []),
      ]
    : [...findingHints, hintOnDeployment(code, state, earlierTasks), hasResponded && hintOnLogs(diagnoses)];
  return new DevclusterError('deployment', code, message, {
    hint: hints.filter(Boolean).join('\n'),
    details,
  });
}

function formatDiagnosis(diagnosis: Diagnosis, omitsOutput: boolean): string {
  const { app, sentence, observations } = diagnosis;
  const lines = diagnosis.kind === 'ended' && !omitsOutput ? selectEndLines(diagnosis) : [];
  // The sentence quotes the decisive line already.
  const quoted = lines[summarizeEnd(lines)?.index ?? -1];
  const output = condenseStackTrace(lines).flatMap((line, i, all) => {
    if (line !== quoted) return cutLine(line);
    return i < all.length - 1 && all[i + 1] !== quoted ? '…' : [];
  });
  return [`${app}: ${sentence}`, ...output, ...listObservationTexts(observations)].join('\n  ');
}

/** Says what becomes of the deployment, and what the user can do about it. */
function hintOnDeployment(
  code: FailureCode,
  { lastCheck, hasResponded, options }: DeploymentState,
  earlierTasks: EarlierTasks | undefined,
): string {
  if (lastCheck?.blockingFindings?.length) return 'The deployment stays queued in Marathon; the next one replaces it.';
  if (code !== 'DEPLOYMENT_TIMEOUT') return hintOnFailure(lastCheck?.diagnoses ?? [], earlierTasks);
  if (!hasResponded) return `No Marathon responds; the deployment continues when one does. See ${nameStatusCommand()}.`;
  if (lastCheck?.diagnoses.some(isStalledUpgrade)) return "Waiting longer won't help. The old tasks keep running.";
  const outlook = 'The deployment continues in the background, until another one replaces it.';
  return hintOnTimeout(lastCheck?.diagnoses ?? [], options, outlook);
}

/** Begins with the cause if one is known, and ends with a longer wait if that may help. */
function hintOnTimeout(diagnoses: readonly Diagnosis[], options: DeploymentWaitOptions, outlook?: string): string {
  const cause = findTimeoutCause(diagnoses.filter(({ kind }) => kind !== 'ended' || !options.verification?.mayEnd));
  const { timeoutSetting = chooseWording({ cli: '--timeout', library: 'the option `timeoutMs`' }) } = options;
  const longerWait = (cause?.mayPass ?? true) && `To wait longer, use ${timeoutSetting}.`;
  return [cause?.text, [outlook, longerWait].filter(Boolean).join(' ')].filter(Boolean).join('\n');
}
