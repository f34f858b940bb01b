// How a cluster is reached with each product. Only the rows with a recorded response come from a daemon that has run;
// the others are built from the source that they name.
import { mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { EngineEndpoint } from '../../../../src/runtime/docker/engine/endpoint.ts';
import {
  describeEngineMachine,
  type EngineSystemInfo,
  type ThisMachine,
  withSeparateNetwork,
} from '../../../../src/runtime/docker/engine/machine.ts';
import { inspectOwnContainer } from '../../../../src/runtime/docker/engine/own-container.ts';
import { selectUsableResolvers } from '../../../../src/runtime/docker/network/resolvers.ts';
import {
  decideRoute,
  type ExistingRoute,
  hasAddressPerNode,
  type Route,
  replacesPublishedPorts,
} from '../../../../src/runtime/docker/route.ts';

const readRecordedInfo = (name: string): EngineSystemInfo =>
  JSON.parse(readFileSync(new URL(`../../../fixtures/docker/engine-${name}.json`, import.meta.url), 'utf8')).info;
const atSocket = (socketPath: string): EngineEndpoint => ({ from: 'DOCKER_HOST', kind: 'unix', socketPath });
const atHost = (host: string): EngineEndpoint => ({ from: 'DOCKER_HOST', kind: 'tcp', host, port: 2376 });

interface Product {
  source: string;
  /** What the daemon reports; by default, this machine's name and kernel. */
  info?: EngineSystemInfo;
  here?: Partial<ThisMachine>;
  platform?: NodeJS.Platform;
  endpoint?: EngineEndpoint;
  /** Whether the probe finds the daemon's host network in another namespace. */
  hasSeparateNetwork?: true;
  nameserver?: string;
  expected: { route: Route; hasAddressPerNode?: boolean; mountsOwnSocket?: boolean; hasSelinux?: true };
}

const native = { route: 'forwarder', hasAddressPerNode: true, mountsOwnSocket: true } as const;
const virtualMachine = { route: 'published', hasAddressPerNode: false, mountsOwnSocket: false } as const;
const jobHost = { hostname: '0a1b2c3d4e5f' };

function describeRecorded(name: string, expected: Product['expected']): Product {
  const info = readRecordedInfo(name);
  const here = { hostname: info.Name!, kernel: info.KernelVersion! };
  return { source: `test/fixtures/docker/engine-${name}.json`, info, here, expected };
}

const products = {
  'Docker 20.10': describeRecorded('20.10', native),
  'Docker 26.1': describeRecorded('26.1', native),
  'Docker 28.5': describeRecorded('28.5', native),
  'Docker 28.5 with cgroup v2': describeRecorded('28.5-cgroup-v2', native),
  'rootless Docker': describeRecorded('28.5-rootless', { ...virtualMachine, mountsOwnSocket: true }),
  "Fedora's Docker": {
    source: 'coreos/fedora-coreos-tracker, issue 585',
    info: { SecurityOptions: ['name=seccomp,profile=builtin', 'name=selinux'] },
    expected: { ...native, hasSelinux: true },
  },
  'Docker Desktop under WSL': {
    source: 'docker/for-win, issue 7867: the daemon has a WSL distribution of its own',
    info: { Name: 'docker-desktop' },
    expected: virtualMachine,
  },
  'Rancher Desktop under WSL': {
    source: 'rancher-sandbox/rancher-desktop, docs/networking/windows/rancher-desktop-networking.md',
    hasSeparateNetwork: true,
    expected: { route: 'tunnel' },
  },
  'Colima on a Mac': {
    source: 'docker/actions-toolkit, pull request 201: the daemon runs in a virtual machine with Ubuntu',
    platform: 'darwin',
    here: { kernel: '24.6.0' },
    expected: virtualMachine,
  },
  'OrbStack on a Mac': {
    source: 'orbstack/orbstack, issue 2150',
    platform: 'darwin',
    here: { kernel: '25.0.0' },
    nameserver: '0.250.250.200',
    expected: virtualMachine,
  },
  "a job's container": {
    source: 'test/docker/job-container.test.ts',
    here: { ...jobHost, container: { networks: ['jobs'] } },
    expected: { route: 'tunnel', mountsOwnSocket: false },
  },
  "a job's container on the host network": {
    source: 'a container of Docker 20.10 with --network host, which has the name of its machine',
    here: { container: { networks: ['host'] } },
    expected: native,
  },
  'docker:dind as a service': {
    source: 'test/docker/remote-engine.test.ts',
    endpoint: atHost('docker'),
    here: jobHost,
    expected: { route: 'tunnel', mountsOwnSocket: false },
  },
} satisfies Record<string, Product>;

const socketPath = '/run/other/docker.sock';

function describeMachine({
  info,
  here,
  endpoint = atSocket(socketPath),
  hasSeparateNetwork,
}: Omit<Product, 'source' | 'expected'>) {
  const machine = describeEngineMachine(
    endpoint,
    { Name: 'laptop', KernelVersion: '6.6.0', ...info },
    { hostname: 'laptop', kernel: '6.6.0', ...here },
  );
  return hasSeparateNetwork ? withSeparateNetwork(machine) : machine;
}

it.each<[string, Product]>(Object.entries(products))('a new cluster suits %s', (_, product) => {
  const { platform = 'linux', nameserver = '192.0.2.53', expected } = product;
  const machine = describeMachine(product);
  expect({
    route: decideRoute(machine, undefined),
    hasAddressPerNode: hasAddressPerNode(machine, false, platform),
    mountsOwnSocket: machine.socketPath === socketPath,
    hasSelinux: machine.hasSelinux,
  }).toMatchObject({ hasSelinux: false, ...expected });
  expect(selectUsableResolvers(['127.0.0.11', '0.0.0.0', nameserver], [])).toEqual([nameserver]);
});

describe('the route of a cluster', () => {
  const forwarded: ExistingRoute = { recorded: 'forwarder', hasForwarderVolume: true };
  const published: ExistingRoute = { recorded: 'published', hasForwarderVolume: false };
  const tunneled: ExistingRoute = { recorded: 'tunnel', hasForwarderVolume: true };

  it.each<[string, keyof typeof products, ExistingRoute, Route]>([
    ['with a forwarder stays', "a job's container", forwarded, 'forwarder'],
    ['of a release without forwarders stays', 'Docker 28.5', published, 'published'],
    ['with a tunnel stays', 'Docker 28.5', tunneled, 'tunnel'],
    ["that isn't published any more is a tunnel", 'docker:dind as a service', published, 'tunnel'],
    ['that has been in a virtual machine returns', 'Docker 28.5', { ...forwarded, recorded: 'published' }, 'forwarder'],
    [
      'that has been on Linux returns',
      'Docker Desktop under WSL',
      { ...published, recorded: 'forwarder' },
      'published',
    ],
  ])('%s with %s', (_, product, existing, route) => {
    expect(decideRoute(describeMachine(products[product]), undefined, existing)).toBe(route);
  });

  it.each(["a job's container", 'docker:dind as a service', 'Rancher Desktop under WSL'] as const)(
    'is never a tunnel with network.publish and %s',
    (product) => {
      const machine = describeMachine(products[product]);
      expect([undefined, tunneled].map((each) => decideRoute(machine, '0.0.0.0', each))).toEqual([
        'published',
        'published',
      ]);
    },
  );

  it("isn't a tunnel in a container that has the daemon at a local TCP port", () => {
    const machine = describeMachine({ ...products["a job's container"], endpoint: atHost('localhost') });
    expect(decideRoute(machine, undefined)).toBe('published');
  });
});

it("only a laptop's tunnel replaces published ports", () => {
  const names = Object.entries(products).flatMap(([name, each]) =>
    replacesPublishedPorts(describeMachine(each)) ? name : [],
  );
  expect(names).toEqual(['rootless Docker', 'Docker Desktop under WSL', 'Colima on a Mac', 'OrbStack on a Mac']);
});

it("nodes mount the target of a link to the daemon's socket", () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'engine-machine-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'docker.sock'), '');
  symlinkSync(join(folder, 'docker.sock'), join(folder, 'link.sock'));
  expect(describeMachine({ endpoint: atSocket(join(folder, 'link.sock')) }).socketPath).toBe(
    join(folder, 'docker.sock'),
  );
});

it("a container is only this process's own if the daemon knows it", async () => {
  const mountInfo = `9 8 8:1 /var/lib/docker/containers/${'a'.repeat(64)}/hostname /etc/hostname rw - ext4 /dev/sda1 rw`;
  const knows = { query: async () => ({ NetworkSettings: { Networks: { jobs: {} } } }) as never };
  expect(await inspectOwnContainer(knows, mountInfo)).toEqual({ networks: ['jobs'] });
  expect(await inspectOwnContainer(knows, '')).toBeUndefined();
  expect(
    await inspectOwnContainer({ query: () => Promise.reject(new Error('No such container')) }, mountInfo),
  ).toBeUndefined();
});
