import { expect, it } from 'vitest';
import { applyDefaults } from '../../../src/config/defaults.ts';
import { createTaskNetwork, decideHostAccess, type HostAccess } from '../../../src/config/host-access.ts';

const settings = { blocked: ['*.example.com'], aliases: { 'Alias.example.com': '/db' } };
const network = createTaskNetwork(applyDefaults({ platform: 'dcos', network: settings }, 'shop'));

it.for<[string[] | undefined, string, number | undefined, HostAccess]>([
  [undefined, 'db.example.com', 5432, 'open'],
  [[], 'db.example.com', 5432, 'refused'],
  [['*.example.com'], 'db.example.com', 5432, 'listed'],
  [['db.example.com:443'], 'db.example.com', 5432, 'refused'],
  [['db.example.com:443'], 'db.example.com', undefined, 'listed'],
  [['10.4.0.0/16'], '10.4.0.7', 5432, 'listed'],
  [['10.4.0.0/16'], '10.5.0.7', 5432, 'refused'],
  [['10.4.0.0/16'], '2001:db8::1', 5432, 'refused'],
  [['10.4.0.0/16'], 'db.example.com', 5432, 'by-address'],
  [['10.4.0.7:443'], 'db.example.com', 443, 'by-address'],
  [['10.4.0.7:443'], 'db.example.com', undefined, 'by-address'],
  [['10.4.0.7:443'], 'db.example.com', 5432, 'refused'],
  [['api.example.com'], 'db.example.com', 5432, 'refused'],
  [['api.example.com'], '10.4.0.7', 5432, 'by-name'],
  [['api.example.com:443'], '10.4.0.7', undefined, 'by-name'],
  [['api.example.com:443'], '10.4.0.7', 5432, 'refused'],
  [['api.example.com'], '2001:db8::1', 5432, 'refused'],
  [['10.4.0.0/16'], '::ffff:10.4.0.7', 5432, 'listed'],
  [['*.example.com'], 'db', 5432, 'by-name'],
  [[], 'db', 5432, 'refused'],
])('with the list %j, %s at port %s is %s', ([allowed, host, port, access]) => {
  expect(decideHostAccess({ ...network, allowed }, host, port)).toBe(access);
});

it.for<[string, (string | undefined)[]]>([
  ['localhost', []],
  ['node-1', []],
  ['postgres.catalog.marathon.mesos', []],
  ['running.marathon.mesos', []],
  ['db.marathon.mesos', [undefined]],
  ['alias.example.com', ['mesos', undefined]],
  ['db.marathon.l4lb.thisdcos.directory', ['mesos', undefined]],
  ['db.example.com', ['embedded', 'mesos', undefined]],
  ['mapped.marathon.mesos', ['embedded', 'mesos', undefined]],
])('%s may lead outside with the nameservers %j', ([host, nameservers]) => {
  const hosts = new Map(
    Object.entries({ 'running.marathon.mesos': '127.1.0.2', 'mapped.marathon.mesos': '192.0.2.1' }),
  );
  const leaks = (['embedded', 'mesos', undefined] as const).filter(
    (nameserver) => decideHostAccess({ ...network, nameserver, hosts }, host) === 'open',
  );
  expect(leaks).toEqual(nameservers);
});
