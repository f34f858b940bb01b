// Runs examples/stack with a real PostgreSQL: by `up`, from vitest, and with pytest under `run`.

import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { deadlineMs } from '../support/deadline.ts';
import { block } from '../support/manual.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace, nodeImage } from './cluster.ts';
import { makePostgresImage, postgresVersion } from './guide-images.ts';
import { copyStackExample, driver, pytest, removeStackImages } from './stack-example.ts';
import { engineAnswers, testEngine } from './test-engine.ts';

const title = 'examples/stack';
const none =
  skipped(await engineAnswers(), title, 'no Docker engine answers') ||
  skipped(postgresVersion !== undefined && pytest !== undefined, title, 'install postgresql and pytest') ||
  skipped(existsSync(driver), title, 'run `npm install --prefix test/runners`');

const docker = (...args: string[]) => `${execFileSync('docker', args)}`.split('\n').filter(Boolean);

describe.skipIf(none)(title, () => {
  let workspace: DockerWorkspace;
  let baseImage: string;
  let example: ReturnType<typeof copyExample>;

  function copyExample(name: string) {
    const folder = join(workspace.folder, name);
    copyStackExample(folder, workspace.cluster, baseImage);
    return { ...workspace.with({ folder }), folder };
  }

  /** Lists the containers, networks and volumes of this test's temporary clusters. */
  function listLeftovers(): string[] {
    const format = '--format={{.Label "devcluster.folder"}}';
    const folders = [
      docker('ps', '--all', format),
      docker('network', 'ls', format),
      docker('volume', 'ls', format),
    ].flat();
    return folders.filter((each) => each.startsWith(workspace.stateHome) && !each.endsWith(workspace.cluster));
  }

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    baseImage = await nodeImage(workspace);
    await makePostgresImage(testEngine);
    example = copyExample('sound');
    await example.spawn('up', '--json').json();
  });
  afterAll(async () => {
    await workspace?.close();
    if (workspace) removeStackImages(workspace.cluster);
  });

  it("serves `up`, and the manual's test and pytest at once beside it, each with its own rows", async () => {
    const { folder, spawn } = example;
    expect(readFileSync(join(folder, 'notes.test.js'), 'utf8').trim()).toBe(block('stackTest').trim());
    const script =
      "import postgres from 'postgres'; console.log((await postgres(process.env.DATABASE_URL)`table notes`).count); process.exit()";
    const countRows = ['node', '--input-type=module', '-e', script];
    const call = `cluster.run(${JSON.stringify(countRows)}, { app: '/web' })`;
    appendFileSync(
      join(folder, 'notes.test.js'),
      `test('a job', async () => expect(await ${call}).toEqual({ exitCode: 0, stdout: '1\\n', stderr: '' }));`,
    );
    const limits = [`--testTimeout=${deadlineMs}`, `--hookTimeout=${deadlineMs}`];
    const env = { ...workspace.environment, NO_COLOR: '1' };
    const [vitest, python] = await Promise.all([
      promisify(execFile)(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...limits], { cwd: folder, env }),
      spawn('run', '--', pytest!).ended,
    ]);
    expect(vitest.stdout).toContain('2 passed');
    expect(python.stdout, python.stderr).toContain('1 passed');
    expect(await spawn('job', 'run', '--app', '/web', '--json', '--', ...countRows).json()).toMatchObject({
      stdout: '0\n',
    });
    expect(listLeftovers()).toEqual([]);
  });

  it('responds with a 500 while the database is stopped, and recovers without a restart', {
    tags: ['release'],
  }, async () => {
    const { run, spawn } = example;
    const { MARATHON_URL } = await run('env', '--json').json<{ MARATHON_URL: string }>();
    const fetchApp = async () => ((await (await fetch(`${MARATHON_URL}/v2/apps/web`)).json()) as { app: AppInfo }).app;
    const { tasks, healthChecks } = await fetchApp();
    const { id, ports } = tasks![0]!;
    const fetchStatus = async (path: string) => (await fetch(`http://127.0.0.1:${ports[0]}${path}`)).status;
    expect(await fetchStatus('/notes')).toBe(200);

    await run('stop', '/catalog/postgres', '--json').json();
    expect(await fetchStatus('/notes')).toBe(500);
    expect(await fetchStatus(healthChecks![0]!.path!)).toBe(200);
    await expect.poll(async () => (await spawn('logs', '/web').ended).stdout).toMatch(/Error: .*E[A-Z_]{4,}/);

    await run('start', '/catalog/postgres', '--json').json();
    await expect.poll(() => fetchStatus('/notes')).toBe(200);
    expect((await fetchApp()).tasks).toMatchObject([{ id }]);
  });

  it('leaves nothing behind after Ctrl-C during a migration', { tags: ['release'] }, async () => {
    const slow = copyExample('slow');
    appendFileSync(join(slow.folder, 'web/migrate.js'), 'setInterval(() => {}, 1000);');
    const name = `${workspace.cluster}-slow`;
    const interrupted = slow.spawn('-c', name, 'run', '--', 'true');
    const listCommands = async () => docker('ps', '--no-trunc', `--filter=label=devcluster.cluster=${name}`).join();
    await expect.poll(listCommands).toContain('migrate.js');
    expect(listLeftovers()).not.toEqual([]);
    interrupted.child.kill('SIGINT');
    expect((await interrupted.ended).code).toBe(130);
    expect(listLeftovers()).toEqual([]);
    expect(await listCommands()).not.toContain(name);
  });
});
