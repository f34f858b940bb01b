// Hands the addresses of listed names on to the next router, since tasks keep their connections and their cached addresses
// when the router is replaced. No task outlasts its machine's boot, so neither does the journal.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { valueOr } from '#support/errors';

/** A name, and an address that a nameserver has given for it. */
interface Resolution {
  name: string;
  address: string;
}

export interface Journal {
  /** What earlier routers have recorded, the latest last. */
  readonly earlier: readonly Resolution[];
  /** Never throws, since a task then only has to look the name up again. */
  record(resolution: Resolution): void;
}

/** Each takes a new router a moment, and names such as those of object stores get new addresses all the time. */
const maxEarlierResolutions = 2000;

export function openJournal(file: string, bootId: string): Journal {
  const [header, ...stored] = valueOr(() => readFileSync(file, 'utf8'), '').split('\n');
  // The last item is empty, or a line that was cut short.
  const lines = new Set(header === bootId ? stored.slice(0, -1).slice(-maxEarlierResolutions) : []);
  valueOr(() => writeFileSync(file, [bootId, ...lines, ''].join('\n'), { mode: 0o600 }), undefined);
  return {
    earlier: [...lines].flatMap((line) => {
      const [, address, name] = /^([\d.]+) (.+)$/.exec(line) ?? [];
      return address && name ? { name, address } : [];
    }),
    record({ name, address }) {
      const line = `${address} ${name}`;
      if (lines.has(line) || line.includes('\n')) return;
      lines.add(line);
      valueOr(() => appendFileSync(file, `${line}\n`), undefined);
    },
  };
}
