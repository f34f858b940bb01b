import { describe, expect, it } from 'vitest';
import { signNamesOnce } from '#support/secrets/x509';
import { chooseRuntimeAndEngine } from '../../../../src/cluster/up/choose-runtime.ts';
import { canRunWithoutDocker } from '../../../../src/cluster/up/docker-fallback.ts';
import { assertHttpsAliasesCanBeServed } from '../../../../src/cluster/up/https-alias-needs.ts';
import { selectUsableCertificates } from '../../../../src/cluster/up/https-aliases.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';

const aliasAt = (port: number) => ({ aliases: { [`https://pay.test:${port}`]: '/mock' } });

describe('the stored certificates', async () => {
  const { certificates: [a = '', b = ''] = [], ...signed } = await signNamesOnce(['a.test', 'b.test']);
  const stored = { ...signed, certificates: { 'https://a.test': a, 'https://b.test': b } };

  it('are kept for fewer names, without those of the removed ones', () => {
    const kept = selectUsableCertificates(stored, ['https://a.test'], Date.now());
    expect(kept).toEqual({ ...signed, certificates: { 'https://a.test': a } });
  });

  it('are replaced for another name or port, and before they expire', () => {
    for (const origin of ['https://c.test', 'https://a.test:8443'])
      expect(selectUsableCertificates(stored, [origin], Date.now())).toBeUndefined();
    expect(selectUsableCertificates(stored, ['https://a.test'], Date.now() + 790 * 86_400_000)).toBeUndefined();
  });
});

describe('an https:// alias', () => {
  function check(raw: RawConfig, engines: Record<string, string | undefined> = {}, runtime = 'docker') {
    const all = {
      'mesos-dns': 'embedded',
      'mesos-agent': 'embedded',
      console: 'embedded',
      marathon: 'embedded',
      ...engines,
    };
    const services = Object.entries(all).flatMap(([component, engine]) => (engine ? { component, engine } : []));
    const plan = { runtime, nodes: [{ allocation: { ports: { marathon: 8080 } }, units: [{ services }] }] };
    const config = applyDefaults({ network: aliasAt(443), ...raw }, 'test');
    return () => assertHttpsAliasesCanBeServed({ config, plan: plan as unknown as ClusterPlan });
  }

  it("is accepted at the load balancer's port 443", () => {
    expect(check({ loadBalancer: true })).not.toThrow();
  });

  it.each([
    ['local processes', check({}, {}, 'process')],
    ['the upstream mesos-agent', check({}, { 'mesos-agent': 'mesos' })],
    ['the upstream mesos-dns', check({}, { 'mesos-dns': 'mesos' })],
    ['console is left out', check({}, { console: undefined })],
    ['gives port 443 to apps', check({ network: { ...aliasAt(443), fixedPorts: [443] } })],
    ['marathon has port 8080', check({ network: aliasAt(8080) })],
    ['the load balancer has port 9090', check({ loadBalancer: true, network: aliasAt(9090) })],
  ])('is refused with the cause: %s', (cause, assert) => {
    expect(assert).toThrow(
      expect.objectContaining({ code: 'ALIAS_UNSUPPORTED', message: expect.stringContaining(cause) }),
    );
  });

  it('keeps an open cluster from becoming local processes', () => {
    const config = applyDefaults({ network: { allowed: 'all', ...aliasAt(443) } }, 'test');
    expect(canRunWithoutDocker(config)).toBe(false);
    expect(() => chooseRuntimeAndEngine({ ...config, runtime: 'process' }, undefined)).toThrow('local processes');
  });
});
