// Runs one job of `prepare`, and quotes it if it fails.

import { createTimeoutSignal } from '#support/async/timeout-signal';
import { DevclusterError, messageOf } from '#support/errors';
import { maskSecrets } from '#support/secrets/mask';
import type { StepHandle } from '#support/steps/run-steps';
import { cutLine } from '#support/text/cut-line';
import { tailWithErrorLine } from '#support/text/error-line';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { maxTimerMs } from '#support/time/timer-limit';
import { chooseWording } from '#support/wording';
import { awaitOnInterrupt, type OperationContext } from '../../context.ts';
import { listSecretsOf } from '../../diagnosis/masking.ts';
import { type ClusterDestination, requireMesos } from '../../targets/destination.ts';
import type { AppJob } from '../app-job.ts';
import { fetchBlockedHint } from '../blocked-hint.ts';
import { runJob } from '../job.ts';
import { createImagePull } from '../job-image.ts';
import { formatMemoryHint } from '../memory-hint.ts';
import { fetchRefusalHint } from '../refusal-hint.ts';
import { createOutputTail, quoteJobOutput } from './job-output.ts';

interface PrepareJobOptions {
  /** The command as the user has written it. */
  title: string;
  /** When the job runs again after a failure, such as `with the next deployment`. */
  nextRun: string;
  step: StepHandle;
  jobSignal: AbortSignal;
  timeoutSeconds: number;
  commandSeconds: number;
}

const keptCharacters = 64_000;
const quotedLines = 15;
/** The lines in an error's details only begin with an earlier error if that is among this many last ones. */
const searchedLines = 40;

/**
 * @returns the last line of its output
 * @throws DevclusterError deployment / PREPARE_FAILED, or the signal's reason once the job has been killed
 */
export async function runPrepareJob(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
  { title, nextRun, step, jobSignal, timeoutSeconds, commandSeconds }: PrepareJobOptions,
): Promise<string | undefined> {
  const { id } = job.app;
  const timeoutMs = Math.min(maxTimerMs, Math.ceil(commandSeconds * 1000));
  const timeout = createTimeoutSignal(timeoutMs);
  const startedAt = new Date().toISOString();
  const output = createOutputTail(keptCharacters);
  let taskId: string | undefined;
  const labelledJob = { ...job, preparedApp: id };
  const running = runJob(await requireMesos(destination, ''), labelledJob, {
    // A migration whose command is killed is left to finish.
    orphanSeconds: timeoutMs / 1000,
    signal: AbortSignal.any([jobSignal, timeout]),
    placementTimeoutMs: timeoutSeconds * 1000,
    pullImage: createImagePull(context, destination, job),
    onWaiting: (why) => step.update(why),
    onStart(startedId) {
      taskId = startedId;
      step.update(title);
    },
    onOutput: (data) => output.append(`${data}`),
  });
  const end: { exitCode?: number; error?: unknown } = await awaitOnInterrupt(context, running).catch(
    (error: unknown) => ({ error }),
  );
  const lines = await maskOutput(destination, job, output.read());
  for (const line of lines) context.progress.detail(line);
  const { exitCode, error } = end;
  // That code means that the job has succeeded.
  if (exitCode === 0 || (error instanceof DevclusterError && error.code === 'JOB_OUTPUT_LOST')) return lines.at(-1);
  jobSignal.throwIfAborted();
  const failure = timeout.aborted
    ? `was killed after ${commandSeconds} s (timeouts.command)`
    : `didn't run to its end: ${messageOf(error)}`;
  const message = `Preparing ${id} failed: \`${title}\` ${exitCode ? `exited with ${exitCode}` : failure}`;
  const verboseHint = chooseWording({ cli: ' --verbose shows more of its output.', library: '' });
  const outcome = `${id} stays as it was, but what the job has done so far isn't undone. It runs again ${nextRun}.${verboseHint}`;
  const advice = [formatMemoryHint(job, exitCode), outcome].filter(Boolean).join(' ');
  const blockedHint = await fetchBlockedHint(destination.cluster.plan, job, { output: lines.join('\n'), startedAt });
  throw new DevclusterError(
    'deployment',
    'PREPARE_FAILED',
    [message, ...quoteJobOutput(lines, quotedLines)].join('\n  '),
    {
      hint: [blockedHint, await fetchRefusalHint(destination, job, taskId), advice].filter(Boolean).join('\n'),
      details: { app: id, exitCode, lines: tailWithErrorLine(lines, quotedLines, lines.slice(-searchedLines)) },
    },
  );
}

async function maskOutput(
  { listSecretValues }: ClusterDestination,
  { app }: AppJob,
  output: string,
): Promise<string[]> {
  const secrets = listSecretsOf(app, (await listSecretValues?.()) ?? []);
  return maskSecrets(sanitizeForTerminal(output, false), { known: secrets, context: app.env })
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => cutLine(line));
}
