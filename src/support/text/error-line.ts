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
