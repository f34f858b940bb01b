import { expect, it } from 'vitest';
import type { RawConfig } from '../../../../src/config/types.ts';
import { app, check } from './check.ts';

const database = app({ id: '/db' });
const listProblems = (host: string, config: RawConfig) =>
  check([database, app({ env: { URL: `http://${host}` } })], config).map(
    ({ field, problem }) => `${field}: ${problem}`,
  );

const extraNames: { host: string; settings: RawConfig }[] = [
  { host: 'db.example.com', settings: { network: { aliases: { 'DB.example.com': '/db' } } } },
  { host: 'db.marathon.autoip.dcos.thisdcos.directory', settings: { platform: 'dcos' } },
  { host: 'marathon-lb.marathon.mesos', settings: { loadBalancer: true } },
];

it.for(extraNames)('warns that the upstream Mesos-DNS lacks $host', ({ host, settings }) => {
  expect(listProblems(host, { ...settings, engine: 'mesos' })).toEqual([
    `env.URL: only devcluster's own Mesos-DNS has the name ${host}`,
  ]);
});

it.for(extraNames)('accepts $host if only Mesos-DNS is embedded', ({ host, settings }) => {
  const components = { 'mesos-dns': { engine: 'embedded' } } as const;
  expect(listProblems(host, { ...settings, engine: 'mesos', components })).toEqual([]);
});
