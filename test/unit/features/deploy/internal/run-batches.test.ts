import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { runBatches } from '../../../../../src/features/deploy/internal/run-batches.ts';

/** Deploys one file for each id, of which only `/changed` changes, and only `/broken` doesn't run. */
async function deployFiles(ids: string[], { parallel = false, wait = true } = {}) {
  const apps = ids.map((id) => ({
    id,
    instances: id === '/broken' ? 1 : 0,
    tasksRunning: 0,
    tasksHealthy: 0,
    tasks: [],
  }));
  const changes = ids.map((id) => ({ id, change: id === '/changed' ? 'update' : 'none', action: { kind: 'keep' } }));
  const command = {
    context: { progress: noProgress, signal: new AbortController().signal },
    destination: { marathon: { appsWithTasks: async () => apps } },
    request: { changes, local: { prepare: [{ app: '/prepared' }], parallel } },
    options: { wait },
  };
  const sent: string[] = [];
  const batches = ids.map((id) => ({ apps: [{ id }], groups: [] }));
  const { results } = await runBatches(command as never, batches, async ({ roots }) => {
    sent.push(roots.join(' '));
    return { id: 'd', version: 'v', seconds: 1, state: 'success', apps: [] };
  });
  expect(results).toHaveLength(ids.length);
  return sent;
}

it.each(['/changed', '/broken', '/prepared'])('sends the unchanged files around %s together', async (id) => {
  expect(await deployFiles(['/a', '/b', id, '/c', '/d'])).toEqual(['/a /b', id, '/c /d']);
});

it('sends two definitions of one app apart', async () => {
  expect(await deployFiles(['/a', '/a'])).toEqual(['/a', '/a']);
});

it.each([{ wait: false }, { parallel: true }])('sends each file by itself with %j', async (options) => {
  expect(await deployFiles(['/a', '/b', '/changed'], options)).toEqual(['/a', '/b', '/changed']);
});
