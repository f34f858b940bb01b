import { readFileSync } from 'node:fs';
import { messageOf } from '../support/errors.ts';

/**
 * Reads the JSON settings of the node host or the port forwarder. The arguments are either `FILE`, or, in containers,
 * `--variable NAME` for an environment variable.
 * @returns undefined if the settings can't be read; the reason is then written to stderr
 */
export function readProgramSpec<T>(program: string, [first, name = '']: readonly string[]): T | undefined {
  const from = first === '--variable' ? name : first;
  if (!from) {
    process.stderr.write(`usage: ${program} FILE | --variable NAME (devcluster starts it)\n`);
    return undefined;
  }
  try {
    const text = first === '--variable' ? process.env[from] : readFileSync(from, 'utf8');
    // Child processes don't need the variable.
    if (first === '--variable') delete process.env[from];
    return JSON.parse(text ?? '') as T;
  } catch (error) {
    process.stderr.write(`${from}: ${messageOf(error)}\n`);
    return undefined;
  }
}
