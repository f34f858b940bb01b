import type { TaskProfile } from '../../task-profile.ts';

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
