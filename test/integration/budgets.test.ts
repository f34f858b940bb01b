import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { listTree } from '#support/files/list-tree';
import { until } from '../support/eventually.ts';
import { createHealthChecks } from './health-checks.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

describe('a cluster with budgets', () => {
  let workspace: Workspace;
  const files = async (name: string) => {
    const data = join(workspace.stateHome, 'devcluster');
    const all = await listTree(data);
    return all.filter(({ dirent }) => dirent.name === name).map(({ path }) => join(data, path));
  };

  beforeAll(async () => {
    workspace = await createWorkspace();
    await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: 1\nsamples: false\nbudgets: { output: 1 }\n');
    const app = {
      id: '/data/noisy',
      role: 'data',
      cmd: 'echo kept >data/treasure; touch running; seq 1000000 1400000; sleep 100000',
      healthChecks: createHealthChecks('test -e running'),
      container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
    };
    await writeFile(join(workspace.folder, 'app.json'), JSON.stringify(app));
    await workspace.run('up', '--json').json();
    await workspace.run('deploy', 'app.json', '--json').json();
  });
  afterAll(() => workspace.close());

  it('keeps the newest output, and logs says that older output was dropped', async () => {
    const { stdout } = await until(
      () => workspace.spawn('logs', '/data/noisy'),
      ({ stdout }) => stdout.includes('dropped') && stdout.endsWith(' 1400000\n'),
    );
    expect(stdout).toMatch(/^data_noisy\.\w+ +devcluster: older output was dropped \([\d.]+ MB of stdout\)/);
    expect(stdout.includes('\0')).toBe(false);
  });

  it('loses ended sandboxes by prune, but only with consent, and never a volume', async () => {
    // The sandboxes of other tests' jobs must not be counted.
    await workspace.run('prune', '--yes', '--json').json();
    expect((await workspace.spawn('job', 'run', '--', 'touch', 'ended')).code).toBe(0);
    const listed = await workspace.run('prune', '--json');
    expect([listed.code, JSON.parse(listed.stdout)]).toEqual([0, { removed: [], failed: [] }]);
    expect((await workspace.run('prune')).stderr).toMatch(/1 sandbox of an ended task.*\n.*prune --yes/);
    expect(await files('ended')).toHaveLength(1);

    const sandboxes = [{ name: workspace.cluster, count: 1, failures: [] }];
    expect(await workspace.run('prune', '--yes', '--json').json()).toMatchObject({
      removed: [],
      failed: [],
      sandboxes,
    });
    expect([await files('ended'), await files('running')]).toEqual([[], [expect.any(String)]]);

    onTestFinished(async () => void (await workspace.run('up', '--json').json()));
    await workspace.spawn('down', '--keep-data', '--json').json();
    expect((await workspace.run('prune', '--yes')).stdout).toMatch(/^Removed \d+ sandbox/);
    expect(await files('running')).toEqual([]);
    const [treasure = ''] = await files('treasure');
    expect(await readFile(treasure, 'utf8')).toBe('kept\n');
  });

  describe('`job run`', () => {
    const pipeline = (job: string, reader: string) => {
      const script = `{ "$0" "$1" job run -q -- sh -c "$2"; echo "exit $?" >&2; } | { ${reader}; }`;
      const options = { cwd: workspace.folder, env: workspace.environment };
      return promisify(execFile)('sh', ['-c', script, process.execPath, bin, job], options);
    };

    it('delivers binary output beyond the budget to a reader that only begins when the job is done', async () => {
      const [dump, done] = [join(workspace.folder, 'dump'), join(workspace.folder, 'dumped')];
      // The last byte begins a character of UTF-8.
      await writeFile(dump, Buffer.concat([randomBytes(8 << 20), Buffer.from([0xe2])]));
      const reader = `until [ -e '${done}' ]; do sleep 0.1; done; cmp - dump && echo same`;
      expect(await pipeline(`cat '${dump}'; touch '${done}'`, reader)).toEqual({
        stdout: 'same\n',
        stderr: 'exit 0\n',
      });
    });

    it("fails if the file for its output can't take the last bytes", async () => {
      const script = `ulimit -f 1; trap '' XFSZ; exec "$0" "$1" job run -q -- printf %5000s x >limited`;
      const options = { cwd: workspace.folder, env: workspace.environment };
      await expect(promisify(execFile)('sh', ['-c', script, process.execPath, bin], options)).rejects.toMatchObject({
        code: 7,
        stderr: expect.stringMatching(/^error: The job's output is incomplete.*EFBIG/),
      });
    });

    it('lets a job finish whose reader has gone', async () => {
      const gone = join(workspace.folder, 'gone');
      // The pause gives a command that would kill the job the time to do so.
      const job = `until [ -e '${gone}' ]; do sleep 0.1; done; echo a; sleep 1; echo migrated >&2`;
      expect((await pipeline(job, 'exec <&-; touch gone')).stderr).toBe('migrated\nexit 0\n');
    });
  });
});
