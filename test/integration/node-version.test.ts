import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, transform } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pretendNode } from '../support/other-node.ts';
import { bin } from './workspace.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const require = createRequire(import.meta.url);
const message = /devcluster needs Node\.js 26\.15 or newer, but this is 20\.20\.2 \(.*node\)/;

let folder: string;
let env: NodeJS.ProcessEnv;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'node-version-'));
  env = { XDG_STATE_HOME: folder, ...(await pretendNode(folder, { version: '20.20.2' })) };
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const node = (...args: string[]) => spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' });

describe('with a Node.js that is too old', () => {
  it('the command says so, and exits with 3', () => {
    const { status, stdout, stderr } = node(bin, 'list');
    expect({ status, stdout }).toEqual({ status: 3, stdout: '' });
    expect(stderr).toMatch(new RegExp(`^error: ${message.source}\nhint: Install .*\n$`));
  });

  it('the command prints the error as JSON', () => {
    const { status, stdout, stderr } = node(bin, 'list', '--json');
    expect({ status, stderr }).toEqual({ status: 3, stderr: '' });
    expect(JSON.parse(stdout).error).toMatchObject({
      code: 'NODE_UNSUPPORTED',
      message: expect.stringMatching(message),
      details: { version: '20.20.2' },
    });
  });

  it('the command still prints its version', () => {
    expect(node(bin, '--version')).toMatchObject({ status: 0, stdout: `${require('../../package.json').version}\n` });
  });

  it.each([
    ...['', '/vitest', '/vitest/global-setup', '/node-test', '/global-setup'].map((at) => `import('devcluster${at}')`),
    ...['', '/global-setup'].map((at) => `require('devcluster${at}')`),
  ])('%s fails with the same error', (load) => {
    const { stdout } = node('-e', `(async () => ${load})().catch((e) => console.log(e.code, e.message))`);
    expect(stdout).toMatch(new RegExp(`^NODE_UNSUPPORTED ${message.source}\nHint: Install`));
  });
});

describe.each(['cli.cjs', 'node-host.cjs'])('the code cache of %s', (loader) => {
  /** Runs the loader until it compiles its bundle, and returns whether it has offered V8 a cache. */
  function offersCache(pretence: string): boolean {
    const program = `${pretence};
      require('node:vm').Script = function (_, { cachedData }) {
        console.log(cachedData !== undefined);
        process.exit();
      };
      require('./dist/${loader}');`;
    return JSON.parse(spawnSync(process.execPath, ['-e', program], { cwd: root, encoding: 'utf8' }).stdout);
  }

  it('is used by the Node.js that has written it', () => {
    const isBuiltByThisNode = readdirSync(join(root, 'dist')).some((name) => name.includes(`.${process.version}-`));
    expect(offersCache('')).toBe(isBuiltByThisNode);
  });

  it.each([
    ['version', "Object.defineProperty(process, 'version', { value: 'v20.0.0' })"],
    ['platform', "Object.defineProperty(process, 'platform', { value: 'aix' })"],
    ['build', "process.execPath = '/bin/sh'"],
  ])('is left alone by another %s of Node.js', (_, pretence) => {
    expect(offersCache(pretence)).toBe(false);
  });
});

describe('what old versions read', () => {
  const modules = readdirSync(join(root, 'dist'), { recursive: true, encoding: 'utf8' })
    .filter((name) => /^(chunks\/)?[^/]+\.js$/.test(name))
    .map((name) => join('dist', name));

  it.each([
    ['node8', ['bin/devcluster.js', 'bin/node-version.js', 'dist/fixture.cjs', 'dist/version-check.cjs']],
    ['node12.17', modules],
    ['node20.17', ['dist/stop-tasks.cjs']],
  ])('has no syntax that %s lacks', async (target, files) => {
    for (const file of files) {
      const source = readFileSync(join(root, file), 'utf8');
      const options = {
        minifyWhitespace: true,
        supported: { 'dynamic-import': true, 'template-literal': true, hashbang: true },
      };
      const [old, current] = await Promise.all([transform(source, { ...options, target }), transform(source, options)]);
      expect(old.code === current.code, file).toBe(true);
    }
  });

  it('imports no built-in module that they may lack', async () => {
    const options = { absWorkingDir: root, outdir: folder, format: 'esm', write: false, metafile: true } as const;
    const { metafile } = await build({ ...options, entryPoints: modules });
    const imported = Object.values(metafile.outputs)
      .flatMap(({ imports }) => imports)
      .filter(({ kind, path }) => kind === 'import-statement' && !path.startsWith('.'));
    expect(new Set(imported.map(({ path }) => path))).toEqual(new Set(['module', 'vitest']));
  });
});

it.each([
  ['9.11.2', false],
  ['24.24.0', false],
  ['26.9.0', false],
  ['26.14.9', false],
  ['26.15.0', true],
  ['27.0.0', true],
  ['100.0.0', true],
])('Node.js %s is in >=26.15: %s', (version, supported) => {
  const { unsupportedNode } = require('../../bin/node-version.js');
  expect(unsupportedNode('>=26.15', version) === undefined).toBe(supported);
});
