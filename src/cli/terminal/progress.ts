import type { Progress, Step } from '../../support/logging/progress.ts';
import type { Variables } from '../../support/processes/variables.ts';
import type { Style } from '../spec.ts';
import type { OutputStream } from './style.ts';

export interface CliProgress extends Progress {
  /** Ends the steps that are still shown as running; resolves when nothing more will be drawn. */
  close(): Promise<void>;
}

export interface ProgressOptions {
  quiet: boolean;
  verbose: boolean;
  style: Style;
}

/**
 * Whether steps can be redrawn in place. listr2 draws on stdout, so that must be a terminal, too: pipes and files only
 * get the result.
 */
export function canRedrawSteps({
  stdout,
  stderr,
  env,
}: Record<'stdout' | 'stderr', OutputStream> & { env: Variables }): boolean {
  // A terminal without a width can't be drawn on.
  return stdout.isTTY === true && stderr.isTTY === true && (stderr.columns ?? 0) > 0 && env.TERM !== 'dumb';
}

/** Prints a plain line for everything that was done, for pipes and logs. In quiet mode, it only prints warnings. */
export function createPlainProgress(write: (text: string) => void, options: ProgressOptions): CliProgress {
  const { quiet, verbose, style } = options;
  const line = (text: string) => {
    if (!quiet) write(`${text}\n`);
  };
  return {
    steps: (titles) =>
      titles.map((title): Step => {
        let last = '';
        return {
          update(text) {
            if (verbose && text !== last) line(style.dim(`  ${title}: ${text}`));
            last = text;
          },
          done: (text) => line(`${style.green('✔')} ${title}${text ? style.dim(` ${text}`) : ''}`),
          fail: (text) => line(`${style.red('✖')} ${title}${text ? ` ${text}` : ''}`),
        };
      }),
    note: (text) => line(text),
    warn: (text) => write(`${style.yellow('warning:')} ${text}\n`),
    detail(text) {
      if (verbose) line(style.dim(text));
    },
    async close() {},
  };
}
