import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { InstalledEntry } from '../../src/features/catalog/installed.ts';
import { skippedWithout } from '../support/skipped.ts';
import { it } from './fixture.ts';

const redis = fileURLToPath(new URL('../../templates/catalog/redis', import.meta.url));

it.skipIf(skippedWithout('redis-server', 'the ports of entries'))(
  'gives each entry its own port when they are added at once, in the order of the list',
  async ({ workspace }) => {
    for (const name of ['cache', 'fixed', 'queue', 'sessions'])
      await cp(redis, join(workspace.folder, name), { recursive: true });
    // The cluster has an address of its own, so the port isn't shared with other tests.
    const catalog = '[./cache, redis, { entry: ./fixed, options: { port: 6380 } }]';
    await writeFile(join(workspace.folder, 'devcluster.yml'), `nodes: 1\nparallel: true\ncatalog: ${catalog}\n`);
    await workspace.run('up', '--no-samples', '--json').json();
    await Promise.all(
      ['./queue', './sessions'].map((entry) => workspace.spawn('catalog', 'add', entry, '--json').json()),
    );
    const rows = await workspace.run('catalog', '--json').json<{ added: InstalledEntry[] }[]>();
    const urls = new Map(rows.flatMap(({ added }) => added).map(({ id, urls }) => [id, urls!.inCluster]));
    const ports = ['cache', 'redis', 'fixed', 'queue', 'sessions'].map((name) =>
      Number(new URL(urls.get(`/catalog/${name}`)!).port),
    );
    expect(new Set(ports).size).toBe(5);
    expect(ports[0]).toBeLessThan(ports[1]!);
  },
);
