import { expect, it, onTestFinished } from 'vitest';
import { createScope } from '#support/async/scope';
import { createLogger } from '#support/logging/logger';
import type { Kernel } from '../../../src/router/kernel.ts';
import { startRouter } from '../../../src/router/router.ts';

const files: Record<string, string> = {
  '/proc/net/route': 'Iface\tDestination\tGateway\neth0\t0000090A\t00000000\neth0\t00000000\t0400090A\n',
  '/etc/hosts': '',
  '/sys/class/net/eth0/ifindex': '7\n',
};

/** @returns the subsystems that the router has sent requests to, and its error */
async function startWithKernel(refusedPart?: 'netfilter' | 'log') {
  const requests = new Set<string>();
  const refuseIf = async (isRefused: boolean) => {
    if (isRefused) throw new Error('Operation not supported');
  };
  const kernel: Kernel = {
    send(subsystem) {
      requests.add(subsystem);
      return refuseIf(subsystem === refusedPart);
    },
    watchRefusals: () => refuseIf(refusedPart === 'log'),
  };
  const scope = createScope();
  onTestFinished(() => scope.close());
  const addresses = { subnet: '10.9.0.0/24', uplink: '10.9.0.1', address: '10.9.0.3', gateway: '10.9.0.4' };
  const spec = { cluster: 'test', allowed: [], ...addresses, nameservers: [], nodes: [], masters: [] };
  const dependencies = {
    kernel,
    journal: { earlier: [], save: () => {} },
    refusals: { record: () => {}, applySettings: () => {}, listen: async () => void requests.add('port') },
    scope,
    log: createLogger(() => {}, 'router'),
    readFile: (path: string) => files[path]!,
  };
  return { error: await startRouter(spec, dependencies).catch(String), requests: [...requests] };
}

it.each([
  ['netfilter', /refuses the rules, which need nf_tables .*: Operation not supported$/],
  ['log', /refuses nfnetlink_log: Operation not supported$/],
] as const)("doesn't become the gateway if the kernel refuses its %s", async (part, error) => {
  expect(await startWithKernel(part)).toEqual({ error: expect.stringMatching(error), requests: ['netfilter'] });
});

it('opens its port only after it has its rules and is the gateway', async () => {
  expect((await startWithKernel()).requests).toEqual(['netfilter', 'route', 'port']);
});
