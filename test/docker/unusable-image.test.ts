/** @module-tag release */
import { execFile } from 'node:child_process';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { DoctorCheck } from '../../src/cluster/doctor/check.ts';
import type { Result } from '../integration/shell.ts';
import { bin } from '../integration/workspace.ts';
import { pretendNode } from '../support/other-node.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace, nodeImage } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';

const none = skipped(
  process.platform === 'linux' && (await engineAnswers()),
  'a Node.js that fails in an image',
  'it needs Linux and a Docker engine',
);

describe.skipIf(none)('a Node.js that works on this machine, but not in an image', () => {
  /** No other test has a base image with this version. */
  const major = 1000 + process.pid;
  const base = `node:${major}-slim`;
  const problem = `image with this machine's Node.js ${major}.0.0 can't run devcluster: `;
  const made = new Set([base]);
  let workspace: DockerWorkspace;
  let otherNode: Record<string, string>;

  const run = (args: string[], env = {}) => workspace.with({ env: { ...otherNode, ...env } }).spawn(...args);
  async function up(env = {}): Promise<Result> {
    const result = await run(['up', '--no-samples'], env);
    expect(result.code, result.stderr).toBe(0);
    return result;
  }
  const image = async () => (await workspace.inspect('node-1')).Config.Image;
  const finding = async ({ stdout }: Result) =>
    (JSON.parse(stdout).checks as DoctorCheck[]).find(({ name }) => name === 'docker-image');

  let working: string;
  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await writeFile(join(workspace.folder, 'devcluster.yml'), 'version: 1\nnodes: 1\n');
    const execPath = join(workspace.folder, 'node');
    // The script that it runs is not in the image.
    await writeFile(`${execPath}-real`, `#!/bin/sh\nexec '${process.execPath}' "$@"\n`, { mode: 0o755 });
    await writeFile(execPath, `#!/bin/sh\nexec '${execPath}-real' "$@"\n`, { mode: 0o755 });
    otherNode = await pretendNode(workspace.folder, { version: `${major}.0.0`, execPath });
    working = await nodeImage(workspace);
    await testEngine.call('POST', `/images/${working}/tag?repo=node&tag=${major}-slim`);
  });
  afterEach(() => workspace.spawn('down', '--delete-data', '--json').json());
  afterAll(async () => {
    await workspace?.close();
    for (const name of [...made].reverse()) await testEngine.call('DELETE', `/images/${name}`);
  });

  it('makes a new cluster fall back to processes, and doctor says why', async () => {
    const { stderr } = await up({ DEVCLUSTER_RUNTIME: 'auto' });
    expect(stderr).toContain(`Using local processes (an ${problem}`);
    expect(stderr).toMatch(/node-real: (not found|No such file)/);
    expect(await workspace.remains()).toEqual([]);
    expect(await finding(await run(['doctor', '--json']))).toMatchObject({
      state: 'warning',
      title: expect.stringContaining(problem),
      hint: expect.stringContaining(base),
    });
    expect(await finding(await workspace.spawn('doctor', '--json'))).toMatchObject({ state: 'ok' });
  });

  it("is replaced by Node.js' own image if Docker was asked for", async () => {
    const { stderr } = await up();
    made.add(await image());
    expect(stderr).toContain(problem);
    expect(stderr).toContain(`Building the image of the nodes on ${base}`);
  });

  it('leaves an existing cluster its runtime and its image, also with kept data and after an update', async () => {
    const auto = { DEVCLUSTER_RUNTIME: 'auto' };
    expect((await workspace.with({ env: auto }).spawn('up', '--no-samples')).code).toBe(0);
    const { Id } = await workspace.inspect('node-1');
    expect((await up(auto)).stderr).toContain('the cluster keeps its last working one');
    expect(await workspace.inspect('node-1')).toMatchObject({ Id });

    await workspace.spawn('down', '--keep-data', '--json').json();
    await up(auto);
    expect(await image()).toBe(working);

    await workspace.spawn('down', '--keep-data', '--json').json();
    const updated = join(workspace.folder, 'updated');
    await mkdir(updated);
    for (const part of ['bin', 'dist', 'templates', 'package.json'])
      await cp(join(dirname(bin), '..', part), join(updated, part), { recursive: true });
    await writeFile(join(updated, 'templates/samples/added.txt'), 'new');
    const env = { ...workspace.environment, ...otherNode, ...auto };
    const command = [join(updated, 'bin/devcluster.js'), 'up', '--no-samples'];
    const { stderr } = await promisify(execFile)(process.execPath, command, { cwd: workspace.folder, env });
    made.add(await image());
    expect(stderr).toContain('the cluster keeps its last working one');
    const added = ['cat', '/opt/devcluster/templates/samples/added.txt'];
    expect(await testEngine.exec((await workspace.inspect('node-1')).Id, added)).toBe('new');
  });
});
