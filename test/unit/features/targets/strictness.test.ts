import { expect, it } from 'vitest';
import { marathonError } from '../../../../src/clients/marathon.ts';
import { isClusterStrict, isTargetStrict } from '../../../../src/features/targets/strictness.ts';

it.each([
  [undefined, undefined, true],
  [undefined, false, false],
  [false, undefined, false],
  [false, true, true],
  [true, false, true],
])('a cluster that has recorded %s, with the choice %s, is strict: %s', (strict, chosen, expected) => {
  expect(isClusterStrict({ config: { strict } } as never, chosen)).toBe(expected);
});

it.each([
  ['1.11.24', undefined, true],
  ['1.11.24', false, false],
  ['1.1.11', undefined, false],
  ['1.10.26', undefined, false],
  ['1.10.26', true, true],
])('a target of version %s, with the choice %s, is strict: %s', async (version, chosen, expected) => {
  expect(await isTargetStrict({ info: async () => ({ version }) as never }, chosen)).toBe(expected);
});

it("only warns on a target that doesn't report its version", async () => {
  expect(await isTargetStrict({ info: () => Promise.reject(marathonError('GET', '/v2/info', 403, '')) })).toBe(false);
});

it("doesn't take an outage for another version", async () => {
  const info = () => Promise.reject(marathonError('GET', '/v2/info', 503, ''));
  await expect(isTargetStrict({ info })).rejects.toMatchObject({ code: 'MARATHON_ERROR' });
});
