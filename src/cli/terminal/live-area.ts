/**
 * The lines of a terminal that are redrawn in place. They lie below the cursor, which stays visible where the next
 * permanent text belongs. So erasing them needs no count of rows, which a resized window or a typed Enter would falsify,
 * and a killed process leaves no hidden cursor.
 */
import type { OutputStream } from '../table/spec.ts';
import { readKeys, setEcho } from './echo.ts';
import { isInForeground } from './foreground.ts';
import { truncate } from './width.ts';

export interface LiveArea {
  /** Draws the lines that `render` returns, until it returns none. A change of the lines needs another call. */
  show(render: (frame: number) => string[], options: ShowOptions): void;
  /** Erases the lines, so that text can be printed in their place. They return by themselves. */
  erase(): void;
}

interface ShowOptions {
  /** Whether the lines change with each frame, as a spinner does. */
  isAnimated: boolean;
  /**
   * Whether the lines stay for hours. They then return at once after printed text, and are only redrawn when they must be,
   * since each frame costs time and ends the user's selection.
   */
  isLasting: boolean;
  /** Receives the keys that are pressed while lasting lines are shown in the foreground. */
  onKey?: ((key: string) => void) | undefined;
}

export interface Terminal {
  /** Tells whether this process is its terminal's foreground job. */
  isInForeground(): boolean;
  setEcho(isOn: boolean): void;
  /** @returns a function that stops reading */
  readKeys(listener: (key: string) => void): () => void;
  /** @returns a function that removes the listener */
  onResize(listener: () => void): () => void;
}

const frameMs = 100;
/** Lines that aren't animated only need a timer to notice that the job has returned to the foreground. */
const stillFrameMs = 1000;

/** Control sequences of ECMA-48 and of DEC's terminals. */
const [saveCursor, restoreCursor, index] = ['\u001b7', '\u001b8', '\u001bD'];
/** tmux saves the screen in its history if it is erased from its first cell, so the cursor's row is erased separately. */
const eraseBelowCursor = `\u001b[K${saveCursor}\u001b[B\r\u001b[J${restoreCursor}`;
/**
 * Begins a row by overflowing the one before it. The area is then one line that starts at the cursor, so terminals
 * that reflow their text keep the cursor above it.
 */
const overflowRow = '\u001b[999C ';

export function createLiveArea(
  stream: OutputStream,
  terminal: Terminal = { isInForeground, setEcho, readKeys, onResize },
): LiveArea {
  let shown: (ShowOptions & { render(frame: number): string[] }) | undefined;
  let timer: { intervalMs: number; handle: NodeJS.Timeout } | undefined;
  let pendingDraw: NodeJS.Immediate | undefined;
  let stopListening: (() => void) | undefined;
  let stopReading: (() => void) | undefined;
  let isEchoHidden = false;
  let frame = 0;
  /** The text of the frame that is on the screen. */
  let drawn = '';
  /** A job in the background must not draw over the shell. It is undefined until it is needed, and after Ctrl-Z. */
  let mayDraw: boolean | undefined;
  const replaceFrame = (text: string) => {
    const output = (drawn ? eraseBelowCursor : '') + text;
    drawn = text;
    if (output !== '') stream.write(output);
  };
  const erase = () => replaceFrame('');
  const holdTerminal = () => {
    stopListening ??= terminal.onResize(() => draw(true));
    // An echoed Enter would move the cursor past the first lines, which could then no longer be erased.
    if (!isEchoHidden) terminal.setEcho(false);
    isEchoHidden = true;
    if (shown?.onKey) stopReading ??= terminal.readKeys((key) => shown?.onKey?.(key));
  };
  /** A job that reads in the background is stopped, and would take the shell's keys. */
  const releaseKeys = () => {
    stopReading?.();
    stopReading = undefined;
  };
  const draw = (isForced: boolean) => {
    mayDraw ??= terminal.isInForeground();
    if (!shown || !mayDraw) return;
    if (shown.isLasting) holdTerminal();
    const text = formatFrame(shown.render(frame), stream);
    if (isForced || text !== drawn) replaceFrame(text);
  };
  const drawSoon = () => {
    pendingDraw ??= setImmediate(() => {
      pendingDraw = undefined;
      draw(false);
    });
  };
  const drawNextFrame = () => {
    frame++;
    const isStill = timer?.intervalMs === stillFrameMs;
    if (isStill && mayDraw === false) mayDraw = undefined;
    if (!isStill || !drawn) draw(!isStill);
  };
  const suspend = () => {
    erase();
    releaseKeys();
    // The shell may have the terminal already, so the modes are left to it.
    isEchoHidden = false;
    mayDraw = undefined;
    // Without a listener, the signal stops this process until the shell continues it.
    process.off('SIGTSTP', suspend).kill(process.pid, 'SIGTSTP');
    process.on('SIGTSTP', suspend);
  };
  const stop = () => {
    clearInterval(timer?.handle);
    clearImmediate(pendingDraw);
    [shown, timer, pendingDraw] = [undefined, undefined, undefined];
    process.off('exit', erase).off('SIGTSTP', suspend);
    stopListening?.();
    stopListening = undefined;
    releaseKeys();
    if (isEchoHidden) terminal.setEcho(true);
    isEchoHidden = false;
    erase();
  };
  return {
    erase() {
      erase();
      if (shown?.isLasting) drawSoon();
    },
    show(render, options) {
      if (render(frame).length === 0) return stop();
      if (!shown) process.on('exit', erase).on('SIGTSTP', suspend);
      shown = { ...options, render };
      if (options.isLasting) drawSoon();
      const intervalMs = options.isLasting && !options.isAnimated ? stillFrameMs : frameMs;
      if (timer?.intervalMs === intervalMs) return;
      clearInterval(timer?.handle);
      timer = { intervalMs, handle: setInterval(drawNextFrame, intervalMs).unref() };
    },
  };
}

function onResize(listener: () => void): () => void {
  process.stderr.on('resize', listener);
  return () => void process.stderr.off('resize', listener);
}

function formatFrame(lines: readonly string[], { columns = 80, rows = 24 }: OutputStream): string {
  const visible = lines.slice(0, Math.max(1, rows - 1)).map((line) => truncate(line, columns - 1));
  if (visible.length === 0) return '';
  // The screen scrolls before the cursor is saved, since the saved position wouldn't scroll with the text.
  const makeRoom = `${index.repeat(visible.length)}\u001b[${visible.length}A`;
  return `${makeRoom}${saveCursor}${visible.map((line) => overflowRow + line).join('')}${restoreCursor}`;
}
