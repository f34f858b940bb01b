import { existsSync } from 'node:fs';
import { chmod } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { runInProcess } from '../../../integration/in-process.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { app, dockerfile } from '../init-repository.ts';
import { createProject, recordCluster, useDockerRuntime } from '../recorded-cluster.ts';

const emptyMarathon = { version: '1.11.30', marathon_config: {}, id: '/', apps: [], groups: [], pods: [] };

/** Runs a command in a project whose app is built. Its `before` and its `docker build` each leave a file. */
async function runWithBuild(...args: string[]) {
  const project = await createProject({
    'devcluster.yml': {
      name: 'test',
      nodes: 1,
      network: { allowed: 'all' },
      build: [{ app: '/web', before: ': >ran-before' }],
    },
    'web.json': app('/web'),
    Dockerfile: dockerfile(),
    'bin/docker': '#!/bin/sh\nif [ "$1" = build ] && [ "$2" != --help ]; then : >"$0-built"; fi\nexit 1\n',
  });
  const { cwd, env } = project;
  const respond = (path: string) => ({ json: /^\/v2\/(pods|deployments)/.test(path) ? [] : emptyMarathon });
  await recordCluster(project, await startStubServer(respond), useDockerRuntime);
  await chmod(join(cwd, 'bin/docker'), 0o755);
  const PATH = `${join(cwd, 'bin')}${delimiter}${process.env.PATH}`;
  vi.stubEnv('PATH', PATH);
  onTestFinished(() => void vi.unstubAllEnvs());
  const result = await runInProcess({ folder: cwd, environment: { ...env, PATH } }, [...args, 'web.json']);
  const hasFile = (name: string) => existsSync(join(cwd, name));
  return { ...result, hasRunBefore: hasFile('ran-before'), hasBuilt: hasFile('bin/docker-built') };
}

describe('in a project with `build`', () => {
  it('`deploy` runs `before` and builds the image', async () => {
    expect(await runWithBuild('deploy')).toMatchObject({ hasRunBefore: true, hasBuilt: true });
  });

  it.each(['diff', 'deploy --dry-run'])('`%s` shows the change without running `before` or a build', async (line) => {
    const { stderr, ...result } = await runWithBuild(...line.split(' '));
    const stdout = expect.stringContaining('/web');
    expect(result, stderr).toEqual({ code: 0, stdout, hasRunBefore: false, hasBuilt: false });
  });
});
