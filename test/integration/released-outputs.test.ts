import { readFile } from 'node:fs/promises';
import { beforeAll, describe, expect, it } from 'vitest';
// @ts-expect-error a script, which has no types
import { differences, shapesOfOutputs } from '../released/outputs.mjs';
import { releases } from '../support/released.ts';
import { createWorkspace } from './workspace.ts';

const exceptions: Record<string, string[]> = {
  '57d14b0': [
    // These break no program: an error has become a result, and values of any field can differ.
    'logs /shop/web: exit code is 0, not 5',
    'logs /shop/web: .error is gone',
    'diff changed.json: .changes[].differences[].after is number or string, not number',
    // One answer can't serve all releases. Each of these has an upgrade note in CHANGELOG.md.
    'deploy failing.json --timeout 30: .error.code is DEPLOYMENT_FAILED, not DEPLOYMENT_TIMEOUT',
    'deploy oversized.json --timeout 10: .error.code is DEPLOYMENT_FAILED, not DEPLOYMENT_TIMEOUT',
    'scale /oversized 2 --timeout 10: exit code is 7, not 6',
    'scale /oversized 2 --timeout 10: .error.code is DEPLOYMENT_FAILED, not MARATHON_CONFLICT',
    'scale /oversized 2 --timeout 10: .error.details.status is gone',
    'scale /oversized 2 --timeout 10: .error.details.message is gone',
    'scale /oversized 2 --timeout 10: .error.details.deployments is gone',
    'stop node-1/marathon: .marathon.apps is null, not number',
    'stop node-1/marathon: .marathon.deployments is null, not number',
    'status # no leader: .marathon.apps is null, not number',
    'status # no leader: .marathon.deployments is null, not number',
  ],
};

/** These commands use standard streams, or are answered by bin/devcluster.js itself. */
const spawnedCommands = ['version', 'secret', 'logs', 'intercept'];

describe('programs for a release find the exit codes and JSON fields of its commands', () => {
  let now: unknown;
  // The cluster is new, since the outputs of `up` and `down` count too.
  beforeAll(async () => {
    const workspace = await createWorkspace();
    try {
      const run = (args: string[], input: string) =>
        spawnedCommands.includes(args[0]!)
          ? workspace.with({ input: args[0] === 'secret' ? input : undefined }).spawn(...args)
          : workspace.run(...args);
      now = await shapesOfOutputs({ folder: workspace.folder, run });
    } finally {
      await workspace.close();
    }
  });

  it.each(releases)('%s', async (release) => {
    const file = new URL(`../fixtures/released/${release}/outputs.json`, import.meta.url);
    expect(differences(JSON.parse(await readFile(file, 'utf8')), now)).toEqual(exceptions[release] ?? []);
  });
});
