import { expect, it } from 'vitest';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { assertNamesCanBeBlocked } from '../../../../src/cluster/up/blocked-names.ts';

const nameserver = encodeServerSettings({ nameservers: ['127.1.2.3'] });

function check({ env = nameserver, runtime = 'process', blocked = ['db'], component = 'mesos-agent', problem = '' }) {
  const plan = { runtime, nodes: [{ units: [{ services: [{ component, env }] }] }] };
  return assertNamesCanBeBlocked({ config: { network: { blocked } }, plan } as never, {}, async () => problem);
}

it.each([
  ['port 53', { env: encodeServerSettings({ hostsFile: '/hosts' }) }],
  ['no Mesos-DNS', { env: {} }],
  ['no namespaces', { problem: 'no namespaces' }],
])('refuses `network.blocked` for local processes, and names the cause: %s', async (cause, situation) => {
  await expect(check(situation)).rejects.toMatchObject({
    code: 'CANNOT_ISOLATE',
    message: expect.stringMatching(`^network.blocked .*${cause}`),
  });
});

it.each([
  ['local processes that ask the nameserver', {}],
  ['Docker', { runtime: 'docker', env: {} }],
  ['an empty list', { blocked: [], env: {} }],
  ['a cluster without agents', { component: 'zookeeper', problem: 'no namespaces' }],
])('accepts %s', async (_, situation) => {
  await expect(check(situation)).resolves.toBeUndefined();
});
