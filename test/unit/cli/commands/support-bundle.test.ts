import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { fillCatalogValues, markCatalogValues } from '../../../../src/features/definitions/catalog-values.ts';
import { openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, recordCluster, startCommand } from '../recorded-cluster.ts';

/** Writes the bundle of a cluster with one app and one secret, which was replaced once. @returns the text of the unpacked archive */
async function writeBundle(app: object): Promise<string> {
  const project = await createProject();
  const apps = [{ id: '/web', version: '2026-01-01T00:00:00.000Z', labels: { 'devcluster.env': '[]' }, ...app }];
  const responses: Record<string, unknown> = {
    '/v2/apps': { apps },
    '/v2/apps/web/versions': { versions: [] },
    '/v2/pods/::status': [],
    '/state': { frameworks: [], completed_frameworks: [] },
  };
  await recordCluster(project, await startStubServer((path) => ({ json: responses[path] ?? {} })));
  for (const value of ['former/value+', 'stored-value']) await openSecretStore(project, 'test').set('key', value);
  await openSecretStore(project, 'test').set('url', 'postgres://anna:open-tulip@db/shop');
  const file = join(project.cwd, 'bundle.tar.gz');
  const { exitCode, output } = startCommand(project, 'support-bundle', '--output', file);
  expect(await exitCode, output.stderr).toBe(0);
  return gunzipSync(await readFile(file)).toString();
}

it("removes an app's password from a support bundle", async () => {
  const text = await writeBundle({ env: { DB_PASSWORD: 'plain-value', WORKERS: '4' } });
  expect(text).toContain('"WORKERS": "4"');
  expect(text).not.toContain('plain-value');
});

it("removes a stored secret's value from a support bundle", async () => {
  const text = await writeBundle({ cmd: 'serve stored-value' });
  expect(text).toContain('"cmd": "serve ');
  expect(text).not.toContain('stored-value');
});

it('removes the value that a secret had before from a support bundle', async () => {
  const text = await writeBundle({ cmd: 'serve --as=former/value+ now' });
  expect(text).toContain('"cmd": "serve --as=(removed) now"');
});

it('keeps only the scheme, host and port of the URLs in a support bundle', async () => {
  const env = { HOOK: 'https://hooks.example.com:8443/services/q8Zr2LmN4vXk' };
  const text = await writeBundle({ env, cmd: 'curl https://example.com/sesame; echo q8Zr2LmN4vXk' });
  expect(text).toContain('"HOOK": "https://hooks.example.com:8443/(removed)"');
  expect(text).not.toMatch(/sesame|q8Zr2LmN4vXk/);
});

it.each([
  ['percent-encoded', encodeURIComponent('https://hooks.example.com/services/q8Zr2LmN4vXk')],
  ['without a scheme', 'hooks.example.com/services/q8Zr2LmN4vXk'],
])("removes the token of a variable's URL that is %s, also where it stands alone", async (_, url) => {
  const text = await writeBundle({ env: { HOOK: url }, cmd: 'serve q8Zr2LmN4vXk' });
  expect(text).toContain('"HOOK": "(removed)"');
  expect(text).toContain('"cmd": "serve (removed)"');
});

it("removes the token of a command's URL without a scheme, but not an image's name", async () => {
  const container = { docker: { image: 'registry.example.com/team/service2027' } };
  const text = await writeBundle({ cmd: 'curl hooks.example.com/q8Zr2LmN4vXk', container });
  expect(text).toContain('"cmd": "curl hooks.example.com/(removed)"');
  expect(text).toContain(container.docker.image);
});

it("removes a variable's value that looks like nothing special, but not the name of its secret", async () => {
  const text = await writeBundle({
    env: { key: 'sesame', TOKEN: { secret: 'key' } },
    secrets: { key: { source: 'key' } },
    container: { docker: { parameters: [{ key: 'env', value: 'WORD=sesame' }] } },
  });
  expect(text).not.toContain('sesame');
  expect(text).toMatch(/"secret": "key".*"key": "env"/s);
});

it.each([
  ['`{{env.NAME}}`', { 'devcluster.env': '[[["cmd"],6,9]]' }],
  ['a variable from the shell', { 'devcluster.env': '[]', 'devcluster.masked': '[["env","PIN"]]' }],
  ['no label that rules out values from the shell', {}],
])('removes the texts of a definition with %s, however short they are', async (_, labels) => {
  const container = { type: 'DOCKER', docker: { image: 'shop:z_q' } };
  const text = await writeBundle({ labels: { ...labels, x: 'z_q' }, cmd: 'serve z_q', env: { PIN: '739' }, container });
  expect(text).not.toMatch(/z_q|"739"/);
  expect(text).toMatch(/"id": "\/web".*"PIN": "\(removed\)".*"type": "DOCKER"/s);
});

it("removes the password in a secret's URL, and the tokens of other URLs and of checks, where they stand alone", async () => {
  const text = await writeBundle({
    cmd: 'serve open-tulip q8Zr2LmN4vXk',
    fetch: [{ uri: 'https://example.com/q8Zr2LmN4vXk' }],
    healthChecks: [{ path: '/ping?t=w7Yq1KlM3uWj' }],
  });
  expect(text).toContain('"cmd": "serve ');
  expect(text).not.toMatch(/open-tulip|q8Zr2LmN4vXk|w7Yq1KlM3uWj/);
});

it("removes a catalog entry's password from a variable of any name", async () => {
  const app = fillCatalogValues(
    markCatalogValues({ env: { DB: '{{catalog.db.password}}' } }) as object,
    () => 'pe1f0a77',
  );
  expect(await writeBundle(app)).not.toContain('pe1f0a77');
});
