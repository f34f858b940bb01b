import { describe, expect, it } from 'vitest';
import { createMarathonClient, marathonError } from '../../../src/clients/marathon.ts';
import { startStubServer } from '../../support/stub-server.ts';

it.each([
  [
    409,
    { message: 'locked', deployments: [{ id: 'a' }, { id: 'b' }] },
    'locked\nLocked by deployment a, b',
    /^Wait until the other/,
  ],
  [409, { message: 'exists' }, 'exists', /^Choose another id/],
  [403, { message: 'too many of running deployments' }, 'too many of running deployments', /^Wait until the other/],
  [403, { message: 'no' }, "Marathon doesn't permit this to you (403: no)", /^Give a user and password/],
])('the error %i with %j has a message and a hint of its own', (status, body, message, hint) => {
  const error = marathonError('PUT', '/v2/apps/web', status, JSON.stringify(body));
  expect(error).toMatchObject({ message, hint: expect.stringMatching(hint) });
});

it('says how to keep or change the role of an app with reservations', () => {
  const message = 'It is not possible to change the role for existing reservations';
  expect(marathonError('PUT', '/v2/apps/web', 422, JSON.stringify({ message })).hint).toMatch(
    /^Keep its role, or accept that with `devcluster deploy --force`/,
  );
});

it.each([
  ['$COUNT', /^Give the placeholder a value under `variables`/],
  ['two', /^Correct the definition/],
])('the rejection of %s as a number has a fitting hint', (instances, hint) => {
  const body = { message: 'Invalid JSON', details: [{ path: '/instances', errors: ['error.expected.jsnumber'] }] };
  expect(marathonError('PUT', '/v2/apps/web', 400, JSON.stringify(body), { instances }).hint).toMatch(hint);
});

describe('a subscription to events', () => {
  /** Subscribes at instances that respond with these statuses. */
  async function readEvents(statuses: number[], signal = new AbortController().signal) {
    const urls = await Promise.all(statuses.map((status) => startStubServer(() => ({ status, json: {} }))));
    const events: unknown[] = [];
    for await (const event of createMarathonClient({ urls }).events(signal)) events.push(event);
    return events;
  }

  it.each([
    [[500, 401, 500], 'MARATHON_REFUSED'],
    [[403, 500], 'MARATHON_REFUSED'],
    [[500, 503], 'SERVICE_UNREACHABLE'],
  ])('that gets the statuses %j fails with %s', async (statuses, code) => {
    await expect(readEvents(statuses)).rejects.toMatchObject({ code });
  });

  it('that was aborted ends without an error', async () => {
    expect(await readEvents([500], AbortSignal.abort())).toEqual([]);
  });
});

it('names the placeholder that stands in the place of an object', () => {
  const details = [{ path: '/fetch(0)/uri', errors: ['"$URL" is not an object'] }];
  const error = marathonError('PUT', '/v2/apps/web', 400, JSON.stringify({ message: 'Invalid JSON', details }), {
    fetch: ['$URL'],
  });
  expect(error.hint).toMatch(/^Give the placeholder a value/);
});

it('lets Marathon select the apps by a part of their ids', async () => {
  const queries: string[] = [];
  const url = await startStubServer((_path, _method, query) => {
    queries.push(decodeURIComponent(String(query)));
    return { json: { apps: [] } };
  });
  const marathon = createMarathonClient({ urls: [url] });
  await marathon.apps();
  await marathon.apps('/shop');
  await marathon.appsWithTasks('/shop');
  expect(queries).toEqual(['', 'id=/shop', 'embed=apps.tasks&embed=apps.lastTaskFailure&id=/shop']);
});
