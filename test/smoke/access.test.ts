// Checks that the access rules of docs/cluster/access.md reach the processes that serve requests.
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import { createRecordStore } from '../../src/cluster/state/record.ts';
import { createProcessRuntime } from '../../src/runtime/process/index.ts';
import { it } from '../integration/fixture.ts';
import type { Workspace } from '../integration/workspace.ts';
import { skippedWithoutLoopbackRange } from '../support/loopback-addresses.ts';
import { skipped } from '../support/skipped.ts';
import { startStubServer } from '../support/stub-server.ts';

const lacksOwners =
  skipped(process.platform === 'linux', 'the owners of connections', 'only Linux shows them') ||
  skippedWithoutLoopbackRange("another user's connections");
const preload = fileURLToPath(new URL('../support/as-other-user.cjs', import.meta.url));
const nodeHost = fileURLToPath(new URL('../../dist/node-host.cjs', import.meta.url));
const otherUser = { localAddress: '127.99.99.127' };

/** Sends a request without credentials. @returns the status, or the code of the error */
function fetchStatus(url: string, options = {}): Promise<number | string | undefined> {
  return once(get(url, { agent: false, ...options }), 'response').then(
    ([response]) => response.resume().statusCode,
    ({ code }) => code,
  );
}

/** Creates a cluster of one node. @returns its plan, and a URL of its Marathon */
async function createCluster(workspace: Workspace, network: object) {
  await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ nodes: 1, samples: false, network }));
  await workspace.run('up', '--json').json();
  const plan = (await createRecordStore(workspace.environment).read(workspace.cluster))!.plan!;
  return { plan, url: `http://${new URL(plan.endpoints.marathon[0]!).host}/v2/apps` };
}

/** Creates a cluster, and starts its node again with the preloaded script, which `up` wouldn't pass on. */
async function callAsOtherUser(workspace: Workspace, network: object) {
  const { plan, url } = await createCluster(workspace, network);
  await workspace.run('stop', '--json').json();
  const hostScript = join(workspace.folder, 'host.cjs');
  await writeFile(hostScript, [preload, nodeHost].map((file) => `require(${JSON.stringify(file)});`).join('\n'));
  const { paths } = createRecordStore(workspace.environment);
  await createProcessRuntime({ paths, hostScript }).start(plan, plan.nodes[0]!.units[0]!);
  await expect.poll(() => fetchStatus(url)).toBe(200);
  return fetchStatus(url, otherUser);
}

it.skipIf(lacksOwners)("a cluster of local processes closes another user's connection", async ({ workspace }) => {
  expect(await callAsOtherUser(workspace, {})).toBe('ECONNRESET');
});

it.skipIf(lacksOwners)(
  'a cluster with `network.share` serves another user',
  { tags: ['extended'] },
  async ({ workspace }) => {
    expect(await callAsOtherUser(workspace, { share: true })).toBe(200);
  },
);

it('a cluster with `network.credentials` rejects a request without them', async ({ workspace }) => {
  const { url } = await createCluster(workspace, { credentials: true });
  expect(await fetchStatus(url)).toBe(401);
});

it.skipIf(lacksOwners)("the console for a target closes another user's connection", async ({ workspace }) => {
  const target = await startStubServer(() => ({ json: {} }));
  const env = { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` };
  const { child, ended } = workspace.with({ env }).spawn('open', '--target', target);
  onTestFinished(async () => {
    child.kill('SIGINT');
    await ended;
  });
  let stdout = '';
  child.stdout!.on('data', (chunk) => (stdout += chunk));
  await expect.poll(() => stdout).toMatch(/^http:.*\n/);
  const url = `${stdout.trim()}/health`;
  expect([await fetchStatus(url), await fetchStatus(url, otherUser)]).toEqual([200, 'ECONNRESET']);
});
