import { afterEach, expect, it, vi } from 'vitest';
import { getJson, sendChangeCall } from '../../../../src/console/data/requests.ts';

const breakOff = () => new Response(new ReadableStream({ pull: (body) => body.error(new TypeError('network error')) }));

afterEach(() => vi.unstubAllGlobals());

it('repeats a read whose body breaks off', async () => {
  vi.stubGlobal(
    'fetch',
    vi
      .fn()
      .mockResolvedValueOnce(breakOff())
      .mockResolvedValueOnce(Response.json([1])),
  );
  expect(await getJson('cluster')).toEqual([1]);
});

it('doesn’t repeat a read that the server has rejected', async () => {
  vi.stubGlobal('fetch', vi.fn().mockResolvedValueOnce(Response.json({ message: 'No such app' }, { status: 404 })));
  await expect(getJson('marathon/v2/apps/web')).rejects.toThrow('No such app');
});

it('counts a change as accepted if only the body of its response breaks off', async () => {
  vi.stubGlobal('fetch', async () => breakOff());
  await expect(sendChangeCall({ method: 'POST', path: 'marathon/v2/apps/web/restart' })).resolves.toBeUndefined();
});
