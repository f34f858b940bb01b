import { expect, it, onTestFinished } from 'vitest';
import { createWorkplace } from './devcluster.ts';

it('`down` says whether data is kept or removed', async () => {
  const place = await createWorkplace();
  onTestFinished(place.close);
  await place.json('up', '--nodes', '1', '--only', 'zookeeper');
  expect((await place.run('down', '--keep-data')).stdout).toContain('Its data is kept for the next `up`.');
  expect((await place.run('down')).stdout).toBe(`The kept data of '${place.cluster}' is removed.\n`);
  expect((await place.run('down')).stdout).toBe(`There was no cluster '${place.cluster}'.\n`);
});
