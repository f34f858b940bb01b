// Formats what `apps` says below its table and diagnoses: the recent incidents, and the inspections that didn't finish.

import { adaptCommands } from '#support/command-lines';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { withoutRepeatedAdvice } from '../../features/diagnosis/repeated-advice.ts';
import { isProblem, isRefusalInDiagnosis } from '../../features/incidents/state.ts';
import { formatIncident, formatLogsCommand, withOneRefusalHint } from '../../features/incidents/text.ts';
import type { Incident } from '../../features/incidents/types.ts';
import type { Style } from '../table/spec.ts';

interface ReportedApp {
  document: { trouble?: Diagnosis | undefined };
  incidents?: readonly Incident[];
}

/** The text has an app's latest incidents, and JSON has all. */
const maxIncidentsPerApp = 8;
const maxNamedApps = 5;

/** @param others the incidents that belong to none of the apps */
export function formatIncidentReport(
  apps: readonly ReportedApp[],
  style: Style,
  others: readonly Incident[] = [],
): string {
  const incidents = [...apps, { document: {}, incidents: others }].flatMap(selectShownIncidents);
  const diagnoses = apps.flatMap(({ document }) => document.trouble ?? []);
  const unfinished = [...diagnoses, ...incidents].filter(({ isInspectionIncomplete }) => isInspectionIncomplete);
  const listed = withoutRepeatedAdvice(withOneRefusalHint(incidents), diagnoses);
  return [formatIncidents(listed, style), formatUnfinishedInspections(unfinished)].filter(Boolean).join('\n\n');
}

/** An app's diagnosis has said already that it crashes or is unhealthy. An expected one doesn't stand for a real failure. */
export function listUndiagnosedIncidents({ document: { trouble }, incidents = [] }: ReportedApp): Incident[] {
  return incidents
    .filter((each) => each.kind !== trouble?.kind || (trouble.isExpected && !each.isExpected))
    .filter((each) => !isRefusalInDiagnosis(each, trouble));
}

export function markIncident(incident: Incident, style: Style): string {
  return isProblem(incident) ? style.yellow('!') : style.cyan('·');
}

function selectShownIncidents(app: ReportedApp): Incident[] {
  const others = listUndiagnosedIncidents(app);
  const problemsLast = others.toSorted((a, b) => Number(isProblem(a)) - Number(isProblem(b)));
  const kept = problemsLast.slice(-maxIncidentsPerApp);
  return others.filter((each) => kept.includes(each));
}

function formatIncidents(incidents: readonly Incident[], style: Style): string {
  if (incidents.length === 0) return '';
  const lines = incidents.map((incident) => `${markIncident(incident, style)} ${formatIncident(incident, Date.now())}`);
  const crashed = incidents.find(({ kind }) => kind === 'ended');
  const hints = crashed ? [`${formatLogsCommand(crashed)} has the output of ended tasks.`] : [];
  return [style.bold('Incidents in the last 10 minutes:'), ...lines, ...hints].join('\n');
}

function formatUnfinishedInspections(unfinished: readonly (Diagnosis | Incident)[]): string {
  const [first] = unfinished;
  if (!first) return '';
  const apps = [...new Set(unfinished.map(({ app }) => app))];
  const others = apps.length > maxNamedApps ? ` and ${apps.length - maxNamedApps} more` : '';
  return [
    `The inspection of ${apps.slice(0, maxNamedApps).join(', ')}${others} didn't finish, so a cause may be missing.`,
    `${adaptCommands('Run `devcluster apps` again')}, or read the output with ${formatLogsCommand(first)}.`,
  ].join('\n');
}
