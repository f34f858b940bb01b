/** @module-tag release */
import { execFileSync } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import type { ClientRequest } from 'node:http';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { exitCodes } from '#support/errors';
import { type DevclusterError, startCluster } from '../../src/fixture/index.ts';
import { deadlineSeconds } from '../support/deadline.ts';
import { skippedWithout } from '../support/skipped.ts';
import { removeApps } from './cleanup.ts';
import { turnClockBack } from './command-clock.ts';
import { plainApp } from './volume-apps.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

interface Outcome {
  code: number;
  /** Warnings and the error. */
  said: string;
  /** The variables of the app, and the cluster's ZooKeeper. */
  seen?: { env: Record<string, string>; zookeeper: string };
}

const noGit = skippedWithout('git', 'the same definition at every entry point');
let workspace: Workspace;

const git = (...args: string[]) =>
  execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], {
    cwd: workspace.folder,
    encoding: 'utf8',
  });
// Every entry point must give the same warnings, which strict mode would turn into errors.
const settings = { nodes: 1, strict: false, timeouts: { deployment: Number(deadlineSeconds) } };
const unusedSecret = { secrets: { UNUSED: { env: 'NOT_SET' } } };
const configure = (more: object = {}) =>
  writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ samples: false, ...settings, ...more }));

beforeAll(async () => {
  if (noGit) return;
  workspace = await createWorkspace();
  git('init', '-q');
  git('commit', '-qm', 'first', '--allow-empty');
  await configure();
  await workspace.run('up', '--json').json();
});
afterAll(() => workspace?.close());

const printSeen = 'echo "$ZK_HOSTS"; curl -fsS "$MARATHON_URL/v2/apps/$0"';

async function onOwnCluster(id: string, ...args: string[]): Promise<Outcome> {
  const { code, stderr: said } = await workspace.run(...args);
  if (code !== 0) return { code, said };
  const { MARATHON_URL, ZK_HOSTS: zookeeper } = await workspace
    .run('env', '--json')
    .json<{ MARATHON_URL: string; ZK_HOSTS: string }>();
  const { app } = (await (await fetch(`${MARATHON_URL}/v2/apps/${id}`)).json()) as {
    app: { env: Record<string, string> };
  };
  return { code, said, seen: { env: app.env, zookeeper } };
}

const entryPoints: Record<string, (id: string, file: string, more: object) => Promise<Outcome>> = {
  deploy: (id, file) => onOwnCluster(id, 'deploy', file),
  up: (id) => onOwnCluster(id, 'up'),
  async run(id) {
    const { code, stdout, stderr: said } = await workspace.spawn('run', '--', 'sh', '-c', printSeen, id);
    if (code !== 0) return { code, said };
    const [zookeeper = '', response = ''] = stdout.split('\n');
    return { code, said, seen: { env: JSON.parse(response).app.env, zookeeper } };
  },
  async library(id, file, more) {
    const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    try {
      const cluster = await startCluster({ ...settings, ...more, apps: [file], stateHome: workspace.stateHome });
      const app = await cluster.marathon.app(`/${id}`).finally(cluster.stop);
      const seen = { env: app.env as Record<string, string>, zookeeper: cluster.endpoints.zookeeper };
      return { code: 0, said: stderr.mock.calls.join(''), seen };
    } catch (error) {
      return { code: exitCodes[(error as DevclusterError).kind], said: String(error) };
    } finally {
      stderr.mockRestore();
    }
  },
};

/** Lets a deployment's timeout expire at its first check after a task has created the file. */
function timeOutOnceStarted(file: string): void {
  const expireTimeout = turnClockBack();
  const onRequest = (message: unknown) => {
    const { path } = (message as { request: ClientRequest }).request;
    if (path.startsWith('/v2/queue') && existsSync(file)) expireTimeout();
  };
  subscribe('http.client.request.start', onRequest);
  onTestFinished(() => void unsubscribe('http.client.request.start', onRequest));
}

describe.skipIf(noGit).each(Object.entries(entryPoints))('a definition in a file, by %s', (name, enter) => {
  afterEach(() => removeApps(workspace));

  async function deploy(app: string, fields: object, more: object = {}): Promise<Outcome> {
    const id = `${name}-${app}`;
    const file = join(workspace.folder, `${id}.json`);
    await writeFile(file, JSON.stringify(plainApp(id, fields), undefined, 2));
    await configure({ ...more, apps: [file] });
    return enter(id, file, more);
  }

  it('gets the commit and the addresses of its cluster, and a warning about a misspelt field', async () => {
    const env = { COMMIT: '{{git.commit}}', ZK: '{{cluster.zookeeper}}' };
    // A temporary cluster needs no value for a secret that no app uses.
    const more = ['run', 'library'].includes(name) ? unusedSecret : {};
    const { code, said, seen } = await deploy('values', { env, helthChecks: [] }, more);
    expect(code, said).toBe(0);
    expect(seen?.env).toEqual({ COMMIT: git('rev-parse', 'HEAD').trim(), ZK: seen?.zookeeper });
    expect(said.match(/values\.json:\d+: .*helthChecks/g)).toHaveLength(1);
    if (name === 'run') expect(said).toContain("warning: the secret 'UNUSED' can't be read");
  });

  // `run` has a process and a clock of its own. It deploys with the same function as the library.
  if (name !== 'run')
    it('times out after timeouts.deployment, and names what waits longer', async () => {
      const started = join(workspace.folder, `${name}-started`);
      timeOutOnceStarted(started);
      const cmd = `touch '${started}'; exec sleep 100000`;
      const { code, said } = await deploy('slow', { cmd, healthChecks: [{ protocol: 'TCP' }] });
      expect(code).toBe(exitCodes.deployment);
      expect(said).toContain(`is not done after ${deadlineSeconds} s`);
      expect(said).toMatch(
        name === 'deploy' ? /To wait longer, use --timeout/ : /To wait longer, use a larger `timeouts\.deployment`/,
      );
    });

  it('is refused for a missing secret before it is deployed', async () => {
    const { code, said } = await deploy('secret', { env: { PASSWORD: '{{secret.NOPE}}' } });
    expect(code).toBe(exitCodes.usage);
    expect(said).toContain("at /env/PASSWORD: there is no secret 'NOPE'");
  });
});
