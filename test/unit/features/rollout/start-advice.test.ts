import { expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { DevclusterError } from '#support/errors';
import { classifyTaskEnd } from '../../../../src/features/diagnosis/task-end.ts';
import { withStartAdvice } from '../../../../src/features/rollout/start-advice.ts';

type Failure = Parameters<typeof withStartAdvice>[0];

it.each([
  ['process', 'npm start', "npm error enoent ENOENT: no such file, open 'package.json'", 'cd {{folder}} &&'],
  ['process', 'make run', "make: *** No rule to make target 'run'.  Stop.", 'cd {{folder}} &&'],
  ['process', 'go run .', 'go: go.mod file not found in current directory or any parent directory', 'cd {{folder}} &&'],
  ['process', 'cd /shop && npm start', 'npm error enoent ENOENT: no such file', undefined],
  ['process', "cd '/my shop' && npm start", 'npm error enoent ENOENT: no such file', undefined],
  ['process', 'nodee server.js', '/bin/sh: 1: nodee: not found', undefined],
  ['docker', 'python3 app.py', '/bin/sh: 1: python3: not found', '{{image}}'],
  ['docker', 'npm start', '/bin/sh: 1: npm: not found', 'set `runtime: process` in devcluster.yml'],
  ['docker', 'npm start', '/bin/sh: 1: npm: not found', '{ "key": "init", "value": "true" }'],
  ['docker', 'cd /home/anna/shop', "/bin/sh: 1: cd: can't cd to /home/anna/shop", '"hostPath": "{{folder}}"'],
] as const)('in a cluster of the runtime %s `%s` that says "%s" is advised: %s', async (runtime, cmd, line, advice) => {
  const details = { troubles: [{ app: '/shop', kind: 'ended', reason: { type: 'exited' }, lines: [line] }] };
  const failed = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'It fails', { hint: 'Mend it.', details });
  const { hint } = await withStartAdvice(failed as Failure, { app: async () => ({ cmd }) as AppInfo }, runtime);
  if (advice === undefined) expect(hint).toBe('Mend it.');
  else expect(hint).toMatch(/\nMend it\.$/);
  expect(hint).toContain(advice ?? '');
});

it('explains why an app with another user is refused access to its own sandbox', async () => {
  const lines = ["initdb: error: could not access directory '/root/x/runs/1/data': Permission denied"];
  const details = { troubles: [{ app: '/db', kind: 'ended', reason: { type: 'exited' }, lines }] };
  const failed = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'It fails', { details }) as Failure;
  const hintFor = async (user?: string) => {
    const app = async () => ({ cmd: 'initdb -D data', ...(user ? { user } : {}) }) as AppInfo;
    return (await withStartAdvice(failed, { app }, 'process', true)).hint;
  };
  expect(await hintFor('nobody')).toContain('$(mktemp -d)');
  expect(await hintFor()).toBeUndefined();
});

async function hintOf(trouble: object): Promise<string | undefined> {
  const details = { troubles: [{ app: '/a', lines: [], ...trouble }] };
  const failed = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'It fails', { hint: 'Mend it.', details });
  return (await withStartAdvice(failed as Failure, { app: async () => ({}) as AppInfo }, 'docker')).hint;
}

it('says that a secret that is too long for a variable can be a file', async () => {
  const end = 'Failed to launch container: the variable CERTS is too long for the system: it has 196 KB';
  expect(await hintOf({ kind: 'ended', reason: classifyTaskEnd(end) })).toContain('A secret can be a file');
});
