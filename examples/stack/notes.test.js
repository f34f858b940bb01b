import { useCluster } from 'devcluster/vitest';
import { expect, test } from 'vitest';

const cluster = await useCluster({ config: 'devcluster.yml' });

test('a note is stored', async () => {
  const notes = new URL('/notes', await cluster.url('/web'));
  await fetch(notes, { method: 'POST', body: 'buy milk' });
  expect(await (await fetch(notes)).json()).toEqual(['buy milk']);
});
