import { expect, it } from 'vitest';
import { checkShellProxy } from '../../../../src/cluster/doctor/proxy.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { buildNoProxyVariables } from '../../../../src/runtime/no-proxy.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { asMac } from '../../../support/as-mac.ts';
import { makeAllocation } from '../fakes.ts';

const config = applyDefaults({}, 'test');
const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'process', engine: 'embedded' });
const http_proxy = 'http://proxy.test:3128';
const usual = { http_proxy, no_proxy: 'localhost,127.0.0.1' };

it.each<Record<string, string>>([
  usual,
  { ALL_PROXY: http_proxy },
  { http_proxy, no_proxy: 'localhost,*' },
  { http_proxy, no_proxy: '10.0.0.0/8,127.0.0.0/99,x/8' },
  { http_proxy, no_proxy: '*', NO_PROXY: 'localhost' },
])('warns of %j until the variables of `env` are set', (env) => {
  expect(checkShellProxy({ env, plan })?.state).toBe('warning');
  const corrected = { ...env, ...buildNoProxyVariables(env, { ...plan, addresses: [] }) };
  expect(checkShellProxy({ env: corrected, plan })).toBeUndefined();
});

it.each<Record<string, string>>([
  { http_proxy: '' },
  { https_proxy: http_proxy },
  { http_proxy, NO_PROXY: '*' },
  { http_proxy, no_proxy: 'localhost, 127.0.0.0/8' },
])('accepts %j, with or without a cluster', (env) => {
  expect([checkShellProxy({ env, plan }), checkShellProxy({ env })]).toEqual([undefined, undefined]);
});

it('accepts the usual exceptions where a new cluster gets only 127.0.0.1', () => {
  asMac();
  expect(checkShellProxy({ env: usual })).toBeUndefined();
});

it("shows fish's own line", () => {
  expect(checkShellProxy({ env: { ...usual, SHELL: '/usr/bin/fish' }, plan })?.hint).toContain('env | source');
});
