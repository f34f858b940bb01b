import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { toDefinitions } from '../../../src/apps/definitions/definition.ts';
import type { AppInput } from '../../../src/clients/marathon.ts';
import type { OperationContext } from '../../../src/operations/context.ts';
import { loadDefinitions } from '../../../src/operations/definitions/load.ts';
import { deployDefinitions } from '../../../src/operations/deploy/deploy-definitions.ts';
import type { Destination } from '../../../src/operations/destination.ts';
import { noProgress } from '../../../src/support/logging/progress.ts';
import { skippedWithout } from '../../support/skipped.ts';

it('a failure names what was not deployed after it', async () => {
  const warnings: string[] = [];
  const context = {
    progress: { steps: () => [], warn: (text: string) => warnings.push(text) },
    signal: new AbortController().signal,
  } as unknown as OperationContext;
  const putApp = async ({ id }: AppInput) => {
    if (id === '/b') throw new Error('refused');
    return { deploymentId: id, version: '' };
  };
  const destination = {
    marathon: { putApp },
    ownDeployments: { begin: () => {}, leave: () => {} },
  } as unknown as Destination;
  const files = ['a', 'b', 'c', 'd'].map((id) => toDefinitions(`${id}.json`, { id, cmd: 'sleep 9' }));
  await expect(
    deployDefinitions(context, destination, files, { timeoutSeconds: 1, wait: false, force: true }),
  ).rejects.toThrow('refused');
  expect(warnings).toEqual(['not deployed: /c, /d']);
});

const noGit = skippedWithout('git', 'names of images');

it.skipIf(noGit)('two images never get the same name by --image', async () => {
  const cwd = await realpath(await mkdtemp(join(tmpdir(), 'images-')));
  try {
    for (const name of ['api', 'web']) {
      await mkdir(join(cwd, name));
      await writeFile(join(cwd, name, 'Dockerfile'), 'FROM scratch\n');
      await writeFile(
        join(cwd, name, 'app.json'),
        JSON.stringify({ id: name, container: { docker: { image: '{{image}}' } } }),
      );
    }
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], { cwd });
    git('init', '-q');
    git('add', '.');
    git('commit', '-qm', 'two');
    const context = { cwd, env: {}, progress: noProgress, signal: new AbortController().signal };
    const use = { paths: ['api', 'web'].map((name) => join(cwd, name, 'app.json')), cluster: {}, containers: true };
    const reading = loadDefinitions(context, { ...use, image: { build: 'never', repository: 'ours' } });
    await expect(reading).rejects.toThrow(`The images of ${cwd}/api and ${cwd}/web would both be ours:`);
  } finally {
    await rm(cwd, { recursive: true });
  }
});
