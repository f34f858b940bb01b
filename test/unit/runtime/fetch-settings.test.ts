import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readRouteSettings } from '#mesos/agent/sandbox/fetch-route';
import { keepFetchSettingsVariable } from '#protocols/devcluster/fetch-settings';
import { applyDefaults } from '../../../src/config/defaults.ts';
import { withFetchSettings } from '../../../src/runtime/fetch-settings.ts';
import { statePaths } from '../../../src/runtime/paths.ts';
import type { Runtime } from '../../../src/runtime/types.ts';
import { makePlan } from '../../../src/topology/plan.ts';
import { makeAllocation } from '../cluster/fakes.ts';

const toPem = (kind: string, body: string) => `-----BEGIN ${kind}-----\n${body}\n-----END ${kind}-----`;

async function createCluster(agentEnv: Record<string, string> = {}) {
  const home = await mkdtemp(join(tmpdir(), 'devcluster-fetch-'));
  onTestFinished(() => rm(home, { recursive: true, force: true }));
  const raw = { nodes: 1, components: { 'mesos-agent': { env: agentEnv } } };
  const config = applyDefaults(raw, 'test');
  const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'process', engine: 'embedded' });
  const { folder, secretsDir } = statePaths({ XDG_STATE_HOME: home }).cluster(plan.name);
  await mkdir(folder, { recursive: true });
  const runtime: Pick<Runtime, 'start'> = { start: async () => {} };
  /** Starts the node from a shell, and returns what its agent reads. */
  const startFrom = async (shell: Record<string, string>) => {
    await withFetchSettings(runtime, { env: { ...shell, XDG_STATE_HOME: home } }).start(plan, plan.nodes[0]!.units[0]!);
    return readRouteSettings(agentEnv, secretsDir);
  };
  return { home, folder, startFrom };
}

it("gives the agent the shell's proxies and the cluster's hosts in a private file", async () => {
  const { folder, startFrom } = await createCluster();
  await writeFile(join(folder, 'aliases.json'), '{"db":"/db"}');
  const { variables, clusterHosts } = await startFrom({ HTTPS_PROXY: 'anna:word@proxy.test' });
  expect(variables).toEqual({ https_proxy: 'anna:word@proxy.test' });
  expect(clusterHosts).toEqual(expect.arrayContaining(['.mesos', 'db']));
  expect((await stat(join(folder, 'fetch-settings.json'))).mode & 0o777).toBe(0o600);
});

it("prefers the agent's variables to the shell's, also empty ones", async () => {
  const { startFrom } = await createCluster({ http_proxy: '', HTTPS_PROXY: 'agent.test' });
  const { variables } = await startFrom({ http_proxy: 'shell.test', https_proxy: 'shell.test', no_proxy: 'a' });
  expect(variables).toEqual({ http_proxy: '', https_proxy: 'agent.test', no_proxy: 'a' });
});

it('gives the agent the certificates of both files, without private keys', async () => {
  const { home, startFrom } = await createCluster();
  const shell = { NODE_EXTRA_CA_CERTS: join(home, 'a.pem'), SSL_CERT_FILE: join(home, 'b.pem') };
  await writeFile(shell.NODE_EXTRA_CA_CERTS, toPem('CERTIFICATE', 'a') + toPem('PRIVATE KEY', 'key'));
  await writeFile(shell.SSL_CERT_FILE, toPem('CERTIFICATE', 'b'));
  expect((await startFrom(shell)).certificates).toBe(`${toPem('CERTIFICATE', 'a')}\n${toPem('CERTIFICATE', 'b')}`);
});

it('forgets the proxy when a shell without one starts the node, but not when the console does', async () => {
  const { startFrom } = await createCluster();
  await startFrom({ http_proxy: 'proxy.test' });
  expect((await startFrom({ [keepFetchSettingsVariable]: '1' })).variables).toEqual({ http_proxy: 'proxy.test' });
  expect((await startFrom({})).variables).toEqual({});
});

it('writes nothing for a shell without proxies and readable certificates', async () => {
  const { home, folder, startFrom } = await createCluster();
  await startFrom({ SSL_CERT_FILE: join(home, 'missing.pem') });
  expect(await readdir(folder)).toEqual([]);
});
