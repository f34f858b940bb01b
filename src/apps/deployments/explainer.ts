// Inspects a deployment's failing tasks beside the wait, so that slow or missing evidence can't change the verdict.
import { graceMs, withDeadline } from '../../support/async/deadline.ts';
import { untilAborted } from '../../support/async/promises.ts';
import { fallBackTo, publishIgnoredError } from '../../support/ignored-errors.ts';
import { type Diagnosis, type Evidence, gather } from '../diagnosis/diagnose.ts';
import { addObservations, addStuckVersions, withoutEarlyRemedies } from '../diagnosis/explain.ts';
import type { DeploymentState, Explainer } from './deployment-state.ts';
import { createDiagnosisReporter } from './report-diagnoses.ts';
import { addEarlierEvidence, selectStrongest } from './strongest-evidence.ts';
import { watchUncheckedPorts } from './unchecked-ports.ts';
import type { AppCheck } from './verdict.ts';

/** The pause between two inspections of the same tasks. */
const inspectionPauseMs = 1500;

export function createExplainer(wait: Pick<DeploymentState, 'result' | 'progress' | 'options' | 'signal'>): Explainer {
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
    latest = await explainCheck(check, evidence);
    strongest = selectStrongest(strongest, latest);
    nextInspectionAt = performance.now() + inspectionPauseMs;
    if (!signal.aborted && !hasFailed) for (const diagnosis of latest) reportDiagnosis(withoutEarlyRemedies(diagnosis));
  };
  return {
    report(check) {
      if (hasFailed) return;
      for (const diagnosis of check.diagnoses) reportDiagnosis(diagnosis);
      ports?.watch(check.ours);
      if (check.responses && performance.now() >= nextInspectionAt) inspectAndReport(check).catch(publishIgnoredError);
    },
    async explainFailure(check) {
      hasFailed = true;
      if (!check) return [];
      const timeoutError = () => new Error("The last inspection wasn't done in time");
      const inspection = check.responses && untilAborted(explainCheck(check, evidence), signal);
      const explained =
        inspection &&
        (await withDeadline(inspection, performance.now() + graceMs, timeoutError).catch(fallBackTo(undefined)));
      return addEarlierEvidence(explained ?? reuseObservations(check.diagnoses, latest), strongest);
    },
    listWarnings: () => ports?.listWarnings() ?? [],
  };
}

async function explainCheck(
  { responses, ours, diagnoses }: AppCheck,
  evidence: Evidence | undefined,
): Promise<readonly Diagnosis[]> {
  if (!responses || !evidence) return diagnoses;
  const all = await gather(evidence, 'the state of new tasks', () =>
    addStuckVersions({ ...responses, ...ours }, diagnoses, evidence),
  );
  return addObservations(responses, all ?? diagnoses, evidence);
}

/** Completes the last check's diagnoses with the last inspection that has finished. */
function reuseObservations(diagnoses: readonly Diagnosis[], inspected: readonly Diagnosis[]): Diagnosis[] {
  const completed = diagnoses.map((diagnosis) => {
    const { observations } = inspected.find(({ app, kind }) => app === diagnosis.app && kind === diagnosis.kind) ?? {};
    return observations ? { ...diagnosis, observations } : diagnosis;
  });
  return [...completed, ...inspected.filter(({ app }) => !diagnoses.some((each) => each.app === app))];
}
