import { shortId } from '../../apps/deployments/instance-progress.ts';
import type { TaskLines } from '../../apps/tasks/stream-reader.ts';
import type { CommandContext } from '../spec.ts';
import { jsonText } from './output.ts';
import { createSourceColors } from './source-colors.ts';
import { sanitizeFor } from './style.ts';

/**
 * Prints the output of tasks, each line after the name of its task; lines from stderr are marked.
 * @returns a function that writes its lines at once. It resolves when `stdout` has taken them, and rejects if it can't.
 */
export function createTaskLinePrinter(
  { output }: Pick<CommandContext, 'output'>,
  stdout: NodeJS.WritableStream & { isTTY?: boolean } = process.stdout,
): (lines: TaskLines) => Promise<void> {
  const paint = createSourceColors(output.color);
  /** The last printed line, if its task hasn't finished it yet. */
  let open: { source: string; text: string } | undefined;
  const format = ({ taskId, stream, lines, isUnfinished }: TaskLines) => {
    const prefix = `${paint(shortName(taskId))}${stream === 'stderr' ? output.style.red('!') : ' '} `;
    const source = `${taskId}/${stream}`;
    const [first = '', ...rest] = lines;
    // If another line came in between, the unfinished one is repeated, so that every line appears whole.
    const continued =
      open?.source === source && first.startsWith(open.text) ? first.slice(open.text.length) : undefined;
    const head = continued ?? `${open ? '\n' : ''}${prefix}${first}`;
    open = isUnfinished ? { source, text: first } : undefined;
    const end = isUnfinished ? '' : '\n';
    if (!stdout.isTTY) return `${[head, ...rest].join(`\n${prefix}`)}${end}`;
    // A task's colours must end with their line.
    return [head, ...rest.map((line) => prefix + line)]
      .map((line) => sanitizeFor(stdout, line + end, output.color))
      .join('');
  };
  return (lines) =>
    new Promise((resolve, reject) => {
      stdout.write(output.json ? jsonLines(lines) : format(lines), (error) => (error ? reject(error) : resolve()));
    });
}

function jsonLines({ taskId, stream, lines, dropped }: TaskLines): string {
  return lines.map((text) => `${jsonText({ source: taskId, stream, text, dropped })}\n`).join('');
}

/** `shop_web.instance-<uuid>._app.1` → `shop_web.1a2b3c4d`; for a pod, with the name of the container. */
function shortName(taskId: string): string {
  const [, container = '_app'] = /\.([^.]+)\.\d+$/.exec(taskId) ?? [];
  const dot = taskId.indexOf('.');
  const short = dot < 0 ? taskId : `${taskId.slice(0, dot)}.${shortId(taskId)}`;
  return container === '_app' ? short : `${short}.${container}`;
}
