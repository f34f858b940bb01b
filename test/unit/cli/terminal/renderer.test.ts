import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createLiveArea } from '../../../../src/cli/terminal/live-area.ts';
import { createRenderer } from '../../../../src/cli/terminal/renderer.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import { createScreen } from '../../../support/screen.ts';

// The emulator needs the real `setTimeout`.
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'setImmediate', 'clearImmediate'] });
  // This runs after a renderer is closed. The real `clearImmediate` miscounts its queue if it is given a fake handle.
  onTestFinished(() => void vi.useRealTimers());
});

function openWindow({ rows = 10, isInForeground = true } = {}) {
  const screen = createScreen(60, rows);
  const stream = {
    isTTY: true,
    columns: 60,
    rows,
    write: (text: string) => screen.write(text.replaceAll('\n', '\r\n')),
  };
  const options = { quiet: false, verbose: false, color: false, style: createStyle(false) };
  const job = { isInForeground, hasEcho: true, listeners: new Set<() => void>() };
  const area = createLiveArea(stream, {
    isInForeground: () => job.isInForeground,
    setEcho: (isOn) => void (job.hasEcho = isOn),
    readKeys: () => () => {},
    onResize(listener) {
      job.listeners.add(listener);
      return () => void job.listeners.delete(listener);
    },
  });
  const renderer = createRenderer({ stdout: stream, stderr: stream, env: {} }, options, area);
  onTestFinished(renderer.close);
  /** Lets a frame pass, and returns the screen's rows, with `*` for a spinner. */
  const readRows = async () => {
    vi.advanceTimersToNextTimer();
    return (await screen.read())
      .replace(/[⠀-⣿]/g, '\n*')
      .split('\n')
      .map((row) => row.trimEnd())
      .filter(Boolean);
  };
  return { ...renderer, screen, stream, job, readRows };
}

it('draws steps that started at different times together, below all printed text', async () => {
  const { progress, stdout, readRows, screen } = openWindow();
  const [quick] = progress.steps(['quick']);
  await readRows();
  const [slow] = progress.steps(['slow']);
  slow!.update('step 2\nof 3');
  expect(await readRows()).toEqual(['* quick', '* slow  step 2 of 3']);
  progress.warn('careful');
  stdout.write('output\n');
  quick!.done('built');
  expect(await readRows()).toEqual(['warning: careful', 'output', '✔ quick built', '* slow  step 2 of 3']);
  slow!.fail();
  expect(await readRows()).toEqual(['warning: careful', 'output', '✔ quick built', '✖ slow']);
  await screen.expectTidy();
});

it('leaves nothing of more steps than the window has rows, or of wide characters', async () => {
  const { progress, readRows, close } = openWindow({ rows: 5 });
  for (let line = 0; line < 7; line++) progress.note(`line ${line}`);
  for (const step of progress.steps([...'abcdefghij'])) step.update('構築'.repeat(40));
  for (let frame = 0; frame < 3; frame++)
    expect((await readRows()).slice(7).join('')).toMatch(/^(\*[^*]+){3}… and 7 more lines$/);
  close();
  expect(await readRows()).toEqual(Array.from({ length: 7 }, (_, line) => `line ${line}`));
});

it.each([20, 100])('leaves nothing when the window is resized to %i columns', async (columns) => {
  const { progress, readRows, screen, stream, close } = openWindow();
  progress.note('first');
  for (const step of progress.steps(['one', 'two'])) step.update('long text '.repeat(9));
  await readRows();
  await screen.resize(columns);
  stream.columns = columns;
  expect(await readRows()).toHaveLength(3);
  close();
  expect(await screen.read()).toBe('first');
});

it("keeps a child's unfinished line, and what the user types", async () => {
  const { progress, readRows, screen, close } = openWindow();
  screen.write('pong');
  progress.steps(['removing']);
  await readRows();
  screen.write('\r\n');
  await readRows();
  screen.write('ls');
  await readRows();
  close();
  expect((await readRows()).join(' ').replace(/ +/g, ' ')).toBe('pong ls');
});

it('neither draws nor prints while a prompt is open', async () => {
  const { progress, pause, readRows, screen } = openWindow();
  progress.steps(['working']);
  await readRows();
  await pause(async () => {
    screen.write('Sure? ');
    progress.warn('meanwhile');
    expect(await readRows()).toEqual(['Sure?']);
    screen.write('yes\r\n');
  });
  expect(await readRows()).toEqual(['Sure? yes', 'warning: meanwhile', '* working']);
});

it("doesn't draw over the shell as a job in the background", async () => {
  const { progress, readRows } = openWindow({ isInForeground: false });
  const [step] = progress.steps(['working']);
  expect(await readRows()).toEqual([]);
  step!.done();
  expect(await readRows()).toEqual(['✔ working']);
});

it('leaves no timer or listener after the last step', () => {
  const count = () => [vi.getTimerCount(), process.listenerCount('SIGTSTP'), process.listenerCount('exit')];
  const { progress } = openWindow();
  const before = count();
  const steps = progress.steps(['one', 'two']);
  expect(count()).toEqual(before.map((each) => each + 1));
  for (const step of steps) step.done();
  expect(count()).toEqual(before);
});

it('prints only the first end of a step', async () => {
  const { progress, readRows } = openWindow();
  const [step] = progress.steps(['working']);
  step!.done();
  step!.fail();
  expect(await readRows()).toEqual(['✔ working']);
});

it('erases the steps when a prompt opens', async () => {
  const { progress, pause, readRows, screen } = openWindow();
  progress.steps(['working']);
  await readRows();
  await pause(async () => expect((await screen.read()).trim()).toBe(''));
});

