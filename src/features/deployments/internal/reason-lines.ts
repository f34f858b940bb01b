// Shows why a deployment's apps don't run yet. A log gets a line for each change, and a terminal updates its lines.
import type { Progress } from '../../../support/logging/progress.ts';

export interface ReasonLines {
  /** Shows a line, which in a terminal replaces the earlier one with this topic. */
  show(topic: string, text: string): void;
  /** Removes the lines from the terminal. */
  discard(): void;
  /** Leaves the lines on the terminal for good. */
  close(): void;
}

export function createReasonLines(progress: Progress): ReasonLines {
  const lines = new Map<string, string>();
  let live: { text: string; remove(): void } | undefined;
  const discard = () => {
    live?.remove();
    live = undefined;
  };
  return {
    show(topic, line) {
      if (!progress.showLive) return progress.note(line);
      discard();
      const text = [...lines.set(topic, line).values()].join('\n');
      live = { text, remove: progress.showLive(text) };
    },
    discard,
    close() {
      const text = live?.text;
      discard();
      if (text !== undefined) progress.note(text);
    },
  };
}
