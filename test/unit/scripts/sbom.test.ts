import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { createGunzip } from 'node:zlib';
import { build } from 'esbuild';
import { execaNode } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
// @ts-expect-error: a script without declarations
import { bundledPackages } from '../../../scripts/bundling/bundled-packages.mjs';
// @ts-expect-error: a script without declarations
import { writeSbom } from '../../../scripts/bundling/sbom.mjs';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
let root: string;
let sbom: string;

async function addPackage(folder: string, name: string, version: string, code: string) {
  await mkdir(join(root, folder), { recursive: true });
  await writeFile(join(root, folder, 'package.json'), JSON.stringify({ name, version, license: 'MIT' }));
  await writeFile(join(root, folder, 'index.js'), code);
}

const purlsIn = async (file: string): Promise<string[]> =>
  JSON.parse(await readFile(file, 'utf8')).components.map(({ purl }: { purl: string }) => purl);

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'sbom-'));
  sbom = join(root, 'sbom.cdx.json');
  await addPackage('.', 'app', '0.1.0', `import '@scope/a'; import 'b'; import 'c'; import 'shaken';`);
  await addPackage('node_modules/@scope/a', '@scope/a', '1.0.0', `import 'c'; console.log('a');`);
  await addPackage('node_modules/@scope/a/node_modules/c', 'c', '1.0.0', `console.log('c');`);
  await addPackage('node_modules/b', 'b', '1.0.0', `import 'c'; console.log('b');`);
  await addPackage('node_modules/b/node_modules/c', 'c', '1.0.0', `console.log('c');`);
  await addPackage('node_modules/c', 'c', '2.0.0', `console.log('c');`);
  await addPackage('node_modules/shaken', 'shaken', '1.0.0', 'export const unused = 1;');
  await addPackage('node_modules/tool', 'tool', '1.0.0', `console.log('tool');`);
  const options = { absWorkingDir: root, entryPoints: ['index.js'], bundle: true, write: false, metafile: true };
  await writeSbom(root, await bundledPackages(root, [(await build(options)).metafile]), sbom);
});
afterAll(() => rm(root, { recursive: true, force: true }));

it('lists each version of a package with code in the bundle, once', async () => {
  expect(await purlsIn(sbom)).toEqual([
    'pkg:npm/%40scope/a@1.0.0',
    'pkg:npm/c@1.0.0',
    'pkg:npm/b@1.0.0',
    'pkg:npm/c@2.0.0',
  ]);
});

it("is built with the console's packages, without tools, stubbed packages or URLs", async () => {
  const built = join(repository, 'dist/sbom.cdx.json');
  const names = (await purlsIn(built)).map((purl) => decodeURIComponent(purl.replace(/^pkg:npm\/|@.*/g, '')));
  for (const name of ['dockerode', 'zod', 'preact', '@xterm/xterm', '@fontsource-variable/inter'])
    expect(names).toContain(name);
  for (const name of ['esbuild', 'vitest', 'ssh2']) expect(names).not.toContain(name);
  expect(await readFile(built, 'utf8')).not.toContain('://');
});

it('is audited exactly, and an advisory fails the audit', { tags: ['slow'] }, async () => {
  const advisory = { id: 1, title: 'Made-up flaw', url: '', severity: 'low', vulnerable_versions: '<2.0.0' };
  let audited: Record<string, string[]> = {};
  const registry = createServer(async (request, response) => {
    if (!request.url?.endsWith('/advisories/bulk')) return void response.writeHead(404).end('{}');
    audited = (await json(request.pipe(createGunzip()))) as typeof audited;
    response.end(JSON.stringify({ c: [advisory] }));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void registry.close());
  await once(registry, 'listening');

  const { exitCode, stdout } = await execaNode(join(repository, 'scripts/release/audit.mjs'), [sbom], {
    reject: false,
    extendEnv: false,
    env: {
      PATH: process.env.PATH ?? '',
      HOME: root,
      npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
      npm_config_noproxy: '127.0.0.1',
      npm_config_offline: 'true',
      npm_config_update_notifier: 'false',
    },
  });
  audited.c?.sort();
  expect(audited).toEqual({ '@scope/a': ['1.0.0'], b: ['1.0.0'], c: ['1.0.0', '2.0.0'] });
  expect(stdout).toContain('Made-up flaw');
  expect(exitCode).toBe(1);
});
