// Formats incidents for people.
import { adaptCommands } from '#support/command-lines';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { describeAge } from '../activity/text.ts';
import { formatReason } from '../diagnosis/text.ts';
import { describeRecovery, recoveryTimeOf } from './state.ts';
import type { Incident } from './types.ts';

/** Formats an incident for a list: with its app, its count and its age, and with its observations in indented lines. */
export function formatIncident(incident: Incident, now: number): string {
  return `${incident.app}: ${describeIncident(incident, now)}`;
}

/** Like `formatIncident`, but without the app. */
export function describeIncident(incident: Incident, now: number): string {
  const ago = (at: string) => `${describeAge(now - Date.parse(at))} ago`;
  const { kind, count, lastAt } = incident;
  if (kind === 'memory') return describeWithNote(incident, '');
  const recoveredAt = recoveryTimeOf(incident);
  const recovery = recoveredAt ? `; ${describeRecovery(incident)} ${ago(recoveredAt)}` : '';
  return describeWithNote(incident, `${count > 1 ? `${count} times, last ` : ''}${ago(lastAt)}${recovery}`);
}

/** @param note what follows the sentence in parentheses */
export function formatWithNote(incident: Incident, note: string): string {
  return `${incident.app}: ${describeWithNote(incident, note)}`;
}

function describeWithNote({ sentence, observations = [] }: Incident, note: string): string {
  const line = sanitizeForTerminal(sentence, false).replace(/\s+/g, ' ');
  return formatReason({ sentence: note ? `${line} (${note})` : line, observations });
}

/** All refused connections have the same hint, so a list only has it below the last one. */
export function withOneRefusalHint(incidents: readonly Incident[]): Incident[] {
  const last = incidents.findLast(({ kind }) => kind === 'refused');
  return incidents.map((each) => (each.kind === 'refused' && each !== last ? { ...each, observations: [] } : each));
}

/** Returns the command that shows the output of the task of an incident or a diagnosis. */
export function formatLogsCommand({ app, kind }: { app: string; kind: string }): string {
  return kind === 'ended'
    ? adaptCommands`\`devcluster logs ${app} --finished\``
    : adaptCommands`\`devcluster logs ${app}\``;
}
