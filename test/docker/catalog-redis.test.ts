import { execFileSync } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { hasDatabases } from '../integration/saved-databases.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { makeRedisImage, standInVersion } from './guide-images.ts';
import { engineAnswers, testEngine } from './test-engine.ts';

const title = "the catalog's Redis in Docker";
const none = skipped(hasDatabases && (await engineAnswers()), title, 'no Docker, git, postgresql or redis-server');

it.skipIf(none)(`${title} takes any password, or none, and keeps its data`, { tags: ['release'] }, async () => {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  await makeRedisImage(testEngine);
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  async function addWithPassword(password: string): Promise<URL> {
    const settings = ['--set', `version=${standInVersion}`, '--set', `password=${password}`];
    const { urls } = await workspace
      .run('catalog', 'add', 'redis', ...settings, '--json')
      .json<{ urls: { here: string } }>();
    return new URL(urls.here);
  }
  const query = ({ hostname, port }: URL, password: string | undefined, ...command: string[]) =>
    execFileSync('redis-cli', ['-h', hostname, '-p', port, ...command], {
      env: { ...process.env, REDISCLI_AUTH: password },
      encoding: 'utf8',
    }).trim();

  const password = `it's $a "b" \\n`;
  const url = await addWithPassword(password);
  expect(query(url, undefined, 'ping')).toContain('NOAUTH');
  expect(query(url, password, 'set', 'cart', 'apples')).toBe('OK');
  expect(query(await addWithPassword(''), undefined, 'get', 'cart')).toBe('apples');
});
