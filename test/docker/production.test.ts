import { expect, it, onTestFinished } from 'vitest';
import { runProductionExample } from '../support/production-example.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { engineAnswers } from './test-engine.ts';

const none = skipped(await engineAnswers(), 'production definitions in Docker', 'no Docker engine answers');

it.skipIf(none)('runs production definitions unchanged, and their apps reach each other', async () => {
  const workspace = await createDockerWorkspace();
  onTestFinished(async () => {
    await workspace.close();
    expect(await workspace.remains()).toEqual([]);
  });
  await runProductionExample(workspace);
  const request = `http.get('http://marathon-lb.marathon.mesos/all', { headers: { host: 'library.example.com' } }, (r) => r.pipe(process.stdout))`;
  const callFromTask = async () =>
    (await workspace.spawn('exec', '/library/store', '--', 'node', '-e', request)).stdout;
  await expect.poll(callFromTask, { interval: 500 }).toBe('web > api > store');
});
