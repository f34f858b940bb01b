import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { appOperations } from '../../../../src/console/data/actions.ts';
import { getJson } from '../../../../src/console/data/requests.ts';

const web = { id: '/web', cmd: 'serve', instances: 1, version: '2026-01-01T00:00:00.000Z' };
const scaled = { ...web, instances: 2, version: '2026-01-02T00:00:00.000Z' };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

/** Aborts the first change, after which Marathon has this app. @returns the methods of the changes that were sent */
function abortFirstChange(appAfterwards: object | undefined): string[] {
  const methods: string[] = [];
  vi.stubGlobal('fetch', async (path: string, { method }: { method: string }) => {
    if (method !== 'GET') {
      if (methods.push(method) === 1) throw new TypeError('Failed to fetch');
      return Response.json({});
    }
    if (!path.includes('/apps/web')) return Response.json([]);
    const app = methods.length === 0 ? web : appAfterwards;
    return app ? Response.json({ app }) : Response.json({ message: 'No such app' }, { status: 404 });
  });
  return methods;
}

const scale = () => appOperations('/web').scale(2, false);
const remove = () => appOperations('/web').remove(false);

it.each([
  ['repeats a scaling that never arrived', scale, web, ['PUT', 'PUT']],
  ['doesn’t repeat a scaling that has arrived', scale, scaled, ['PUT']],
  ['repeats a removal that never arrived', remove, web, ['DELETE', 'DELETE']],
  ['doesn’t repeat a removal that has arrived', remove, undefined, ['DELETE']],
])('%s', async (_, change, appAfterwards, expected) => {
  const methods = abortFirstChange(appAfterwards);
  await Promise.all([change(), vi.advanceTimersByTimeAsync(60_000)]);
  expect(methods).toEqual(expected);
});

it('repeats a read that gets no response for ten seconds, as from a killed container', async () => {
  const hang = (_: string, { signal }: { signal: AbortSignal }) =>
    new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
  const fetch = vi
    .fn()
    .mockImplementationOnce(hang)
    .mockResolvedValueOnce(Response.json([1]));
  vi.stubGlobal('fetch', fetch);
  const read = getJson('marathon/v2/deployments');
  await vi.advanceTimersByTimeAsync(10_100);
  expect(fetch).toHaveBeenCalledTimes(2);
  expect(await read).toEqual([1]);
});
