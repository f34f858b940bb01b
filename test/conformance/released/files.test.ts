import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { thisBuild } from '#support/package/build-info';
import { createSecretStore, storedValues } from '../../../src/cluster/data/secret-store.ts';
import { readTargets, writeTargets } from '../../../src/features/targets/targets.ts';
import { readPins } from '../../../src/runtime/docker/images/lock-file.ts';
import { openReleased, releases } from '../../support/released.ts';

describe.each(releases)('of a user of %s', (commit) => {
  const { folder, read, remove } = openReleased(commit);
  afterAll(remove);

  test('the targets are known without the default for all folders, and their file names the build that changes it', async () => {
    const file = join(folder, 'targets.json');
    const list = await readTargets(file);
    // From 0.14.0 on, a default belongs to a folder, and is kept.
    const { defaults } = JSON.parse(read('targets.json'));
    expect(list).toEqual({
      defaults,
      targets: {
        shared: { url: expect.stringMatching(/^http:.*:8080$/), credentials: { user: 'ann', password: 'pass' } },
      },
    });
    await writeTargets(file, list);
    expect(await readTargets(file)).toEqual(list);
    expect(JSON.parse(read('targets.json'))).toEqual({ ...list, writtenBy: thisBuild() });
  });

  test('the secrets are known', async () => {
    const store = createSecretStore(join(folder, 'secrets'));
    expect(await store.list()).toMatchObject([{ name: 'PASSWORD' }]);
    expect(await storedValues(store)).toEqual(['s3cret']);
  });

  test('the lock file pins the same images', async () => {
    expect(await readPins(join(folder, 'devcluster.lock'))).toEqual({ 'zookeeper:3.9': `sha256:${'a'.repeat(64)}` });
  });
});
