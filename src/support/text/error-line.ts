/** How many of a task's last lines may hold its error: Node.js follows one with its stack and all of its fields. */
export const errorSearchLines = 40;

/**
 * Finds the line of a task's output that most likely states its error. That is often not the last line, since programs
 * go on to print a stack trace or their version.
 */
export function findErrorLine(lines: readonly string[]): string | undefined {
  return (
    lines.findLast((line) => /^\S*(error|exception|fatal|panic)\b/i.test(line)) ??
    lines.find((line) => /^npm (error|ERR!) (?!code|syscall|path|errno|command|signal)\S+ \S/.test(line)) ??
    lines.at(-1)
  );
}

/**
 * Returns the last `count` lines. If the line with the error is further up, it comes first, followed by `…` for a gap.
 */
export function tailWithErrorLine(lines: readonly string[], count: number): string[] {
  const last = lines.slice(-count);
  const errorLine = findErrorLine(lines.slice(-errorSearchLines));
  if (errorLine === undefined || last.includes(errorLine)) return last;
  return lines.at(-count - 1) === errorLine ? [errorLine, ...last] : [errorLine, '…', ...last];
}

/** These patterns match the errors of build tools, of exceptions, of compilers, and of Go's compiler. */
const buildErrors = [
  /^(\[(error|fatal)\]|(error|fatal|panic)[: []|e: |npm (error|ERR!)|\* What went wrong)/i,
  /^(Exception in thread|[\w.$]*(Error|Exception)(:|$))/,
  /[:-] (fatal )?error( \w+)?:/,
  /^\S+\.go:\d+:\d+: /,
];
/** An error's first line is often only a heading. */
const firstErrorLines = 3;
const maxErrorLineLength = 1000;
const buildKitPrefix = /^#\d+ [\d.]+ /;
// biome-ignore lint/suspicious/noControlCharactersInRegex: Maven prints colours even into a pipe.
const colour = /\x1b\[[\d;]*m/g;

/** Quotes a build's first error, unless its `last` lines have it, and then those. */
export function quoteBuildLog(lines: readonly string[], last: readonly string[]): string {
  const start = lines.findIndex((line) => {
    const text = line.slice(0, maxErrorLineLength).replace(colour, '').replace(buildKitPrefix, '').trim();
    return buildErrors.some((pattern) => pattern.test(text));
  });
  const first = start < 0 || last.includes(lines[start]!) ? [] : lines.slice(start, start + firstErrorLines);
  const quote = (heading: string, part: readonly string[]) =>
    part.length > 0 ? [[heading, ...part].join('\n  ')] : [];
  const shortened = first.map((line) => line.replace(colour, '').slice(0, maxErrorLineLength));
  return [...quote('Its first error:', shortened), ...quote('Its last lines:', last)].join('\n');
}
