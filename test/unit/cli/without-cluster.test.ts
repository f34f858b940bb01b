// What commands print, and their exit codes, while there is no cluster.

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { runInProcess } from '../../integration/in-process.ts';
import type { Files } from './init-repository.ts';
import { createProject, type Project } from './recorded-cluster.ts';
import { runCommand } from './stubbed-cluster.ts';

const run = async (line: string, files?: Files) => runCommand(await createProject(files), line.split(' '));

async function runFailing(project: Project, ...args: string[]) {
  const { code, stdout } = await runCommand(project, ['--json', ...args]);
  return { exitCode: code, ...JSON.parse(stdout).error };
}

const withVariables = (project: Project, env: object) => ({ ...project, env: { ...project.env, ...env } });

describe('wrong usage', () => {
  it.each([
    ['upp', 'Did you mean up?'],
    ['up --nodse 3', 'Did you mean --nodes?'],
  ])('of `%s` gets the hint: %s', async (line, hint) => {
    const failure = await runFailing(await createProject(), ...line.split(' '));
    expect(failure).toMatchObject({ exitCode: exitCodes.usage, code: 'USAGE', hint: expect.stringContaining(hint) });
  });

  it("includes a cluster's invalid name", async () => {
    expect((await run('-c Bad_Name status')).code).toBe(exitCodes.usage);
  });

  it.each([
    ['an unknown option', 'ls -la', '-la'],
    ['an option without its value', 'bash -c', '-c'],
    ['a cluster that does not exist', 'bash -c ls', '-c'],
    ['an invalid cluster name', 'bash -c A_B', '-c'],
  ])('suggests -- when the command of `exec` is read as %s', async (_, command, option) => {
    const { stderr } = await run(`exec /web ${command}`);
    expect(stderr).toContain(`${option} was read as an option of devcluster`);
    expect(stderr).toContain(`devcluster exec /web -- ${command}`);
  });
});

it('`status` prints its document, and fails', async () => {
  const { code, stdout } = await run('status --json');
  expect([code, JSON.parse(stdout)]).toEqual([exitCodes.notFound, { name: 'test', state: 'absent', nodes: [] }]);
});

it.each(['apps', 'stop', 'logs', 'env', 'dns leader.mesos', 'exec node-1 -- true'])(
  '`%s` reports that there is no cluster',
  async (line) => {
    expect(await runFailing(await createProject(), ...line.split(' '))).toMatchObject({
      exitCode: exitCodes.notFound,
      code: 'NO_SUCH_CLUSTER',
      hint: expect.stringContaining('devcluster up'),
    });
  },
);

describe('`up`', () => {
  it.each([
    ['--runtime', 'docker'],
    ['--engine', 'mesos'],
  ])('names an alternative to %s %s without Docker', async (...option) => {
    expect(await runFailing(await createProject(), 'up', ...option)).toMatchObject({
      exitCode: exitCodes.missing,
      hint: expect.stringMatching(/--runtime process|--engine embedded/),
    });
  });

  it('reports each error of the configuration with its line', async () => {
    const { code, stderr } = await run('up', { 'devcluster.yml': 'version: 1\nnodez: 3\nruntime: dokcer\n' });
    expect(code).toBe(exitCodes.usage);
    expect(stderr).toContain("devcluster.yml:2: nodez: unknown key 'nodez' (did you mean 'nodes'?)");
    expect(stderr).toContain('devcluster.yml:3: runtime');
  });

  it("names the variable for a state folder that can't be written", async () => {
    const project = await createProject({ 'no-folder': '' });
    const env = { XDG_STATE_HOME: join(project.cwd, 'no-folder') };
    expect(await runFailing(withVariables(project, env), 'up', '--runtime', 'process')).toMatchObject({
      exitCode: exitCodes.missing,
      code: 'STATE_NOT_WRITABLE',
      hint: expect.stringContaining('XDG_STATE_HOME'),
    });
  });

  it('starts nothing if an app of the configuration is invalid', async () => {
    const project = await createProject({ 'devcluster.yml': { apps: ['broken.json'] }, 'broken.json': '{"id":' });
    expect(await runFailing(project, 'up', '--runtime', 'process')).toMatchObject({
      exitCode: exitCodes.usage,
      message: expect.stringContaining('broken.json is not JSON'),
    });
    expect(JSON.parse((await runCommand(project, ['list', '--json'])).stdout)).toEqual([]);
  });
});

it("`generate kubernetes` converts the project's `apps` from any of its folders, without patches", async () => {
  const define = (id: string) => JSON.stringify({ id, container: { docker: { image: `${id}:1` } } });
  const project = await createProject({
    'devcluster.yml': `apps: [web.json, { command: cat api.txt }]
patches: [{ app: /web, set: { container.docker.image: patched } }]`,
    'web.json': define('web'),
    'api.txt': define('api'),
  });
  const folder = join(project.cwd, 'docs');
  await mkdir(folder);
  const environment = { ...project.env, PATH: process.env.PATH ?? '' };
  const { stdout, stderr } = await runInProcess({ folder, environment }, ['generate', 'kubernetes']);
  expect(stdout.match(/(?<=image: )\S+/g)?.sort(), stderr).toEqual(['api:1', 'web:1']);
});

describe('`generate kubernetes` says that `variables` are only for the own cluster', () => {
  const files = {
    'devcluster.yml': 'variables: { TAG: v7, COUNT: 1 }',
    'tag.json': '{"id": "/a", "container": {"docker": {"image": "web:$TAG"}}}',
    'count.json': '{"id": "/a", "instances": $COUNT}',
  };

  it('in a warning', async () => {
    const project = await createProject(files);
    expect(await runCommand(project, ['generate', 'kubernetes', join(project.cwd, 'tag.json')])).toMatchObject({
      code: exitCodes.ok,
      stdout: expect.stringContaining('web:$TAG'),
      stderr: expect.stringContaining('tag.json:1: $TAG has a value in devcluster.yml, which is only for your own'),
    });
  });

  it("in the hint for a file that isn't JSON without them", async () => {
    const project = await createProject(files);
    expect(await runFailing(project, 'generate', 'kubernetes', join(project.cwd, 'count.json'))).toMatchObject({
      code: 'NOT_A_DEFINITION',
      hint: expect.stringContaining('only for your own cluster'),
    });
  });
});

describe('`generate config`', () => {
  it('writes a configuration that is accepted, and never overwrites it', async () => {
    const project = withVariables(await createProject(), { DEVCLUSTER_RUNTIME: 'process' });
    const generate = (...args: string[]) => runCommand(project, ['generate', 'config', ...args]);
    const file = join(project.cwd, 'made.yml');
    expect((await generate('-o', file)).code).toBe(exitCodes.ok);
    expect(JSON.parse((await generate('--config', file, '--json')).stdout).nodes).toMatchObject([{ ports: 100 }]);
    expect((await generate('-o', file)).code).not.toBe(exitCodes.ok);
  });

  // Docker may have a lower default, which the file would override.
  it.each([
    ['process', true],
    ['auto', false],
  ])('for the runtime %s has the number of ports: %s', async (runtime, hasPorts) => {
    const project = withVariables(await createProject(), { DEVCLUSTER_RUNTIME: runtime });
    expect((await runCommand(project, ['generate', 'config'])).stdout.includes('ports: 100')).toBe(hasPorts);
  });
});

it.each(['bash', 'zsh', 'fish'])('`completion %s` prints a script with the commands', async (shell) => {
  expect((await run(`completion ${shell}`)).stdout).toContain('restart-app');
});
