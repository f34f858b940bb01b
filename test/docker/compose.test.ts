import { execFile, spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import Docker from 'dockerode';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { skipped } from '../support/skipped.ts';
import { askAs, refusals } from './ask-as.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { toImageSettings } from './given-images.ts';
import { buildTestImages } from './images/build.ts';
import { testImages } from './images/definitions.ts';
import { engineAnswers } from './test-engine.ts';

const program = ['/usr/bin/docker-compose', 'docker-compose'].find(
  (path) => spawnSync('sh', ['-c', 'command -v "$0"', path]).status === 0,
);
const reason = program === undefined ? 'there is no docker-compose' : 'no Docker engine answers';
const none = skipped((await engineAnswers()) && program !== undefined, 'clusters by docker-compose', reason);

const notRoot = skipped(process.getuid?.() === 0, 'another user of the machine', 'it needs root');

interface ComposeFile {
  services: Record<
    string,
    {
      environment?: string[];
      network_mode?: string;
      depends_on?: string[];
      image: string;
      networks?: { cluster: { ipv4_address: string } };
    }
  >;
}

describe.skipIf(none)('generate compose', () => {
  let workspace: DockerWorkspace;
  const compose = (...args: string[]) =>
    promisify(execFile)(program!, [
      '-f',
      join(workspace.folder, 'docker-compose.yml'),
      '-p',
      workspace.cluster,
      ...args,
    ]);

  beforeEach(async () => {
    workspace = await createDockerWorkspace();
  });
  afterEach(async () => {
    if ((await workspace?.remains())?.length) await compose('down', '-v').catch(() => {});
    await workspace?.close();
  });

  it('writes a file with which docker-compose runs the same cluster without devcluster, for its owner alone', async () => {
    await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: [{ ports: 4 }]\nnetwork: { allowed: all }\n');
    const { code, stderr } = await workspace.run('generate', 'compose', '-o', 'docker-compose.yml');
    expect(code, stderr).toBe(0);
    const file = parse(await readFile(join(workspace.folder, 'docker-compose.yml'), 'utf8')) as ComposeFile;
    expect(Object.keys(file.services)).toEqual(['node-1', 'port-forwarder']);
    await compose('up', '-d');
    const { environment } = file.services['port-forwarder']!;
    const [, address] = environment!.join(' ').match(/"address":"(127\.[\d.]+)","port":8080/) ?? [];
    const fetchInfo = async () => (await fetch(`http://${address}:8080/v2/info`)).json();
    await expect.poll(fetchInfo).toMatchObject({ frameworkId: expect.any(String), leader: expect.any(String) });
    if (!notRoot) {
      const inside = file.services['node-1']?.networks?.cluster.ipv4_address;
      for (const page of [`${address}:8080/v2/info`, `${inside}:8080/v2/info`, `${inside}:5051/state`])
        expect([page, await askAs(0, page), await askAs(65534, page)]).toEqual([page, 0, expect.toBeOneOf(refusals)]);
    }
    await compose('down', '-v');
    expect(await workspace.remains()).toEqual([]);
  });

  it.skipIf(notRoot)('gives upstream programs a gate, which refuses another user', async () => {
    await buildTestImages(new Docker(), [testImages.mesos]);
    const images = toImageSettings({ 'mesos-master': testImages.mesos, 'mesos-agent': testImages.mesos }, {});
    await writeFile(
      join(workspace.folder, 'devcluster.yml'),
      JSON.stringify({ ...images, nodes: [{ ports: 4 }], network: { allowed: 'all' } }),
    );
    await workspace.run('generate', 'compose', '-o', 'docker-compose.yml', '--json').json();
    const file = parse(await readFile(join(workspace.folder, 'docker-compose.yml'), 'utf8')) as ComposeFile;
    await compose('up', '-d');
    const master = `${file.services['node-1']?.networks?.cluster.ipv4_address}:5050/health`;
    await expect.poll(() => askAs(0, master)).toBe(0);
    expect(refusals).toContain(await askAs(65534, master));
  });

  it("leaves the router of an existing cluster out of the servers' settings", async () => {
    await workspace.run('up', '--nodes', '1', '--no-samples');
    const { stdout } = await workspace.with({ env: { DEVCLUSTER_ALLOWED: 'all' } }).run('generate', 'compose');
    await workspace.run('down', '--delete-data');
    expect(stdout).toContain('mesos-dns');
    expect(stdout).not.toMatch(/router/i);
  });

  it('connects several programs of a node to the network of its holder', async () => {
    await writeFile(
      join(workspace.folder, 'devcluster.yml'),
      "version: 1\nnetwork: { allowed: all }\ncomponents: { zookeeper: { engine: mesos, image: 'zookeeper:3.9' } }\n",
    );
    const { services } = await workspace.run('generate', 'compose', '--json').json<ComposeFile>();
    expect(Object.keys(services).filter((name) => /^node-\d$/.test(name))).toEqual(['node-1', 'node-2', 'node-3']);
    expect(services['node-1']).toMatchObject({ hostname: 'node-1', networks: { cluster: { aliases: ['node-1'] } } });
    expect(services['node-1-host']).toMatchObject({ network_mode: 'service:node-1', depends_on: ['node-1'] });
    expect(services['node-1-zookeeper']).toMatchObject({ network_mode: 'service:node-1', image: 'zookeeper:3.9' });
  });
});

it.skipIf(none)("gives a new file's upstream Marathon a principal, but not that of an older file", async () => {
  const workspace = await createDockerWorkspace({ DEVCLUSTER_ENGINE: 'mesos', DEVCLUSTER_ALLOWED: 'all' });
  onTestFinished(() => workspace.close());
  const file = join(workspace.folder, 'compose.yml');
  const generate = async () => {
    await workspace.run('generate', 'compose', '-o', 'compose.yml', '--yes', '--json').json();
    return readFile(file, 'utf8');
  };
  const principal = /^.*--mesos_authentication_principal.*\n.*marathon.*\n/gm;
  expect(await generate()).toMatch(principal);
  const current = await generate();
  expect(current).toMatch(principal);
  const older = current.replace(principal, '');
  const withoutUser = older.replace(/^.*--mesos_user.*\n.*\n/gm, '');
  const renamed = older.replace(/^ {2}(node-\d)-marathon:/gm, '  marathon-$1:');
  for (const text of [older, withoutUser, renamed]) {
    await writeFile(file, text);
    expect(await generate()).not.toContain('--mesos_authentication_principal');
  }
});
