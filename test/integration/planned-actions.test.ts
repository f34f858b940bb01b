/** @module-tag release */
// Runs the random steps of support/deployment-steps on a cluster of local processes, which also runs their jobs.
// conformance/marathon/planned-actions.test.ts runs more seeds, and those for a target.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'vitest';
import { httpJson } from '#support/http/client';
import { clusterSettings, drawProject } from '../support/deployment-steps/project.ts';
import { listSeeds, runRandomSteps } from '../support/deployment-steps/steps.ts';
import { skippedWithout } from '../support/skipped.ts';
import { it } from './fixture.ts';
import { runInProcess } from './in-process.ts';
import type { Workspace } from './workspace.ts';

async function runSeed(workspace: Workspace, seed: number): Promise<void> {
  // The project's servers must run before its first step, which may be `deploy`.
  writeFileSync(join(workspace.folder, 'devcluster.yml'), JSON.stringify(clusterSettings));
  await workspace.run('up', '--json').json();
  const { MARATHON_URL: url } = await workspace.run('env', '--json').json<{ MARATHON_URL: string }>();
  const origin = { folder: join(workspace.folder, 'shop'), environment: workspace.environment };
  const jobLog = join(workspace.folder, 'job-runs');
  writeFileSync(jobLog, '');
  const takeJobCount = () => {
    const { length } = readFileSync(jobLog);
    writeFileSync(jobLog, '');
    return length;
  };
  await runRandomSteps(drawProject(origin.folder, seed, ['folder'], `echo >> '${jobLog}'`), {
    isTarget: false,
    takeJobCount,
    run: (args, onOutput) => runInProcess({ ...origin, onOutput }, ['-c', workspace.cluster, ...args]),
    fetchJson: async (path) => (await httpJson(`${url}${path}`)).json,
  });
}

describe.skipIf(skippedWithout('git', 'random deployments'))('deployments take exactly the planned actions', () => {
  it.for(listSeeds(1))("on the user's cluster (seed %i)", (seed, { workspace }) => runSeed(workspace, seed));
});
