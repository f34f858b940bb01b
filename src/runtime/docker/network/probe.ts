// Finds out what a container sees of the engine's machine.
import { readlinkSync } from 'node:fs';
import type Docker from 'dockerode';
import { valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { parseNameservers } from '#support/net/resolv-conf';
import { labels } from '../../../components/docker-names.ts';
import { removeContainer } from '../cluster-containers.ts';
import { commonHostConfig } from '../container-specs.ts';
import { createContainer } from '../engine/client.ts';
import type { DockerEngine } from '../engine/engine.ts';
import { ignoreStatuses } from '../engine/errors.ts';
import { createLineReader } from '../engine/log-stream.ts';
import { type EngineMachine, withSeparateNetwork } from '../engine/machine.ts';

export interface ProbeContainer {
  /** The image of the nodes. */
  image: string;
  /** The cluster with which the container is removed if this command is killed. */
  cluster?: string;
}

export interface NetworkView {
  nameservers: string[];
  /** Is only true if the container has certainly been in another network namespace than this process. */
  isSeparate: boolean;
  /** Is only true if the container has certainly been in this process's network namespace. */
  isShared: boolean;
}

/** One container answers both questions, since each takes the engine a third of a second. */
export async function probeNetwork(
  docker: Docker,
  probe: ProbeContainer,
  network: 'host' | 'none',
): Promise<NetworkView> {
  const script = 'readlink /proc/self/ns/net; cat /etc/resolv.conf';
  const lines = await runProbe(docker, probe, network, ['/bin/sh', '-c', script]);
  const ownNamespace = valueOr(() => readlinkSync('/proc/self/ns/net'), undefined);
  const namespace = lines.find((line) => /^net:\[\d+\]$/.test(line));
  return {
    nameservers: parseNameservers(lines.join('\n')),
    isSeparate: namespace !== undefined && ownNamespace !== undefined && namespace !== ownNamespace,
    isShared: namespace !== undefined && namespace === ownNamespace,
  };
}

/** Describes the engine's machine as `up` finds it for a new cluster. A probe that fails decides nothing. */
export async function probeMachine(engine: DockerEngine, image: string): Promise<EngineMachine> {
  const machine = await engine.machine();
  if (!machine.sharesNetwork || machine.isLoopbackUnreachable) return machine;
  const view = await engine.with((docker) => probeNetwork(docker, { image }, 'host')).catch(fallBackTo(undefined));
  return view?.isSeparate ? withSeparateNetwork(machine) : machine;
}

/** Whether the port forwarder would run in this process's network. If the probe fails, the result is false. */
export async function canForwardPorts(
  engine: DockerEngine,
  cluster: string,
  ensureImage: () => Promise<string>,
): Promise<boolean> {
  if (!(await engine.machine()).sharesNetwork) return false;
  const probe = { cluster, image: await ensureImage() };
  const view = await engine.with((docker) => probeNetwork(docker, probe, 'host')).catch(fallBackTo(undefined));
  return view?.isShared === true;
}

/** Runs a command in a temporary container, and returns the lines of its output. */
export async function runProbe(
  docker: Docker,
  { cluster, image, mounts }: ProbeContainer & { mounts?: Docker.MountSettings[] },
  network: string,
  command: string[],
): Promise<string[]> {
  const container = await createContainer(docker, {
    Image: image,
    Entrypoint: command,
    Cmd: [],
    Labels: cluster === undefined ? {} : { [labels.cluster]: cluster },
    HostConfig: { ...commonHostConfig(false), NetworkMode: network, ...(mounts && { Mounts: mounts }) },
  });
  try {
    await container.start();
    await container.wait();
    const output = await container.logs({ stdout: true, timestamps: true });
    return createLineReader()(output).map(({ text }) => text.trim());
  } finally {
    await ignoreStatuses(removeContainer(container), 404, 409);
  }
}
