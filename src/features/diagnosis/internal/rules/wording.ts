import { sanitizeForTerminal } from '../../../../support/text/terminal-text.ts';
import type { TaskProfile } from '../../task-profile.ts';

const maxQuoteLength = 240;

/** Puts a program's or a user's text into backticks, as one line without control characters. */
export function quote(text: string): string {
  const line = [
    ...sanitizeForTerminal(text, false)
      .replace(/[\s\p{Bidi_Control}]+/gu, ' ')
      .replaceAll('`', "'")
      .trim(),
  ];
  return `\`${line.slice(0, maxQuoteLength).join('')}${line.length > maxQuoteLength ? '…' : ''}\``;
}

/** The subject of a sentence about a task. */
export function nameSubject(task: TaskProfile | undefined): string {
  return task?.container === undefined ? 'It' : `The container ${task.container}`;
}

const podFields = {
  cmd: 'exec.command.shell',
  args: 'exec.command.argv',
  env: 'environment',
  mem: 'resources.mem',
  fetch: 'artifacts',
};

/** The name of an app's field, or of its counterpart in a pod. */
export function nameField(task: TaskProfile | undefined, field: keyof typeof podFields): string {
  return `\`${task?.container === undefined ? field : podFields[field]}\``;
}
