import { styleText } from 'node:util';
import { sanitizeForTerminal } from '../../support/text/terminal-text.ts';
import type { Style } from '../spec.ts';

/** The part of stdout or stderr that printing needs. */
export interface OutputStream {
  write(text: string): unknown;
  isTTY?: boolean;
  columns?: number;
}

/** @param isEnabled if false, every function returns the text unchanged */
export function createStyle(isEnabled: boolean): Style {
  const paint = (format: Parameters<typeof styleText>[0]) => (text: string) =>
    isEnabled ? styleText(format, text) : text;
  return {
    bold: paint('bold'),
    dim: paint('dim'),
    red: paint('red'),
    green: paint('green'),
    yellow: paint('yellow'),
    cyan: paint('cyan'),
  };
}

/** Whether a stream gets colours: only a terminal, unless the user has disabled them (https://no-color.org). */
export function wantsColor(
  stream: { isTTY?: boolean },
  env: Readonly<Record<string, string | undefined>>,
  allowed: boolean,
): boolean {
  return allowed && stream.isTTY === true && !env.NO_COLOR && env.TERM !== 'dumb';
}

/**
 * Removes harmful control sequences from text for a terminal, since much of it comes from apps and servers. A pipe gets
 * the text unchanged, as from `cat`.
 */
export function sanitizeFor(stream: { isTTY?: boolean }, text: string, color: boolean): string {
  return stream.isTTY === true ? sanitizeForTerminal(text, color) : text;
}
