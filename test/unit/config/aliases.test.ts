import { expect, it } from 'vitest';
import { checkRules } from '../../../src/config/rules.ts';

const errorsOf = (aliases: Record<string, string>) =>
  checkRules({ network: { aliases } }).map(({ message }) => message);

it('accepts aliases of apps, catalog entries and names of the cluster', () => {
  const aliases = { a: '/shop/db', b: 'postgres', c: 'db.marathon.slave.mesos', 'd.marathon.mesos': '/marathon-lb' };
  expect(errorsOf(aliases)).toEqual([]);
});

it('accepts https:// aliases and wildcards', () => {
  const aliases = {
    'https://a.test': '/a',
    'https://a.test:8443/': 'b',
    'https://*.s3.test': 'minio',
    's3.*.test': '/a',
  };
  expect(errorsOf(aliases)).toEqual([]);
});

it.each<[Record<string, string>, string]>([
  [{ db: '/shop/db:5432' }, 'without a port'],
  [{ db: '10.0.0.1' }, "must be an app's id"],
  [{ db: '/' }, "must be an app's id"],
  [{ '10.0.0.1': '/db' }, 'never look up an IP address'],
  [{ 'Leader.mesos': '/db' }, 'needs for itself'],
  [{ db: '/a', DB: '/b' }, 'given twice'],
  [{ 'https://a.test': '/a', 'HTTPS://A.test:443': '/b' }, 'given twice'],
  [{ 'a.test': '/a', 'https://a.test': '/b' }, 'only one address'],
  [{ '*.mesos': '/a' }, 'needs for itself'],
  [{ 'https://10.0.0.1': '/a' }, 'never look up an IP address'],
  [{ 'https://a.test:65536': '/a' }, 'from 1 to 65535'],
  [{ 'https://s3.*.test': '/a' }, 'as its first label'],
  [{ 'https://*.test': '/a' }, 'at least two others'],
  [{ 'https://a.test': 'a.marathon.mesos' }, "must be an app's id"],
])('rejects the aliases %j', (aliases, message) => {
  expect(errorsOf(aliases)).toEqual([expect.stringContaining(message)]);
});

it('rejects more than 1000 aliases', () => {
  const aliases = Object.fromEntries(Array.from({ length: 1001 }, (_, i) => [`db-${i}`, '/db']));
  expect(errorsOf(aliases)).toEqual(['has 1001 names; at most 1000 are allowed']);
});
