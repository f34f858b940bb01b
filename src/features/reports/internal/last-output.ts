import { cutLine } from '#support/text/cut-line';
import { tailWithErrorLine } from '#support/text/error-line';
import { uniqueBy } from '#support/values/group-by';
import { selectOwnLines } from '../../tasks/files.ts';
import type { TaskOutput } from '../task-output.ts';

/** These limits keep the summary to about one screen. */
const maxStreams = 6;
const maxLines = 24;
const maxLineLength = 200;

interface Section extends TaskOutput {
  app: string;
  lines: string[];
}

/**
 * The last lines that apps wrote, for the summary of a failed test: stderr first. If there are too many streams, those
 * written during the test are preferred. The start of a healthy catalog entry is left out.
 * @param output redacted already, since a secret that is cut isn't recognised
 * @param startedAt the test's start, in milliseconds since 1970
 */
export function formatLastOutput(output: readonly TaskOutput[], startedAt: number): string[] {
  const isOld = ({ writtenAt }: TaskOutput) => Number(writtenAt < startedAt);
  const byStream = (a: TaskOutput, b: TaskOutput) => Number(b.stream === 'stderr') - Number(a.stream === 'stderr');
  const all = output
    // Tasks that ended before the test began are left out.
    .filter(({ endedAt = startedAt }) => endedAt >= startedAt)
    .sort((a, b) => isOld(a) - isOld(b) || byStream(a, b) || b.writtenAt - a.writtenAt)
    .map(sectionOf)
    .filter(({ lines }) => lines.length > 0);
  // Instances of an app, and its restarts, often write the same.
  const distinct = uniqueBy(all, ({ app, stream, text }) => `${app} ${stream} ${text}`);
  // An app with many instances doesn't displace other apps.
  const ranked = new Set([...uniqueBy(distinct, ({ app, stream }) => `${app} ${stream}`), ...distinct]);
  const selected = [...ranked].slice(0, maxStreams).sort(byStream);
  const counts = shareLines(selected);
  const lines = selected.flatMap((section, i) => sectionLines(section, counts[i]!));
  const omitted = distinct.length - selected.length;
  return omitted > 0 ? [...lines, `${omitted} more not shown`] : lines;
}

function sectionOf(output: TaskOutput): Section {
  const all = output.text.split('\n');
  const { linesAfterStart = all.length } = output;
  const lines = selectOwnLines(all.slice(Math.max(0, all.length - linesAfterStart)), output.taskId);
  // Marathon's task ids begin with the app's id; others are shown as they are.
  const prefix = /^(.+)\.(?:instance-|[\da-f]{8}-)/.exec(output.taskId)?.[1];
  return { ...output, lines, app: prefix ? `/${prefix.replaceAll('_', '/')}` : output.taskId };
}

/** How many lines each section gets; stderr gets three for each of stdout, since stack traces are long. */
function shareLines(sections: readonly Section[]): number[] {
  const counts = sections.map(() => 0);
  let remainingLines = maxLines;
  for (let round = 0; round < maxLines; round++)
    sections.forEach(({ stream, lines }, i) => {
      const added = Math.min(stream === 'stderr' ? 3 : 1, lines.length - counts[i]!, remainingLines);
      counts[i]! += added;
      remainingLines -= added;
    });
  return counts;
}

function sectionLines({ app, stream, lines }: Section, count: number): string[] {
  const selected = tailWithErrorLine(lines, count);
  const truncationNote = `, ${selected.length > count ? 'an error and the ' : ''}last ${count} lines`;
  const head = `${stream} of ${app}${count < lines.length ? truncationNote : ''}:`;
  return [head, ...selected.map((line) => `  ${cutLine(line, maxLineLength)}`)];
}
