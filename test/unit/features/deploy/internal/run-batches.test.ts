import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import { runBatches } from '../../../../../src/features/deploy/internal/run-batches.ts';
import { buildRequest } from '../../../../support/planned-batches.ts';
import { createScriptedMarathon } from '../../scripted-marathon.ts';

/** Deploys one file for each id, of which only `/changed` changes, and only `/broken` doesn't run. */
async function deployFiles(ids: string[], { parallel = false, wait = true, needsChanged = '' } = {}) {
  const apps = ids.map((id) => ({ id, instances: id === '/broken' ? 1 : 0, tasks: [] }));
  const files = ids.map((id) =>
    toDefinitions('app.json', { id, dependencies: id === needsChanged ? ['/changed'] : [] }),
  );
  const steps = ids.map((id) => ({ id, change: id === '/changed' ? ('update' as const) : ('none' as const) }));
  const prepare = [{ app: '/prepared', run: 'migrate' }];
  const command = {
    context: { progress: noProgress, signal: new AbortController().signal },
    destination: { marathon: createScriptedMarathon({ apps }).client },
    request: buildRequest(files, { steps, prepare, facts: parallel ? {} : undefined }),
    options: { wait },
  };
  const sent: string[] = [];
  const { results } = await runBatches(command as never, async ({ roots }) => {
    sent.push(roots.join(' '));
    return { id: 'd', version: 'v', seconds: 1, state: 'success', apps: roots };
  });
  expect(results).toMatchObject(ids.map((id) => ({ apps: [id] })));
  return sent;
}

it.each(['/changed', '/broken', '/prepared'])('in turn, sends the unchanged files around %s together', async (id) => {
  expect(await deployFiles(['/a', '/b', id, '/c', '/d'])).toEqual(['/a /b', id, '/c /d']);
});

it('sends all unchanged files together that wait for the same ones', async () => {
  const options = { parallel: true, needsChanged: '/c' };
  expect(await deployFiles(['/a', '/changed', '/b', '/c'], options)).toEqual(['/a /b', '/changed', '/c']);
});

it('sends two definitions of one app apart', async () => {
  expect(await deployFiles(['/a', '/a'])).toEqual(['/a', '/a']);
});

it('sends each file by itself if it waits for none', async () => {
  expect(await deployFiles(['/a', '/b', '/changed'], { wait: false })).toEqual(['/a', '/b', '/changed']);
});
