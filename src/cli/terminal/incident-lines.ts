// Prints the incidents of the apps that a command follows. They go to stderr, so that a pipe gets only the tasks' output.
import { describeRecovery, isProblem } from '../../features/incidents/state.ts';
import { formatLogsCommand, formatWithNote } from '../../features/incidents/text.ts';
import type { Incident, IncidentUpdate } from '../../features/incidents/types.ts';
import type { CommandContext, Style } from '../table/spec.ts';

export function createIncidentPrinter({ progress, renderer }: CommandContext): (update: IncidentUpdate) => void {
  return (update) => progress.note(formatIncidentUpdate(update, renderer.style));
}

export function formatIncidentUpdate({ change, incident }: IncidentUpdate, style: Style): string {
  if (change === 'recovered') return `${style.green('✔')} ${incident.app}: healthy again`;
  if (change === 'explained') return `${style.dim('→')} ${formatExplanation(incident)}`;
  const notes = [incident.count > 1 && `${incident.count} times so far`, describeRecovery(incident)].filter(Boolean);
  const shown = change === 'began' ? incident : { ...incident, observations: [] };
  return `${isProblem(incident) ? style.red('✖') : style.cyan('·')} ${formatWithNote(shown, notes.join('; '))}`;
}

/** Other output has followed the incident's line, so its sentence is repeated. */
function formatExplanation(incident: Incident): string {
  const text = formatWithNote(incident, 'see above');
  if (!incident.isInspectionIncomplete) return text;
  return `${text}\n  The inspection of its task didn't finish. ${formatLogsCommand(incident)} shows its output.`;
}
