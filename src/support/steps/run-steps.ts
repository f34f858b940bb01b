// Runs the steps of long operations with listr2. A step is done when its work returns, and has failed when it throws.
import { Listr, ListrEnvironmentVariables, type ListrTask } from 'listr2';
import { noProgress, type Progress } from '../logging/progress.ts';
import { ProgressRenderer, type TaskResult } from './progress-renderer.ts';

/** Lets a step's work say how it is going. Calls after the step's end are ignored. */
export interface StepHandle {
  /** Sets what the step is waiting for. */
  update(text: string): void;
  /** Sets the text after the title in the step's final line. */
  setResult(text: string | undefined): void;
  /** Makes the final line that of a failure, even if the work throws no error. */
  setFailure(text?: string): void;
  /** Removes the step from the screen without leaving a line. */
  dismiss(): void;
}

export interface StepDefinition {
  /** A step without a title isn't shown. */
  title?: string | undefined;
  /** A step is left out if this returns false when its turn has come. */
  isEnabled?: () => boolean;
  run(step: StepHandle): unknown;
}

export interface StepOptions {
  /**
   * How many steps run at once. Parallel steps all run to their end, also after a failure. By default, steps run one
   * after the other, and a failure ends the list.
   */
  concurrency?: number;
  /** Whether steps are shown before their turn has come. */
  showsQueued?: boolean;
  /** A step that throws after this signal has aborted was interrupted, so it leaves no line. */
  signal?: AbortSignal;
  /** Returns the text after the title of a step that throws. By default there is none, since the error is printed. */
  describeError?: (error: unknown) => string | undefined;
}

/** Runs steps, and shows them. @throws the first error of a step, once no step runs any more */
export async function runSteps(
  progress: Progress,
  steps: readonly StepDefinition[],
  options: StepOptions = {},
): Promise<void> {
  if (steps.length === 0) return;
  const { concurrency, showsQueued = false } = options;
  const errors: unknown[] = [];
  const tasks = steps.map((step) => createTask(step, errors, options));
  const list = withoutForcedTerminal(
    () =>
      new Listr(tasks, {
        renderer: ProgressRenderer,
        rendererOptions: { progress, showsQueued },
        concurrent: concurrency ?? false,
        exitOnError: concurrency === undefined,
        // The listener of listr2 would exit at once, before a command has cleaned up.
        registerSignalListeners: false,
      }),
  );
  await list.run().catch((error: unknown) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

/** Runs a single step. @returns the result of its work */
export async function runStep<T>(
  progress: Progress,
  title: string | undefined,
  work: (step: StepHandle) => Promise<T>,
  options?: Pick<StepOptions, 'signal' | 'describeError'>,
): Promise<T> {
  let result!: T;
  const run = async (step: StepHandle) => {
    result = await work(step);
  };
  await runSteps(progress, [{ title, run }], options);
  return result;
}

/** Runs the stages of a command one after the other. They have no lines of their own, but may show steps. */
export function runStages(stages: readonly (() => unknown)[]): Promise<void> {
  const steps = stages.map((run) => ({ run }));
  return runSteps(noProgress, steps);
}

/** @param errors collects what the step throws, since listr2 doesn't pass on the errors of parallel tasks */
function createTask(
  { title, isEnabled, run }: StepDefinition,
  errors: unknown[],
  { signal, describeError }: StepOptions,
): ListrTask<unknown, typeof ProgressRenderer> {
  const result: TaskResult = {};
  return {
    ...(title !== undefined && { title }),
    enabled: isEnabled ?? true,
    rendererOptions: result,
    async task(_, task) {
      try {
        await run({
          update(text) {
            task.output = text;
          },
          setResult: (text) => Object.assign(result, { text }),
          setFailure: (text) => Object.assign(result, { text, hasFailed: true }),
          dismiss: () => task.skip(),
        });
      } catch (error) {
        errors.push(error);
        result.text = describeError?.(error);
        if (signal?.aborted) task.skip();
        // listr2 reads the error's message, and a caller's signal can have any value as its reason.
        throw new Error('The step has failed', { cause: error });
      }
    },
  };
}

/** Hides LISTR_FORCE_TTY, with which a new list would mark stdout and stderr as terminals for the whole process. */
function withoutForcedTerminal<T>(createList: () => T): T {
  const name = ListrEnvironmentVariables.FORCE_TTY;
  const value = process.env[name];
  if (value === undefined) return createList();
  delete process.env[name];
  try {
    return createList();
  } finally {
    process.env[name] = value;
  }
}
