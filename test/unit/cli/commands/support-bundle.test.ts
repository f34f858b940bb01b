import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, recordCluster, startCommand } from '../recorded-cluster.ts';

/** Writes the bundle of a cluster with one app and one stored secret. @returns the text of the unpacked archive */
async function writeBundle(app: object): Promise<string> {
  const project = await createProject();
  const apps = [{ id: '/web', ...app }];
  await recordCluster(project, await startStubServer((path) => ({ json: path === '/v2/apps' ? { apps } : {} })));
  await openSecretStore(project, 'test').set('key', Buffer.from('stored-value'));
  const file = join(project.cwd, 'bundle.tar.gz');
  const { exitCode, output } = startCommand(project, 'support-bundle', '--output', file);
  expect(await exitCode, output.stderr).toBe(0);
  return gunzipSync(await readFile(file)).toString();
}

it("removes an app's password from a support bundle", async () => {
  const text = await writeBundle({ env: { DB_PASSWORD: 'plain-value', DB_NAME: 'orders' } });
  expect(text).toContain('"DB_NAME": "orders"');
  expect(text).not.toContain('plain-value');
});

it("removes a stored secret's value from a support bundle", async () => {
  const text = await writeBundle({ cmd: 'serve stored-value' });
  expect(text).toContain('"cmd": "serve ');
  expect(text).not.toContain('stored-value');
});
