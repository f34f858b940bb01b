import { expect, it, onTestFinished } from 'vitest';
// @ts-expect-error a script, which has no types
import { differences, shapesOfOutputs } from '../released/outputs.mjs';
import { listUnannounced, readRecordedInterface } from '../support/recorded-interface.ts';
import { createWorkspace } from './workspace.ts';

/** These commands use standard streams, or are answered by bin/devcluster.js itself. */
const spawnedCommands = ['version', 'secret', 'logs', 'intercept'];

it("keeps the last release's exit codes and JSON fields, unless an upgrade note names them", async () => {
  // The cluster is new, since the outputs of `up` and `down` count too.
  const workspace = await createWorkspace();
  onTestFinished(() => workspace.close());
  const run = (args: string[], input: string) =>
    spawnedCommands.includes(args[0]!)
      ? workspace.with({ input: args[0] === 'secret' ? input : undefined }).spawn(...args)
      : workspace.run(...args);
  const now = await shapesOfOutputs({ folder: workspace.folder, run });

  expect(listUnannounced(differences(readRecordedInterface('outputs.json'), now))).toEqual([]);
});
