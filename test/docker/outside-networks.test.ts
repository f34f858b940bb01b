import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { until } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { removeAfterTest } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'what lies outside of a cluster', 'no Docker engine answers');

/** Stands in for the company's network on the node's loopback address: a nameserver that knows every name, and a web server. */
const company = `
  const dns = require('dgram').createSocket('udp4').on('message', (query, { port, address }) => {
    const end = query.indexOf(0, 12) + 5;
    const isA = query.readUInt16BE(end - 4) === 1;
    const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(isA), 0, 0, 0, 0]);
    const answer = Buffer.from(isA ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1] : []);
    dns.send(Buffer.concat([header, query.subarray(12, end), answer]), port, address);
  });
  dns.bind(5399, '127.0.0.1', () => require('http').createServer((q, s) => s.end('company')).listen(8099));`;

describe.skipIf(none)('a cluster in Docker', () => {
  let workspace: DockerWorkspace;
  let marathon: string;
  const composeNetwork = () => `${workspace.cluster}-compose`;

  const deploy = async (app: object, ...options: string[]) => {
    await writeFile(join(workspace.folder, 'app.json'), JSON.stringify({ cpus: 0.1, mem: 64, ...app }));
    return workspace.run('deploy', 'app.json', ...options);
  };
  /** @returns the response's body, or the code of the error */
  const fetchFromNode = (url: string) => {
    const script = `fetch('${url}').then((r) => r.text(), (e) => e.cause.code).then((t) => process.stdout.write(t))`;
    return testEngine.exec(`devcluster-${workspace.cluster}-node-1`, ['node', '-e', script]);
  };

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await makeTinyImage(testEngine);
    await testEngine.call('POST', '/networks/create', { Name: composeNetwork() });
    const config = {
      loadBalancer: true,
      network: { allowed: 'all', blocked: ['*.prod.test'], aliases: { 'web.prod.test': '/named' } },
      components: { 'mesos-dns': { flags: { resolvers: '["127.0.0.1:5399"]' } } },
    };
    await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
    const status = await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json<StatusDocument>();
    marathon = status.endpoints!.marathon!;
    const apps = [
      { id: 'company', cpus: 0.1, mem: 64, args: ['node', '-e', company] },
      {
        id: 'named',
        cpus: 0.1,
        mem: 32,
        cmd: httpServer(8080, 'named'),
        container: { type: 'DOCKER', docker: { image: tinyImage }, portMappings: [{ containerPort: 8080 }] },
        networks: [{ mode: 'container', name: composeNetwork() }],
        labels: { HAPROXY_GROUP: 'external', HAPROXY_0_PORT: '10100' },
        healthChecks: [{ protocol: 'HTTP', path: '/', portIndex: 0, intervalSeconds: 2, maxConsecutiveFailures: 0 }],
      },
    ];
    await writeFile(join(workspace.folder, 'apps.json'), JSON.stringify(apps));
    await workspace.run('deploy', 'apps.json', '--json').json();
    await until(
      () => fetchFromNode('http://www.public.test:8099'),
      (body) => body === 'company',
    );
  });
  afterAll(async () => {
    await workspace?.close();
    await testEngine.call('DELETE', `/networks/${composeNetwork()}`);
  });

  describe("with a task in a compose project's network", () => {
    it("reports the task's address in that network to the machine", async () => {
      const { json } = await testEngine.call<{ Containers: Record<string, { IPv4Address: string }> }>(
        'GET',
        `/networks/${composeNetwork()}`,
      );
      const address = Object.values(json.Containers)[0]!.IPv4Address.replace(/\/.*/, '');
      const { app } = (await (await fetch(`${marathon}/v2/apps/named`)).json()) as { app: AppInfo };
      expect(app.tasks?.[0]?.ipAddresses[0]?.ipAddress).toBe(address);
      await expect.poll(async () => (await workspace.run('dns', 'named.marathon.mesos')).stdout).toContain(address);
    });

    it('reports to other tasks first the address that they reach', async () => {
      const tasks = await fetchFromNode('http://marathon.mesos:8080/v2/apps/named/tasks');
      expect(await fetchFromNode(`http://${JSON.parse(tasks).tasks[0].ipAddresses[0].ipAddress}:8080`)).toBe('named');
    });

    it.each(['named.marathon.mesos:8080', 'marathon-lb.marathon.mesos:10100'])(
      'lets other tasks reach it at %s',
      async (address) => {
        await expect.poll(() => fetchFromNode(`http://${address}`)).toBe('named');
      },
    );
  });

  describe('with network.blocked', () => {
    it('resolves an alias that a pattern matches', async () => {
      await expect.poll(() => fetchFromNode('http://web.prod.test:8080')).toBe('named');
    });

    it('fetches from a blocked host', async () => {
      removeAfterTest(workspace, '/fetcher');
      const app = {
        id: 'fetcher',
        fetch: [{ uri: 'http://files.prod.test:8099/page' }],
        cmd: 'grep company page && sleep 1000',
      };
      expect(await deploy(app)).toMatchObject({ code: 0 });
    });

    it('stops a look-up, and names it in the diagnosis and once in the events', async () => {
      removeAfterTest(workspace, '/caller');
      const args = [
        'node',
        '-e',
        'fetch(process.env.DB).then(() => setInterval(() => {}, 1000), () => process.exit(1))',
      ];
      const { code, stderr } = await deploy({
        id: 'caller',
        args,
        env: { DB: 'http://db.prod.test:8099' },
        backoffSeconds: 0,
        // The check never passes, so the app can't count as deployed, however slowly Node.js starts.
        healthChecks: [{ protocol: 'COMMAND', command: { value: 'false' }, gracePeriodSeconds: 900 }],
      });
      const advice = 'db.prod.test is blocked: add `db.prod.test: /APP` to `network.aliases`';
      expect([code, stderr]).toEqual([7, expect.stringContaining(advice)]);
      await workspace.run('remove', '/caller');
      const { stdout } = await workspace.run('events', '--since', '1h');
      expect(stdout.split('\n').filter((line) => line.includes(' blocked '))).toEqual([
        expect.stringContaining(advice),
      ]);
    });
  });
});
