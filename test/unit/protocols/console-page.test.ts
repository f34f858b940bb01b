import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { componentTable } from '../../../src/protocols/components.ts';
import { toConsole } from '../../../src/protocols/console-page.ts';
import { toVariables } from '../../../src/protocols/server-settings.ts';

const page = /^\/(?:ui\/?)?$/;
const browser = { accept: 'text/html,application/xhtml+xml,*/*;q=0.8' };

it('browsers are redirected to the console, and programs get the same responses as before', () => {
  const answer = toConsole(toVariables({ consolePage: 'http://127.1.2.3:8090' }), page);
  const ask = (path: string, headers: Partial<typeof browser> = browser, method = 'GET') =>
    answer({ method, path, headers });
  expect(ask('/ui/')).toMatchObject({ status: 302, headers: { Location: 'http://127.1.2.3:8090/' } });
  expect([ask('/v2/apps'), ask('/', { accept: '*/*' }), ask('/', {}), ask('/', browser, 'POST')]).toEqual(
    Array(4).fill(undefined),
  );
  expect(toConsole({}, page)({ method: 'GET', path: '/', headers: browser })).toBeUndefined();
});

it('the console has the version of devcluster', () => {
  expect(componentTable.console.version).toBe(manifest.version);
});
