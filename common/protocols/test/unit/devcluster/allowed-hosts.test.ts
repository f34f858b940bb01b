import { expect, it } from 'vitest';
import { isHostListed, parseAllowedHost } from '../../../src/devcluster/allowed-hosts.ts';

it.each([
  ...['', ':443', 'db:', 'db:0', 'db:65536', 'db:44x', 'db:1:2', 'https://db', 'db/path', 'a b', 'db.', '::1'],
  ...['10.4.0', '10.4.0.256', '10.4.*', '010.4.0.1', '10.4.0.1/16', '10.4.0.0/33', '10.4.0.0/', '167772161'],
])('rejects the entry %j', (entry) => {
  expect(parseAllowedHost(entry)).toBeUndefined();
});

it.each([
  ['API.example.org', 'api.EXAMPLE.org.', 1, true],
  ['api.example.org', 'api.example.org.evil.test', 1, false],
  ['api.example.org:65535', 'api.example.org', 65_535, true],
  ['api.example.org:443', 'api.example.org', 80, false],
  ['api.example.org:443', 'api.example.org', undefined, true],
  ['*.example.org', 'a.b.example.org', 1, true],
  ['*.example.org', 'example.org', 1, false],
  ['*', '10.4.0.1', 1, false],
  ['10.4.0.0/16', '10.3.255.255', 1, false],
  ['10.4.0.0/16', '10.4.0.0', 1, true],
  ['10.4.0.0/16', '10.4.255.255', 1, true],
  ['10.4.0.0/16', '10.5.0.0', 1, false],
  ['10.4.0.0/16', 'db.example.org', 1, false],
  ['10.4.0.7', '10.4.0.7', 1, true],
  ['10.4.0.7', '10.4.0.8', 1, false],
  ['0.0.0.0/0:443', '255.255.255.255', 443, true],
])('decides whether %s lists %s at port %s: %s', (entry, host, port, expected) => {
  expect(isHostListed([entry], host, port)).toBe(expected);
});
