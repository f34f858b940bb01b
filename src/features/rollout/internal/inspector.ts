// Inspects a deployment's failing tasks beside the wait, so that slow or missing evidence can't change the verdict.
import { graceMs, withDeadline } from '#support/async/deadline';
import { untilAborted } from '#support/async/promises';
import { publishIgnoredError } from '#support/ignored-errors';
import type { Diagnosis } from '../../diagnosis/diagnose.ts';
import { type Evidence, gather } from '../../diagnosis/evidence.ts';
import {
  addObservations,
  addStuckVersions,
  type ObservationLimits,
  withoutEarlyRemedies,
} from '../../diagnosis/inspect.ts';
import { watchUncheckedPorts } from '../../diagnosis/unchecked-ports.ts';
import { addEarlierEvidence, selectStrongest } from '../strongest-evidence.ts';
import type { DeploymentState, Inspector } from './deployment-state.ts';
import { createDiagnosisReporter } from './report-diagnoses.ts';
import type { AppCheck } from './verdict.ts';

/** The pause between two inspections of the same tasks. */
const inspectionPauseMs = 1500;

export function createInspector(wait: Pick<DeploymentState, 'result' | 'progress' | 'options' | 'signal'>): Inspector {
  const { options, signal } = wait;
  const evidence = options.verification?.evidence;
  const reportDiagnosis = createDiagnosisReporter(wait);
  const ports = evidence && options.onWarning && watchUncheckedPorts(evidence, wait.result.version, signal);
  signal.addEventListener('abort', () => evidence?.close?.(), { once: true });
  let latest: readonly Diagnosis[] = [];
  let strongest: readonly Diagnosis[] = [];
  let nextInspectionAt = 0;
  let hasFailed = false;

  const inspectAndReport = async (check: AppCheck) => {
    nextInspectionAt = Infinity;
    latest = await inspectCheck(check, evidence, { timeoutMs: 3 * graceMs, previous: latest });
    strongest = selectStrongest(strongest, latest);
    nextInspectionAt = performance.now() + inspectionPauseMs;
    if (!signal.aborted && !hasFailed) for (const diagnosis of latest) reportDiagnosis(withoutEarlyRemedies(diagnosis));
  };
  const excusedApps = new Set<string>();
  const reportExcusedCrashes = ({ diagnoses }: AppCheck) => {
    for (const diagnosis of diagnoses.filter(({ app, kind }) => kind === 'ended' && !excusedApps.has(app))) {
      const { app, sentence } = diagnosis;
      excusedApps.add(app);
      options.onProgress(`${app}: ${sentence}; that may end once the earlier apps run`, diagnosis, `${app} cause`);
    }
  };
  return {
    report(check, isExcused) {
      if (hasFailed) return;
      ports?.watch(check.ours);
      if (isExcused) return reportExcusedCrashes(check);
      for (const diagnosis of check.diagnoses) reportDiagnosis(diagnosis);
      if (check.responses && performance.now() >= nextInspectionAt) inspectAndReport(check).catch(publishIgnoredError);
    },
    async inspectFailure(check) {
      hasFailed = true;
      if (!check) return [];
      // A deployment that gives up early has time for a slow inspection, unlike one whose timeout has passed.
      const timeoutMs = check.diagnoses.some(({ hopeless }) => hopeless) ? 2 * graceMs : graceMs;
      return addEarlierEvidence(
        await untilAborted(inspectCheck(check, evidence, { timeoutMs, previous: latest }), signal),
        strongest,
      );
    },
    listWarnings: async (timeLeftMs) => ports?.listWarnings(timeLeftMs) ?? [],
  };
}

async function inspectCheck(
  { responses, ours, diagnoses }: AppCheck,
  evidence: Evidence | undefined,
  limits: Required<ObservationLimits>,
): Promise<readonly Diagnosis[]> {
  if (!responses || !evidence) return diagnoses;
  const deadline = performance.now() + limits.timeoutMs;
  const findStuckVersions = () =>
    withDeadline(
      addStuckVersions({ ...responses, ...ours }, diagnoses, evidence),
      deadline,
      () => new Error('it took too long'),
    );
  const stuckBefore = limits.previous.filter(({ app }) => !diagnoses.some((each) => each.app === app));
  const all = (await gather(evidence, 'the state of new tasks', findStuckVersions)) ?? [...diagnoses, ...stuckBefore];
  return addObservations(responses, all, evidence, {
    ...limits,
    timeoutMs: Math.max(0, Math.round(deadline - performance.now())),
  });
}
