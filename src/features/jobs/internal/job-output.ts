// Quotes a failed job as the diagnosis quotes a crashed app.
import { tailWithErrorLine } from '#support/text/error-line';
import { condenseStackTrace, summarizeError } from '#support/text/stack-trace';
import { describeError } from '../../diagnosis/observation.ts';

/** Returns the last `count` lines without most stack frames, and then the error and root cause if those lack them. */
export function quoteJobOutput(lines: readonly string[], count: number): string[] {
  const lastLines = tailWithErrorLine(condenseStackTrace(lines), count);
  const summary = summarizeError(lines);
  const isShown = (text: string) =>
    lastLines
      .map((line) => line.trim())
      .join(' ')
      .includes(text);
  return [...lastLines, ...(summary ? describeError('It', summary, isShown) : [])];
}

/** Keeps about the last `limit` characters of a job's output. Lines are dropped whole, since a part of a secret isn't masked. */
export function createOutputTail(limit: number): { append(text: string): void; read(): string } {
  let output = '';
  let isInDroppedLine = false;
  return {
    append(text) {
      output += text;
      if (output.length > 2 * limit) [output, isInDroppedLine] = [output.slice(-limit), true];
      if (!isInDroppedLine) return;
      isInDroppedLine = !output.includes('\n');
      output = output.replace(/^[^\n]*\n?/, '');
    },
    read: () => output,
  };
}
