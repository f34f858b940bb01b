/** @module-tag extended */
import { spawnSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { pretendNode } from '../../support/other-node.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** The package as npm sees it before it has installed anything. */
let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-packaging-'));
  const scripts = ['prepare.mjs', 'parts.mjs', 'bundling', 'release/packed.mjs'].map((name) => `scripts/${name}`);
  for (const path of ['package.json', 'bin', ...scripts])
    await cp(join(root, path), join(folder, path), { recursive: true });
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const run = (script: string, args: string[] = [], env = {}) =>
  spawnSync(process.execPath, [join(folder, 'scripts', script), ...args], { cwd: folder, encoding: 'utf8', env });

/** Puts an npm into the folder that prints its arguments, and the folders that the real one would build. */
async function fakeNpm(): Promise<void> {
  await writeFile(join(folder, 'npm'), '#!/bin/sh\necho "$@"\n', { mode: 0o755 });
  await mkdir(join(folder, 'dist/types'), { recursive: true });
}

it('names --install-links when npm would link a global installation from git', () => {
  const { status, stdout, stderr } = run('prepare.mjs', [], { npm_config_global: 'true', npm_command: 'install' });
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
  expect(stderr).toMatch(/^To install .* add --install-links\. In a clone, .* `npm install --global \.`\n$/);
});

it('installs its own build tools for a global installation with --install-links', async () => {
  await fakeNpm();
  const env = { npm_config_global: 'true', npm_config_install_links: 'true', npm_command: 'install', PATH: folder };
  const { status, stdout } = run('prepare.mjs', [], env);
  expect(status).toBe(0);
  expect(stdout).toMatch(/^ci --global=false --prefix \. --include=dev --ignore-scripts.*\nrun --silent build/);
});

it('builds again only after a source or the version of Node.js has changed', async () => {
  await fakeNpm();
  await mkdir(join(folder, 'node_modules/esbuild'), { recursive: true });
  const builds = (env = {}) => run('prepare.mjs', [], { ...env, PATH: folder }).stdout.includes('build');
  expect([builds(), builds()]).toEqual([true, false]);
  for (const sources of ['src', 'servers/mesos/src', 'common/support/src']) {
    await mkdir(join(folder, sources), { recursive: true });
    await writeFile(join(folder, sources, 'new.ts'), '');
    expect([builds(), builds()], sources).toEqual([true, false]);
  }
  expect(builds(await pretendNode(folder, { version: '99.1.0' }))).toBe(true);
});

it('says what to run when the build tools are missing', () => {
  const { status, stderr } = run('prepare.mjs', [], { npm_command: 'pack' });
  expect(status).toBe(1);
  expect(stderr).toMatch(/^The tools .* Run `npm ci --include=dev` in .*\n$/);
});

it('lets npx start the command when the build tools are missing', () => {
  expect(run('prepare.mjs', [], { npm_command: 'exec' }).status).toBe(0);
});

it.each(['up', '--version'])('says how to build a clone in which `%s` is run', (argument) => {
  const { status, stdout, stderr } = run('../bin/devcluster.js', [argument]);
  expect({ status, stdout }).toEqual({ status: 3, stdout: '' });
  expect(stderr).toMatch(/^error: devcluster isn't built in .*\nhint: Run `npm ci && npm run prepare` .*\n$/);
});

it('recommends a packed file when an installation has neither a build nor sources', async () => {
  await rm(join(folder, 'scripts'), { recursive: true });
  const { error } = JSON.parse(run('../bin/devcluster.js', ['list', '--json']).stdout);
  expect(error).toMatchObject({ code: 'NOT_BUILT', hint: expect.stringContaining('npm pack') });
});

it.each([{ NODE_ENV: 'production' }, { npm_config_omit: 'optional' }])(
  'installs the build tools with %o',
  async (variables) => {
    await cp(join(root, '.npmrc'), join(folder, '.npmrc'));
    const manifest = { devDependencies: { tool: 'file:tool' }, optionalDependencies: { binary: 'file:binary' } };
    await writeFile(join(folder, 'package.json'), JSON.stringify(manifest));
    for (const name of ['tool', 'binary']) {
      await mkdir(join(folder, name));
      await writeFile(join(folder, name, 'package.json'), JSON.stringify({ name, version: '1.0.0' }));
    }
    spawnSync('npm', ['install', '--offline', '--install-links'], {
      cwd: folder,
      env: { ...process.env, ...variables },
    });
    expect(await readdir(join(folder, 'node_modules'))).toEqual(expect.arrayContaining(['tool', 'binary']));
  },
);

it("asks Yarn to unpack the package, since a node's program can't start from a zip file", async () => {
  expect(JSON.parse(await readFile(join(folder, 'package.json'), 'utf8')).preferUnplugged).toBe(true);
});

it('refuses to build with a Node.js that is too old', async () => {
  const env = await pretendNode(folder, { version: '20.20.2' });
  const error = /^error: devcluster needs Node\.js 26\.15 or newer, but this is 20\.20\.2 .*\nhint: .*\n$/;
  expect(run('prepare.mjs', [], env)).toMatchObject({ status: 3, stderr: expect.stringMatching(error) });
  expect(run('prepare.mjs', [], { ...env, npm_command: 'exec' }).status, 'under npx').toBe(0);
  expect(run('../bin/devcluster.js', ['up'], env).stderr).toMatch(error);
});

it.each(['README.md', 'docs/start/installing.md'])('names the required version of Node.js in %s', async (page) => {
  const { engines } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
  expect(await readFile(join(root, page), 'utf8')).toContain(`Node.js ${engines.node.replace('>=', '')} or newer`);
});

it('leaves out the script that npm would warn about at each installation, while it is packed', async () => {
  const text = () => readFile(join(folder, 'package.json'), 'utf8');
  const original = await text();
  // Two may pack at the same time.
  for (const _ of [1, 2]) expect(run('release/packed.mjs', ['before']).status).toBe(0);
  expect(JSON.parse(await text()).scripts).not.toHaveProperty('prepare');
  for (const _ of [1, 2]) expect(run('release/packed.mjs', ['after']).status).toBe(0);
  expect(await text()).toBe(original);
});