it('erases the steps at Ctrl-Z, and lets the signal stop the process', async () => {
  const { progress, readRows, screen } = openWindow();
  progress.steps(['working']);
  await readRows();
  const listeners = process.listeners('SIGTSTP');
  const sent: unknown[] = [];
  const kill = vi.spyOn(process, 'kill').mockImplementation((pid, signal) => {
    sent.push([pid, signal, process.listenerCount('SIGTSTP')]);
    return true;
  });
  onTestFinished(() => kill.mockRestore());
  listeners.at(-1)!('SIGTSTP');
  expect(sent).toEqual([[process.pid, 'SIGTSTP', listeners.length - 1]]);
  expect((await screen.read()).trim()).toBe('');
  expect(process.listeners('SIGTSTP')).toEqual(listeners);
});

it.each([
  ['draws no spinner with --quiet', { quiet: true, verbose: false }, true, []],
  ['draws no spinner into a pipe', { quiet: false, verbose: false }, false, []],
  ["logs a step's updates with --verbose", { quiet: false, verbose: true }, false, ['  working: half\n']],
])('%s', (_, flags, isTTY, expected) => {
  const written: string[] = [];
  const stream = { isTTY, columns: 60, write: (text: string) => written.push(text) };
  const options = { ...flags, color: false, style: createStyle(false) };
  const area = createLiveArea(stream, { isInForeground: () => true, setEcho() {}, onResize: () => () => {} });
  const { progress, close } = createRenderer({ stdout: stream, stderr: stream, env: {} }, options, area);
  progress.steps(['working'])[0]!.update('half');
  vi.advanceTimersToNextTimer();
  close();
  expect(written).toEqual(expected);
});

it('shows live text below the steps, in at most half of the window, and prints all of it when asked to keep it', async () => {
  const { progress, readRows, keepLiveText } = openWindow({ rows: 8 });
  const [step] = progress.steps(['deploy']);
  progress.showLive!('outdated')();
  progress.showLive!('a\nb\nc\nd\ne');
  expect((await readRows()).join(' ').replace(/\s+/g, ' ')).toBe('* deploy a b c … and 2 more lines');
  keepLiveText();
  step!.dismiss();
  expect(await readRows()).toEqual(['a', 'b', 'c', 'd', 'e']);
});

describe('a status', () => {
  const status = () => ['*first', '*second'];
  /** The live area is one line for the emulator, so each of its rows begins with a star. */
  const split = (rows: string[]) => rows.flatMap((row) => row.split(/ +(?=\*)/)).filter(Boolean);

  it('stays below the steps and the output, and leaves nothing', async () => {
    const { progress, stdout, showStatus, readRows, screen, close } = openWindow();
    showStatus!(status);
    progress.steps(['deploy']);
    await readRows();
    stdout.write('output\n');
    expect(split(await readRows())).toEqual(['output', '* deploy', '*first', '*second']);
    close();
    expect(await screen.read()).toBe('output');
  });

  it('returns at once after printed text', async () => {
    const { stdout, showStatus, readRows, screen } = openWindow();
    showStatus!(status);
    await readRows();
    stdout.write('output\n');
    vi.advanceTimersByTime(1);
    expect(await screen.read()).toMatch(/^output\n +\*first +\*second$/);
  });

  it('is not redrawn while it stays the same', async () => {
    const { showStatus, readRows, stream } = openWindow();
    showStatus!(status);
    await readRows();
    const write = vi.spyOn(stream, 'write');
    showStatus!(status);
    vi.advanceTimersByTime(60_000);
    expect(write).not.toHaveBeenCalled();
  });

  it('gets a third of the window, less the row of the cursor', () => {
    const format = vi.fn(status);
    openWindow({ rows: 24 }).showStatus!(format);
    expect(format).toHaveBeenLastCalledWith({ columns: 59, rows: 7 });
  });

  it('reduces many steps to one line', async () => {
    const { progress, showStatus, readRows } = openWindow();
    showStatus!(status);
    progress.steps([...'abcdefghijkl']);
    expect((await readRows()).join(' ')).toMatch(/\* a +\(and 11 more\) +\*first +\*second$/);
  });

  it('is laid out anew when the window is resized, and releases the terminal at its end', async () => {
    const { showStatus, readRows, screen, stream, job, close } = openWindow();
    showStatus!(({ columns }) => [`${columns} columns`]);
    await readRows();
    await screen.resize(30);
    stream.columns = 30;
    for (const listener of job.listeners) listener();
    expect((await screen.read()).trim()).toBe('29 columns');
    expect(job.hasEcho).toBe(false);
    close();
    expect(job.hasEcho).toBe(true);
    expect(job.listeners.size).toBe(0);
  });

  it('neither draws nor holds the terminal in the background, and appears in the foreground', async () => {
    const { showStatus, readRows, job } = openWindow({ isInForeground: false });
    showStatus!(status);
    expect(await readRows()).toEqual([]);
    expect(job.hasEcho).toBe(true);
    job.isInForeground = true;
    expect(split(await readRows())).toEqual(['*first', '*second']);
  });

  it("isn't kept with the live text when the process exits", async () => {
    const { showStatus, readRows, keepLiveText, screen } = openWindow();
    const listeners = process.listeners('exit');
    showStatus!(status);
    await readRows();
    keepLiveText();
    for (const listener of process.listeners('exit')) if (!listeners.includes(listener)) listener(0);
    expect(await screen.read()).toBe('');
  });
});
