// Tells the user, during the wait for a deployment, why its apps don't run yet.
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import type { DeploymentState } from './deployment-state.ts';
import type { AppCheck, Verdict } from './verdict.ts';

/** An instance that takes longer than this to start is reported, with what it waits for. */
const usualStartMs = 5000;

/** Reports what a check has found. It is called after every check, with the verdict that followed from it. */
export function reportDiagnoses(state: DeploymentState, check: AppCheck, verdict: Verdict): void {
  // The error of a failed deployment has the diagnoses.
  if (verdict.kind === 'failed') return;
  for (const diagnosis of check.diagnoses) reportDiagnosis(state, diagnosis);
}

/** Passes each diagnosis to `onProgress` once, unless it is part of a normal deployment. */
function reportDiagnosis({ result, progress, options, reported }: DeploymentState, diagnosis: Diagnosis): void {
  const { app, kind, sentence } = diagnosis;
  // It is normal that apps take a moment to start, and that they wait for their dependencies.
  if (kind === 'starting' && performance.now() - progress.lastStartMs < usualStartMs) return;
  if (kind === 'held' && diagnosis.deployment === result.deploymentId) return;
  const key = `${app} ${kind} ${kind === 'ended' ? diagnosis.taskId : ''}`;
  if (reported.has(key)) return;
  reported.add(key);
  options.onProgress(`${app}: ${sentence}`, diagnosis);
}
