import { expect, test } from 'vitest';
import { makeChange } from '../../../src/embedded/marathon/core/changes.ts';
import { stored } from '../../../src/embedded/marathon/core/inputs.ts';
import { settle } from '../../../src/embedded/marathon/core/turn.ts';
import { readGroupUpdate, updateGroup } from '../../../src/embedded/marathon/model/group-update.ts';
import { atOnce } from '../../../src/support/turns.ts';
import { accepted, config, t0 } from '../marathon-model/make.ts';
import { lead } from './leading.ts';

const count = 200;
const body = { apps: Array.from({ length: count }, (_, i) => ({ id: `app-${i}`, cmd: 'sleep 1000', instances: 1 })) };

test('a large change yields after each app, and modifies the state only at its end', () => {
  const { marathon } = lead();
  const before = marathon.root;
  const update = accepted(atOnce(readGroupUpdate(body, '/large', { config, root: before, now: t0 })));
  const work = makeChange(marathon, {
    id: '/large',
    apply: (root, now) => updateGroup('/large', update, { config, root, now }, () => undefined),
  });
  let parts = 0;
  for (let next = work.next(); !next.done; next = work.next()) {
    parts++;
    expect([marathon.root === before, marathon.deployments.size]).toEqual([true, 0]);
  }
  expect(parts).toBeGreaterThan(count);
  expect(marathon.specs.size).toBe(count);

  // Its deployment takes several turns too, when time passes with every step.
  stored(marathon, marathon.afterStore.length);
  let time = 0;
  marathon.sources.monotonic = () => time++;
  let turns = 1;
  while (settle(marathon)) turns++;
  expect(turns).toBeGreaterThan(10);
  expect(marathon.queue.size).toBe(count);
});
