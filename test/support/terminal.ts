import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { settlesWithin } from '#support/async/deadline';
import { deadlineMs } from './deadline.ts';
import { createScreen, type Screen } from './screen.ts';

/** Why terminals can't be played here, or undefined. */
export function noTerminal(): string | undefined {
  return spawnSync('python3', ['-c', 'import pty']).status === 0
    ? undefined
    : 'python3 with its pty module is not here';
}

/** Each wait fails at the tests' deadline, with what it has waited for and the screen. */
export interface Terminal {
  /** Everything that was drawn so far, escape sequences and all. */
  readonly shown: string;
  /** An emulator that has been given all of that. */
  readonly screen: Screen;
  /**
   * Changes the window's width, and tells the program. `sees` then ignores the output so far, but not a frame that is on
   * its way. Node.js reports no resize if the width has changed back before it handles the signal, so wait for text that
   * only the new width produces.
   */
  resize(columns: number): Promise<void>;
  /** Types text, as from a keyboard. */
  type(text: string): void;
  /** Resolves when the terminal has shown the text since the last call. */
  sees(text: string | RegExp): Promise<void>;
  /** Resolves with the exit code when the program has ended. Each use of this property starts a wait. */
  readonly ended: Promise<number>;
  kill(): void;
  /** Closes the terminal under the program, as closing its window does. */
  close(): void;
}

/** Runs a program on a pseudo-terminal of its own, held by a little Python program, since Node.js has none. */
export function openTerminal(
  command: readonly string[],
  options: { cwd: string; env: Record<string, string | undefined>; columns?: number; rows?: number },
): Terminal {
  const { columns = 80, rows = 24, cwd, env } = options;
  const child = spawn('python3', ['-c', holder, String(columns), String(rows), ...command], {
    cwd,
    env: { ...env, TERM: 'xterm-256color' },
    stdio: ['pipe', 'pipe', 'inherit', 'pipe'],
  }) as ChildProcessWithoutNullStreams;
  const screen = createScreen(columns, rows);
  let shown = '';
  let seen = 0;
  const listeners = new Set<() => void>();
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    shown += chunk;
    screen.write(chunk);
    for (const listener of [...listeners]) listener();
  });
  let over = false;
  const ended = once(child, 'close').then(([code]) => {
    over = true;
    for (const listener of [...listeners]) listener();
    return code as number;
  });
  child.stdin.on('error', () => {});
  const waitForText = (text: string | RegExp) => {
    let look = () => {};
    const found = new Promise<void>((resolve, reject) => {
      look = () => {
        const rest = withoutEscapes(shown).slice(seen);
        const at = typeof text === 'string' ? rest.indexOf(text) : rest.search(text);
        if (at < 0 && !over) return;
        listeners.delete(look);
        if (at < 0) return reject(new Error(`the program has ended without ${String(text)}; it showed:\n${shown}`));
        seen += at + (typeof text === 'string' ? text.length : 1);
        resolve();
      };
    });
    listeners.add(look);
    look();
    return limitWait(found, `${text} in new output`, screen.read).finally(() => listeners.delete(look));
  };
  return {
    get shown() {
      return shown;
    },
    screen,
    async resize(newColumns) {
      await screen.resize(newColumns);
      seen = withoutEscapes(shown).length;
      (child.stdio[3] as Writable).write(`${newColumns}\n`);
    },
    type: (text) => void child.stdin.write(text),
    sees: waitForText,
    get ended() {
      return limitWait(ended, `the end of \`${command.join(' ')}\``, screen.read);
    },
    kill: () => void child.kill('SIGTERM'),
    close: () => void child.kill('SIGKILL'),
  };
}

/** Passes on the result of a wait on a terminal. At the tests' deadline, it fails with the subject and the screen. */
export async function limitWait<T>(
  result: Promise<T>,
  subject: string,
  readScreen: () => string | Promise<string>,
): Promise<T> {
  if (await settlesWithin(result, deadlineMs)) return result;
  throw new Error(`Timed out waiting for ${subject}. The screen shows:\n${await readScreen()}`);
}

export function withoutEscapes(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the escape character is what is looked for
  return text.replace(/\u001b(\[[0-9;?]*[A-Za-z]|[=>78D])/g, '');
}

/** Copies between its own standard streams and a terminal on which the program runs; ends with its exit code. It reads new widths from descriptor 3. */
const holder = `
import fcntl, os, pty, select, struct, sys, termios
columns, rows = int(sys.argv[1]), int(sys.argv[2])
pid, terminal = pty.fork()
if pid == 0:
    os.close(3)
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack('HHHH', rows, columns, 0, 0))
    os.execvp(sys.argv[3], sys.argv[3:])
sources = [terminal, 0, 3]
while True:
    ready, _, _ = select.select(sources, [], [])
    if 3 in ready:
        for width in os.read(3, 4096).split():
            fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack('HHHH', rows, int(width), 0, 0))
    if 0 in ready:
        typed = os.read(0, 4096)
        if not typed:
            # The test is over; closing the terminal ends the program.
            os._exit(129)
        os.write(terminal, typed)
    if terminal in ready:
        try:
            drawn = os.read(terminal, 65536)
        except OSError:
            drawn = b''
        if not drawn:
            break
        os.write(1, drawn)
_, status = os.waitpid(pid, 0)
os._exit(os.waitstatus_to_exitcode(status) & 255)
`;
