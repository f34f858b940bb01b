import { join } from 'node:path';
import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { Build } from '../../../../src/config/types.ts';
import { createImageSet } from '../../../../src/features/builds/images.ts';
import { warnOfProjectBases } from '../../../../src/features/builds/project-bases.ts';
import { app, createRepository, init } from '../../cli/init-repository.ts';

const apps = {
  api: app('/api', 'registry.example.com/api:1'),
  worker: app('/worker', 'registry.example.com/worker:1'),
};
const createFiles = (base: string) => ({
  'api/marathon.json': apps.api,
  'api/Dockerfile': 'FROM registry.example.com/api:base\nCOPY . /app',
  'worker/marathon.json': apps.worker,
  'worker/Dockerfile': `FROM ${base}\nCOPY . /app`,
});
const advice = 'before: "docker build -t registry.example.com/api:latest api"';

it("`init` warns of a Dockerfile that starts from another app's image", async () => {
  const { stderr } = await init(createFiles('registry.example.com/api:latest'));
  expect(stderr.match(/\S+ starts from/g)).toEqual(['worker/Dockerfile starts from']);
  expect(stderr).toContain(advice);
});

it.each<[string, Partial<Build>, number]>([
  ['registry.example.com/api:latest', {}, 1],
  ['registry.example.com/api:latest', { before: 'make base' }, 0],
  ['registry.example.com/other:1', {}, 0],
])('two builds from %s with %j warn %d times', async (base, fields, count) => {
  const cwd = await createRepository(createFiles(base));
  const warnings: string[] = [];
  const progress = { ...noProgress, warn: (text: string) => void warnings.push(text) };
  const context = { cwd, env: { XDG_CACHE_HOME: join(cwd, '../cache') }, progress, signal: AbortSignal.any([]) };
  const build = [
    { app: '/api', context: 'api' },
    { app: '/worker', context: 'worker', ...fields },
  ];
  const set = createImageSet(context, { build: 'missing' }, { file: join(cwd, 'devcluster.yml'), build } as never);
  set.names.set('build[0]', 'api').set('build[1]', 'worker');
  for (const _ of build) await warnOfProjectBases(set, Object.values(apps))();
  expect(warnings).toEqual(Array(count).fill(expect.stringContaining(advice)));
});
