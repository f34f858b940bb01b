import type { ListrTask } from 'listr2';
import type { Step } from '../../support/logging/progress.ts';
import { sanitizeForTerminal } from '../../support/text/terminal-text.ts';
import { type CliProgress, createPlainProgress, type ProgressOptions } from './progress.ts';

interface TerminalStep {
  title: string;
  text: string;
  state: 'open' | 'done' | 'failed';
  /** Is called after each change of the step: first for `endsSoon`, and then to make listr2 redraw it. */
  changed: () => void;
}

/**
 * Steps that end within this time are printed as plain lines. The delay also keeps the loading of listr2 from holding
 * up the start of their work.
 */
const drawAfterMs = 120;

/** Shows longer steps as listr2's spinning tasks, and prints plain lines for the rest. */
export function createTerminalProgress(write: (text: string) => void, options: ProgressOptions): CliProgress {
  const plainProgress = createPlainProgress(write, options);
  const openSteps = new Set<TerminalStep>();
  const renderings = new Set<Promise<void>>();
  /** Redrawing would overwrite printed lines, so they are held back until no step is being drawn. */
  const heldPrints: (() => void)[] = [];
  let activeDrawings = 0;
  const whenIdle = (text: string, print: () => void) => {
    if (activeDrawings === 0) return print();
    heldPrints.push(print);
    // So that the user sees a held line at once, it also becomes the text of the newest step.
    const step = [...openSteps].at(-1);
    if (!step) return;
    step.text = text.trim();
    step.changed();
  };

  const draw = async (steps: readonly TerminalStep[]) => {
    activeDrawings++;
    try {
      const { Listr } = await import('listr2');
      await new Listr(
        steps.map((step) => toTask(step, options)),
        {
          concurrent: true,
          exitOnError: false,
          registerSignalListeners: false,
          rendererOptions: { collapseErrors: false, showErrorMessage: false },
        },
      ).run();
    } finally {
      activeDrawings--;
      if (activeDrawings === 0) for (const print of heldPrints.splice(0)) print();
    }
  };

  const show = async (steps: readonly TerminalStep[]) => {
    if (await endsSoon(steps, drawAfterMs)) printPlainly(plainProgress, steps);
    else await draw(steps);
  };

  return {
    steps(titles) {
      const steps = titles.map((title): TerminalStep => ({ title, text: '', state: 'open', changed: () => {} }));
      for (const step of steps) openSteps.add(step);
      const rendering = show(steps).catch(() => {});
      renderings.add(rendering);
      void rendering.then(() => renderings.delete(rendering));
      return steps.map((step): Step => {
        const end = (state: TerminalStep['state']) => (text?: string) => {
          if (step.state !== 'open') return;
          openSteps.delete(step);
          step.state = state;
          step.text = text ?? '';
          step.changed();
        };
        return {
          update(text) {
            if (step.state !== 'open') return;
            step.text = text;
            step.changed();
          },
          done: end('done'),
          fail: end('failed'),
        };
      });
    },
    note: (text) => whenIdle(text, () => plainProgress.note(text)),
    warn: (text) => whenIdle(text, () => plainProgress.warn(text)),
    detail(text) {
      if (options.verbose) whenIdle(text, () => plainProgress.detail(text));
    },
    async close() {
      for (const step of openSteps) {
        step.state = 'failed';
        step.text = '';
        step.changed();
      }
      openSteps.clear();
      await Promise.all(renderings);
    },
  };
}

function toTask(step: TerminalStep, { style }: ProgressOptions): ListrTask {
  const title = sanitizeForTerminal(step.title, false);
  return {
    title,
    task: (_, task) =>
      new Promise<void>((resolve, reject) => {
        step.changed = () => {
          const text = sanitizeForTerminal(step.text, false);
          if (step.state === 'open') task.output = text;
          else {
            if (text) task.title = `${title} ${style.dim(text)}`;
            if (step.state === 'done') resolve();
            else reject(new Error(text || title));
          }
        };
        step.changed();
      }),
  };
}

/** Whether all steps end within this time; resolves as soon as that is known. */
function endsSoon(steps: readonly TerminalStep[], withinMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const haveEnded = () => steps.every(({ state }) => state !== 'open');
    const timer = setTimeout(() => resolve(haveEnded()), withinMs);
    for (const step of steps)
      step.changed = () => {
        if (!haveEnded()) return;
        clearTimeout(timer);
        resolve(true);
      };
  });
}

function printPlainly(plain: CliProgress, steps: readonly TerminalStep[]): void {
  const lines = plain.steps(steps.map(({ title }) => title));
  for (const [i, { state, text }] of steps.entries())
    if (state === 'done') lines[i]?.done(text);
    else lines[i]?.fail(text);
}
