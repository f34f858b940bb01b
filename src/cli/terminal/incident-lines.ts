// Prints the incidents of the apps that a command follows. They go to stderr, so that a pipe gets only the tasks' output.
import { formatWithNote } from '../../features/incidents/text.ts';
import type { IncidentUpdate } from '../../features/incidents/types.ts';
import type { CommandContext, Style } from '../table/spec.ts';

export function createIncidentPrinter({ progress, renderer }: CommandContext): (update: IncidentUpdate) => void {
  return (update) => progress.note(formatIncidentUpdate(update, renderer.style));
}

export function formatIncidentUpdate({ change, incident }: IncidentUpdate, style: Style): string {
  if (change === 'recovered') return `${style.green('✔')} ${incident.app}: healthy again`;
  const notes = [
    ...(incident.count > 1 ? [`${incident.count} times so far`] : []),
    ...(incident.kind === 'unhealthy' && incident.recoveredAt ? ['healthy again'] : []),
  ];
  const shown = change === 'began' ? incident : { ...incident, observations: [] };
  return `${style.red('✖')} ${formatWithNote(shown, notes.join('; '))}`;
}
