// What remains on a terminal's screen, according to the emulator of VS Code.
import xterm from '@xterm/headless';
import { expect } from 'vitest';

export interface Screen {
  write(output: string): void;
  resize(columns: number): Promise<void>;
  /** The text, including what has scrolled away. Rows that the window's edge has wrapped are joined, as for copying. */
  read(): Promise<string>;
  /** How many rows that text takes. */
  countRows(): Promise<number>;
  /** Fails if a spinner is left, if the cursor is hidden or amid text, or if the window's edge has broken a line. */
  expectTidy(): Promise<void>;
}

const spinner = /[⠀-⣿]/;
/** The window's edge may wrap a line that is one address, path or command, since copying such a line keeps it whole. */
const copyable = /^ *(\S+|`[^`]+`\S*|(\$|eval|(npx )?\S*devcluster(\.js)?) .*)$/;

export function createScreen(columns: number, rows: number): Screen {
  const emulator = new xterm.Terminal({ cols: columns, rows, scrollback: 10_000, allowProposedApi: true });
  let isCursorHidden = false;
  for (const final of ['h', 'l'])
    emulator.parser.registerCsiHandler({ prefix: '?', final }, (modes) => {
      if (modes.includes(25)) isCursorHidden = final === 'l';
      return false;
    });
  const flush = () => new Promise<void>((resolve) => emulator.write('', resolve));
  const readLines = async () => {
    await flush();
    const { active } = emulator.buffer;
    const lines: { text: string; rows: number }[] = [];
    for (let y = 0; y < active.length; y++) {
      const row = active.getLine(y)!;
      const { text = '', rows: count = 0 } = (row.isWrapped && lines.pop()) || {};
      lines.push({ text: text + row.translateToString(!active.getLine(y + 1)?.isWrapped), rows: count + 1 });
    }
    const trimmed = lines.map((line) => ({ ...line, text: line.text.trimEnd() }));
    return trimmed.slice(0, trimmed.findLastIndex(({ text }) => text !== '') + 1);
  };
  const read = async () => (await readLines()).map(({ text }) => text).join('\n');
  const countRows = async () => (await readLines()).reduce((sum, line) => sum + line.rows, 0);
  /** Text that was printed before the window became narrower is the terminal's to wrap. */
  let earlierLines: string[] = [];
  return {
    write: (output) => emulator.write(output),
    async resize(newColumns) {
      earlierLines = (await read()).split('\n');
      emulator.resize(newColumns, rows);
    },
    read,
    countRows,
    async expectTidy() {
      const text = await read();
      expect(text).not.toMatch(spinner);
      const wrapped = (await readLines()).flatMap((line) => (line.rows > 1 ? line.text : []));
      const broken = wrapped.filter((line) => !copyable.test(line) && !earlierLines.includes(line));
      expect(broken, text).toEqual([]);
      const { baseY, cursorY } = emulator.buffer.active;
      expect(isCursorHidden).toBe(false);
      expect(baseY + cursorY + 1, text).toBeGreaterThanOrEqual(await countRows());
    },
  };
}

/** Counts how often a message is in a text, wherever its lines were wrapped. */
export function countMessage(text: string, message: string): number {
  const unwrap = (each: string) => each.replace(/\s+/g, ' ').trim();
  return unwrap(text).split(unwrap(message)).length - 1;
}
