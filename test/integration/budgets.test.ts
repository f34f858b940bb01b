import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { until } from '../support/eventually.ts';
import { createWorkplace, type Workplace } from './devcluster.ts';
import { call, callJson } from './in-process.ts';

describe('a cluster with budgets', () => {
  let place: Workplace;
  const files = async (name: string) => {
    const data = join(place.stateHome, 'devcluster');
    const all = await readdir(data, { recursive: true, withFileTypes: true });
    return all.filter((file) => file.name === name).map((file) => join(file.parentPath, name));
  };

  beforeAll(async () => {
    place = await createWorkplace();
    await writeFile(join(place.folder, 'devcluster.yml'), 'nodes: 1\nsamples: false\nbudgets: { output: 1 }\n');
    const app = {
      id: '/data/noisy',
      role: 'data',
      cmd: 'echo kept >data/treasure; touch running; seq 1000000 1400000; sleep 600',
      container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
    };
    await writeFile(join(place.folder, 'app.json'), JSON.stringify(app));
    await callJson(place, 'up');
    await callJson(place, 'deploy', 'app.json');
  });
  afterAll(() => place.close());

  it('keeps the newest output, and logs says that older output was dropped', async () => {
    const { stdout } = await until(
      () => place.run('logs', '/data/noisy'),
      ({ stdout }) => stdout.includes('dropped') && stdout.endsWith(' 1400000\n'),
    );
    expect(stdout).toMatch(/^data_noisy\.\w+ +devcluster: older output was dropped \([\d.]+ MB of stdout\)/);
    expect(stdout.includes('\0')).toBe(false);
  });

  it('loses ended sandboxes by prune, but only with consent, and never a volume', async () => {
    expect((await place.run('job', 'run', '--', 'touch', 'ended')).code).toBe(0);
    const listed = await call(place, 'prune', '--json');
    expect([listed.code, JSON.parse(listed.stdout)]).toEqual([0, { removed: [], failed: [] }]);
    expect((await call(place, 'prune')).stderr).toMatch(/1 sandbox of an ended task.*\n.*prune --yes/);
    expect(await files('ended')).toHaveLength(1);

    const sandboxes = [{ name: place.cluster, count: 1, failures: [] }];
    expect(await callJson(place, 'prune', '--yes')).toMatchObject({ removed: [], failed: [], sandboxes });
    expect([await files('ended'), await files('running')]).toEqual([[], [expect.any(String)]]);

    await place.json('down', '--keep-data');
    expect((await call(place, 'prune', '--yes')).stdout).toMatch(/^Removed \d+ sandbox/);
    expect(await files('running')).toEqual([]);
    const [treasure = ''] = await files('treasure');
    expect(await readFile(treasure, 'utf8')).toBe('kept\n');
  });
});
