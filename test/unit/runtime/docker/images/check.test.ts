import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { checkImage } from '../../../../../src/runtime/docker/images/check.ts';
import { simulateTime } from '../../../../support/fake-time.ts';

function createEngine(wait: () => Promise<unknown>): Docker {
  const container = { start: async () => {}, remove: async () => {}, wait };
  return { createContainer: async () => container } as unknown as Docker;
}

it.each([130.3, 9_999_999])('accepts a working image with a timeout of %s s', async (seconds) => {
  const engine = createEngine(async () => ({ StatusCode: 0 }));
  expect(await checkImage(engine, 'image', seconds)).toBeUndefined();
});

it.each([
  [5, 120],
  [900, 900],
])('with timeouts.up of %s s, gives up after %s s', async (seconds, limit) => {
  simulateTime();
  const start = Date.now();
  const engine = createEngine(() => new Promise(() => {}));
  await expect(checkImage(engine, 'image', seconds)).rejects.toMatchObject({
    code: 'DOCKER_TIMEOUT',
    message: expect.stringContaining(`after ${limit} s`),
  });
  expect(Date.now() - start).toBe(limit * 1000);
});
