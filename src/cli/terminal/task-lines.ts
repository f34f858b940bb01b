import { shortId } from '../../apps/deployments/instance-progress.ts';
import type { TaskLine } from '../../apps/tasks/logs.ts';
import type { CommandContext } from '../spec.ts';
import { createSourceColors } from './source-colors.ts';

/** Prints the output of tasks, each line after the name of its task; lines from stderr are marked. */
export function taskLinePrinter({ output }: Pick<CommandContext, 'output'>): (line: TaskLine) => void {
  const paint = createSourceColors(output.color);
  return ({ taskId, stream, text, dropped }) =>
    output.event(
      { source: taskId, stream, text, ...(dropped === undefined ? {} : { dropped }) },
      `${paint(shortName(taskId))}${stream === 'stderr' ? output.style.red('!') : ' '} ${text}`,
    );
}

/** `shop_web.instance-<uuid>._app.1` → `shop_web.1a2b3c4d`; for a pod, with the name of the container. */
function shortName(taskId: string): string {
  const [, container = '_app'] = /\.([^.]+)\.\d+$/.exec(taskId) ?? [];
  const dot = taskId.indexOf('.');
  const short = dot < 0 ? taskId : `${taskId.slice(0, dot)}.${shortId(taskId)}`;
  return container === '_app' ? short : `${short}.${container}`;
}
