import type { ActivityEntry, ChangeActivity } from '#protocols/marathon/activity';
import type { AppInfo, DeploymentActionName, DeploymentInfo, MarathonEvent } from '#protocols/marathon/types';
import { isCurrent, listAffectedIds } from '#protocols/marathon/workload';
import { compareText } from '#support/values/compare';
import { type ActivityText, describeChange } from '../../features/activity/text.ts';

const verbs: Readonly<Record<DeploymentActionName, string>> = {
  StartApplication: 'starts',
  StopApplication: 'removes',
  ScaleApplication: 'scales',
  RestartApplication: 'replaces the instances of',
  StartPod: 'starts',
  StopPod: 'removes',
  ScalePod: 'scales',
  RestartPod: 'replaces the instances of',
};

export interface Step {
  state: 'done' | 'now' | 'later';
  actions: readonly { verb: string; id: string }[];
}

export function stepsOf({ steps, currentStep }: Pick<DeploymentInfo, 'steps' | 'currentStep'>): Step[] {
  return steps.map(({ actions }, i) => ({
    state: classifyStep(i + 1, currentStep),
    actions: actions.map(({ action, app, pod }) => ({ verb: verbs[action] ?? action, id: app ?? pod ?? '' })),
  }));
}

/** Marathon counts steps from 1. */
function classifyStep(step: number, currentStep: number): Step['state'] {
  if (step < currentStep) return 'done';
  return step === currentStep ? 'now' : 'later';
}

/**
 * Counts an app's running instances: `now` those of the current definition that pass any health checks, `old` those of
 * earlier definitions.
 */
export function countInstancesByVersion(app: AppInfo | undefined): { now: number; old: number } | undefined {
  if (!app) return undefined;
  const runningTasks = (app.tasks ?? []).filter(({ state }) => state === 'TASK_RUNNING');
  const currentTasks = runningTasks.filter(({ version }) => isCurrent(app, version));
  const isChecked = (app.healthChecks ?? []).length > 0;
  const healthyTasks = currentTasks.filter(
    ({ healthCheckResults: results }) => !isChecked || (results.length > 0 && results.every(({ alive }) => alive)),
  );
  return { now: healthyTasks.length, old: runningTasks.length - currentTasks.length };
}

export interface EndedDeployment {
  id: string;
  at: string;
  outcome: Pick<ActivityText, 'text' | 'tone'>;
  ids: readonly string[];
}

export function toEndedDeployment(event: MarathonEvent): EndedDeployment | undefined {
  if (event.eventType !== 'deployment_success' && event.eventType !== 'deployment_failed') return undefined;
  const ids = event.plan.steps.flatMap(({ actions }) => actions.map(({ app, pod }) => app ?? pod ?? ''));
  // A deployment succeeds as soon as its tasks have started, so the event doesn't show that they stayed up.
  const outcome: EndedDeployment['outcome'] =
    event.eventType === 'deployment_success'
      ? { text: 'ended', tone: 'plain' }
      : { text: 'failed or cancelled', tone: 'bad' };
  return { id: event.id, at: event.timestamp, outcome, ids: [...new Set(ids)] };
}

/** Lists the ended deployments in Marathon's activity log, oldest first. The outcomes are those of Activity. */
export function listEndedDeployments(entries: readonly ActivityEntry[]): EndedDeployment[] {
  const changes = entries.flatMap((entry) => ('endedAt' in entry && entry.deployment ? entry : []));
  return [...Map.groupBy(changes, ({ deployment = '' }) => deployment)]
    .map(([id, own]) => ({
      id,
      at: own[0]?.endedAt ?? '',
      outcome: describeOutcome(own),
      ids: own.map(({ app }) => app),
    }))
    .sort((a, b) => compareText(a.at, b.at));
}

/** @param changes the entries of one deployment, one for each of its apps */
function describeOutcome(changes: readonly ChangeActivity[]): EndedDeployment['outcome'] {
  const outcomes = changes.map(describeChange);
  const { subject, text, tone } = outcomes.find((each) => each.tone === 'bad') ?? outcomes[0]!;
  if (outcomes.every((each) => each.text === text)) return { text, tone };
  if (tone === 'bad') return { text: `${subject}: ${text}`, tone };
  return { text: tone === 'good' ? 'done' : 'cancelled', tone };
}

/** Explains that the deployments with these ids block a change. */
export function describeLock(ids: readonly string[], deployments: readonly DeploymentInfo[]): string {
  const locking = deployments.filter(({ id }) => ids.includes(id));
  const affectedIds = locking.flatMap(listAffectedIds);
  const subject = affectedIds.length > 0 ? `The deployment of ${[...new Set(affectedIds)].join(', ')}` : 'A deployment';
  return `${subject} isn’t finished, and would have to be stopped for this.`;
}
