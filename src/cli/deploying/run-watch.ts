// Connects the engine of `deploy --watch` to the command's options and to the terminal.

import { DevclusterError } from '#support/errors';
import type { OperationContext } from '../../features/context.ts';
import { checkSelectedIds } from '../../features/deploy/deploy.ts';
import type { SelectionRequest } from '../../features/loading/selection.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { createTaskNames } from '../../features/tasks/task-names.ts';
import type { OutputPrinter, WatchFront } from '../../features/watch/front.ts';
import { listWatchedDefinitions, watchDeployment } from '../../features/watch/watch.ts';
import { configSources } from '../cluster/configuration.ts';
import { assertMayStartTasks } from '../cluster/isolation-guard.ts';
import type { Context } from '../commands.ts';
import { formatError } from '../failures/errors.ts';
import type { CommandContext } from '../table/spec.ts';
import { createIncidentPrinter } from '../terminal/incident-lines.ts';
import { createTaskLinePrinter, wantsBriefOutput } from '../terminal/task-lines.ts';
import { canPrompt } from '../terminal/user-input.ts';
import { readDeployOptions } from './change-apps.ts';
import { formatChanges } from './changes-text.ts';
import { confirmPlan } from './confirm-plan.ts';
import { confirmChange, needsConfirmation } from './destination.ts';
import { noteMissingFileEvents } from './file-event-notes.ts';
import { createJobKey } from './job-key.ts';
import { createArgumentExplainer } from './named-ids.ts';
import { createPendingSettingsWarner } from './pending-settings.ts';
import { readPlanOptions } from './plan-options.ts';
import { createSaveReporter, printStep } from './save-report.ts';
import { formatStatusLines } from './status-lines.ts';

/** Deploys each save until Ctrl-C. It asks for confirmation only once. */
export async function runWatch(
  context: Context<'deploy'>,
  destination: Destination,
  selection?: SelectionRequest,
): Promise<never> {
  const { progress, renderer, options, globals } = context;
  const planOptions = await readPlanOptions(context, destination, true, selection);
  const paths = listWatchedDefinitions(context, planOptions);
  const explain = await createArgumentExplainer(context, 'deploy');
  await checkSelectedIds(context, destination, planOptions).catch((error: unknown) => Promise.reject(explain(error)));
  await noteMissingFileEvents(context, destination, paths);
  const confirmFirstPlan = await prepareConfirmation(context, destination, paths);
  const withSave = ({ progress, signal }: OperationContext) => ({ ...context, progress, signal });
  const showStatus = createStatusPrinter(context);
  const warnOfPendingSettings = createPendingSettingsWarner(context, destination);
  return watchDeployment(context, destination, {
    configSources: configSources(context),
    confirmFirstPlan,
    forcesJobs: options.prepare === true,
    async readPlanOptions(save) {
      // Both the file and the cluster may have changed since the last save.
      if (destination.cluster) await assertMayStartTasks(context);
      await warnOfPendingSettings();
      return readPlanOptions(withSave(save), destination, true, selection);
    },
    readDeployOptions: async (save) => ({
      ...(await readDeployOptions(withSave(save), destination)),
      logsInstanceChanges: globals.verbose,
    }),
    output: createOutputPrinter(context, showStatus !== undefined),
    reportSave: createSaveReporter(context, destination),
    reportJob: (app, lastLine) => printStep(context, `prepare ${app}`, lastLine && `(${lastLine.trim()})`),
    ...createJobKey(context, showStatus !== undefined && destination.cluster !== undefined),
    reportIncident: createIncidentPrinter(context),
    showStatus,
    reportError(error) {
      const isHeldBack = error instanceof DevclusterError && error.code === 'REMOVAL_NOT_CONFIRMED';
      if (globals.quiet && isHeldBack) progress.warn(`${error.message}. ${error.hint}`);
      progress.note(formatError(explain(error), renderer.style, false).trimEnd());
    },
  });
}

/** The question waits for the first plan. If nobody can answer it, the command fails before anything is built. */
async function prepareConfirmation(
  context: Context<'deploy'>,
  destination: Destination,
  paths: readonly string[],
): Promise<WatchFront['confirmFirstPlan']> {
  const { progress, renderer } = context;
  const subject = `${paths.join(', ')} whenever something is saved`;
  const noteStart = () =>
    progress.note('Each save is deployed from now on; Ctrl-C ends that, and leaves the apps running.');
  if (!needsConfirmation(context, destination) || !canPrompt(context)) {
    await confirmChange(context, destination, `Deploy ${subject}`);
    noteStart();
    return undefined;
  }
  return async (planned) => {
    progress.note(formatChanges(planned.changes, renderer.style, planned));
    const confirmedRemovals = await confirmPlan(context, destination, planned, subject);
    noteStart();
    return confirmedRemovals;
  };
}

function createStatusPrinter({ renderer, output }: CommandContext): WatchFront['showStatus'] {
  const { showStatus, style } = renderer;
  if (!showStatus || output.json) return undefined;
  return (status) => showStatus((space) => formatStatusLines(status, space, style));
}

function createOutputPrinter(context: CommandContext, hasStatus: boolean): OutputPrinter {
  const { output, renderer } = context;
  const names = output.isTerminal && !output.json ? createTaskNames() : undefined;
  const print = createTaskLinePrinter(context, renderer.stdout, names);
  const printRepeats = async (taskId: string, count: number) => {
    // The status counts the later crashes.
    if (hasStatus && count > 1) return;
    const text = `(same output ${count} more ${count === 1 ? 'time' : 'times'})`;
    return print({ taskId, stream: 'stdout', lines: [output.style.dim(text)] });
  };
  return {
    print,
    names,
    printRepeats: wantsBriefOutput(context) ? printRepeats : undefined,
    hidesRoutineLines: wantsBriefOutput(context),
    sharesScreen: Boolean(renderer.stdout.isTTY && renderer.stderr.isTTY),
  };
}
