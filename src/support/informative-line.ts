/** The most informative line: after the reason, programs often print a stack trace or their version. */
export function informativeLine(lines: readonly string[]): string | undefined {
  return (
    lines.findLast((line) => /^\S*(error|exception|fatal|panic)\b/i.test(line)) ??
    lines.find((line) => /^npm (error|ERR!) (?!code|syscall|path|errno|command|signal)\S+ \S/.test(line)) ??
    lines.at(-1)
  );
}
