// Removes all that documents and logs quote of certain tasks. The tasks' ids, states and times stay.
import { removedMarker } from '#support/secrets/uri-credentials';
import { isObject } from '#support/values/is-object';

/** Selects the tasks whose quotes are removed. */
export interface TaskFilter {
  isSelected(taskId: string): boolean;
  /** Whether an app or pod has a selected task that is still active, or would start one. */
  hasSelected(app: string): boolean;
}

/** These fields have a task's output, a message about the task, or a part of its definition. */
const quotingField =
  /^(text|sentence|lines?|finalLines|observations|message|end|answer|awaits|check|request|response|lastResponse|lastFailureCause|container|labels|discovery|health_check|user)$/;
/** The first group is the beginning of a service's log line about a task, and the second is the task's id. */
const loggedMessage = /( task=(\S+) .{0,200}?\b(?:message|reason)=).*/g;

const explanation = `${removedMarker}, since the task may have had secrets that can't be masked`;

export function removeTaskQuotes<T>(content: T, filter: TaskFilter): T {
  const visit = (value: unknown, isOfTask: boolean, replacement?: string): unknown => {
    if (typeof value === 'string') return replacement ?? removeLoggedMessages(value, filter);
    if (Array.isArray(value)) return value.map((item) => visit(item, isOfTask, replacement));
    if (!isObject(value)) return value;
    const isSelected = isOfTask || isAboutSelectedTask(value, filter);
    const members = Object.entries(value).map(([name, member]) => [
      name,
      visit(member, isSelected, replacement ?? (isSelected ? chooseReplacement(name) : undefined)),
    ]);
    return Object.fromEntries(members);
  };
  return visit(content, false) as T;
}

function chooseReplacement(field: string): string | undefined {
  if (field === 'text' || field === 'sentence') return explanation;
  return quotingField.test(field) ? removedMarker : undefined;
}

/** A task of Mesos has `statuses`, and one of Marathon `appId`. A diagnosis without a task is about the app's active ones. */
function isAboutSelectedTask(record: Readonly<Record<string, unknown>>, filter: TaskFilter): boolean {
  const taskId = record.taskId || ('statuses' in record || 'appId' in record ? record.id : undefined);
  if (typeof taskId === 'string') return filter.isSelected(taskId);
  return 'sentence' in record && typeof record.app === 'string' && filter.hasSelected(record.app);
}

function removeLoggedMessages(log: string, { isSelected }: TaskFilter): string {
  return log.replace(loggedMessage, (line, start: string, id: string) =>
    isSelected(id) ? start + removedMarker : line,
  );
}
