// The one owner of a command's terminal. It keeps all printed text apart from the spinners of the running steps.
// listr2's default renderer doesn't fit: it erases by counting rows, which goes wrong when the window is resized, and
// it holds back all other output while it draws, which `--watch` can't afford.
import { isatty } from 'node:tty';
import type { Progress, Step } from '#support/logging/progress';
import type { Variables } from '#support/processes/variables';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import type { CommandRenderer, LiveSpace, OutputStream } from '../table/spec.ts';
import { createLiveArea } from './live-area.ts';
import { canRedrawSteps, createPlainProgress, type ProgressOptions } from './progress.ts';
import { columnsOf, createTextWriter } from './style.ts';
import { wrapText } from './wrap.ts';

export interface Renderer extends CommandRenderer {
  progress: Progress;
  /** Prints the live text for good, since a process that is about to exit erases it. */
  keepLiveText(): void;
  /** Removes the status, and the spinners of steps that haven't ended. */
  close(): void;
}

interface RunningStep {
  title: string;
  /** What the step is waiting for. */
  text: string;
}

const maxLiveRows = 10;
const spinnerFrames = '⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏';

export function createRenderer(
  io: Record<'stdout' | 'stderr', OutputStream> & { env: Variables },
  options: ProgressOptions & { color: boolean },
  area = createLiveArea(io.stderr),
): Renderer {
  const running = new Set<RunningStep>();
  const liveTexts = new Set<{ text: string }>();
  /** The writes that wait for the end of a prompt; undefined if there is none. */
  let heldWrites: (() => void)[] | undefined;
  const hasSpinners = !options.quiet && canRedrawSteps(io);
  const listLiveTexts = () => [...liveTexts].map(({ text }) => text);
  let formatStatus: ((space: LiveSpace) => string[]) | undefined;
  let onKey: ((key: string) => void) | undefined;
  const render = (frame: number) => {
    if (!hasSpinners || heldWrites) return [];
    const stepLines = [...running].map((step) => formatRunningStep(step, frame, options));
    const textLines = formatLiveText(listLiveTexts(), io.stderr);
    // The reasons keep their rows, however many steps run at once.
    const stepRows = Math.max(2, (io.stderr.rows ?? 24) - 1 - textLines.length);
    if (!formatStatus) return [...limitRows(stepLines, stepRows), ...textLines];
    const space = measureStatusSpace(io.stderr);
    return [...limitRows([...condenseSteps(stepLines), ...textLines], space.rows), ...formatStatus(space)];
  };
  const redraw = () =>
    area.show(render, { isAnimated: running.size > 0, isLasting: formatStatus !== undefined, onKey });
  const showStatus = (format: typeof formatStatus) => {
    formatStatus = format;
    redraw();
  };
  const showLive = (text: string) => {
    const live = { text };
    liveTexts.add(live);
    redraw();
    return () => {
      liveTexts.delete(live);
      redraw();
    };
  };
  const guard = (stream: OutputStream): OutputStream => ({
    isTTY: stream.isTTY,
    get columns() {
      return stream.columns;
    },
    write(text, onWritten) {
      if (heldWrites) return heldWrites.push(() => stream.write(text, onWritten));
      area.erase();
      return stream.write(text, onWritten);
    },
  });
  const stderr = guard(io.stderr);
  const lines = createPlainProgress(createTextWriter(stderr, options.color), options);
  const addSpinner = (printed: Step, title: string): Step => {
    const step = { title, text: '' };
    running.add(step);
    redraw();
    const end = (print: (text?: string) => void) => (text?: string) => {
      if (!running.delete(step)) return;
      redraw();
      print(text);
    };
    const update = (text: string) => {
      step.text = text;
      printed.update(text);
    };
    return { update, done: end(printed.done), fail: end(printed.fail), dismiss: end(printed.dismiss) };
  };
  return {
    stdout: guard(io.stdout),
    stderr,
    style: options.style,
    showStatus: hasSpinners ? showStatus : undefined,
    onKey: hasSpinners && isatty(0) ? (listener) => void (onKey = listener) : undefined,
    progress: {
      ...lines,
      isTerminal: io.stderr.isTTY === true,
      isBrief: io.stderr.isTTY === true && !options.verbose,
      showLive: hasSpinners && !options.verbose ? showLive : undefined,
      steps: (titles) => lines.steps(titles).map((step, i) => addSpinner(step, titles[i]!)),
    },
    async pause(prompt) {
      const writes: (() => void)[] = [];
      heldWrites = writes;
      redraw();
      try {
        return await prompt();
      } finally {
        heldWrites = undefined;
        for (const write of writes) write();
        redraw();
      }
    },
    keepLiveText() {
      for (const text of listLiveTexts()) lines.note(text);
      liveTexts.clear();
    },
    close() {
      running.clear();
      liveTexts.clear();
      showStatus(undefined);
    },
  };
}

function formatLiveText(texts: readonly string[], stream: OutputStream): string[] {
  const rows = texts.flatMap((text) => wrapText(sanitizeForTerminal(text, false), columnsOf(stream) - 1).split('\n'));
  // A window that shrinks pushes the top of a tall live area into its history, where it can't be erased.
  return limitRows(rows, Math.min(maxLiveRows, Math.max(2, Math.floor((stream.rows ?? 24) / 2))));
}

/** A status names everything that is under way, so one spinner is enough above it. */
function condenseSteps(lines: string[]): string[] {
  return lines.length > 1 ? [`${lines[0]} (and ${lines.length - 1} more)`] : lines;
}

function limitRows(rows: string[], maxRows: number): string[] {
  return rows.length <= maxRows
    ? rows
    : [...rows.slice(0, maxRows - 1), `  … and ${rows.length - maxRows + 1} more lines`];
}

/** A status takes at most a third of the window, including the cursor's row above it. The last column stays empty. */
function measureStatusSpace({ columns = 80, rows = 24 }: OutputStream): LiveSpace {
  return { columns: columns - 1, rows: Math.max(1, Math.floor(rows / 3) - 1) };
}

function formatRunningStep({ title, text }: RunningStep, frame: number, { style }: ProgressOptions): string {
  const toLine = (part: string) => sanitizeForTerminal(part, false).replace(/\s+/g, ' ').trim();
  return `${style.yellow(spinnerFrames[frame % spinnerFrames.length]!)} ${toLine(title)}  ${style.dim(toLine(text))}`;
}
