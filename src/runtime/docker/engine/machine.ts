// The one description of this machine and its engine, from which route.ts decides how a cluster is reached. It rests on
// what the engine reports and on a probe, never on a product's name.
// A timeout never chooses a route, since a busy machine would then get a slower one for good.
import { realpathSync } from 'node:fs';
import { valueOr } from '#support/errors';
import { engineSocket } from '../../../components/docker-names.ts';
import { type EngineEndpoint, isLocal } from './endpoint.ts';

/** Describes the machine that an engine runs on, and the engine's rights there. */
export interface EngineMachine {
  /** The path of the engine's own socket, as needed for bind mounts. */
  socketPath: string;
  /** A rootless engine can only publish ports that its user may open. */
  rootless: boolean;
  /** Whether SELinux confines the engine's containers, which then can't connect to its socket. */
  hasSelinux: boolean;
  /** Whether the engine's address is that of another machine. */
  isRemote: boolean;
  /** Whether the engine runs this process's container. */
  isInEngine: boolean;
  /** Whether the engine runs on this machine itself, and not in a virtual machine, a container or elsewhere. */
  isThisMachine: boolean;
  /** Whether containers can use this machine's own network, and see there who makes a connection. */
  sharesNetwork: boolean;
  /** Whether it is certain that this process can't reach the loopback ports of the engine's machine. */
  isLoopbackUnreachable: boolean;
}

/** The fields of the engine's `GET /info` that are used here. */
export interface EngineSystemInfo {
  Name?: string;
  KernelVersion?: string;
  SecurityOptions?: string[] | null;
  DockerRootDir?: string;
  CgroupVersion?: string;
  CgroupDriver?: string;
}

/** Describes where this process runs. */
export interface ThisMachine {
  hostname: string;
  kernel: string;
  /** Is set if the engine runs this process's container. */
  container?: { networks: readonly string[] } | undefined;
}

/**
 * An engine on this machine's own kernel sees its socket at the same path as we do. Any other engine is in a virtual
 * machine, a container or elsewhere, and is assumed to have its socket at the usual path.
 */
export function describeEngineMachine(
  endpoint: EngineEndpoint,
  info: EngineSystemInfo,
  here: ThisMachine,
): EngineMachine {
  // The response isn't validated, so the options are searched as text.
  const options = JSON.stringify(info.SecurityOptions ?? []);
  const hasSecurityOption = (name: string) => options.includes(`name=${name}`);
  const rootless = hasSecurityOption('rootless');
  const isRemote = !isLocal(endpoint);
  // The engine counts as being on this machine if its kernel matches and, unless it is rootless, its host name too.
  const isSameMachine = info.KernelVersion === here.kernel && (info.Name === here.hostname || rootless);
  const socketPath = endpoint.kind === 'unix' && isSameMachine ? resolveLinks(endpoint.socketPath) : engineSocket;
  const { networks = [] } = here.container ?? {};
  // Whatever forwards the engine's TCP port to a container may forward other ports too.
  const isIsolated = endpoint.kind === 'unix' && networks.length > 0 && !networks.includes('host');
  return {
    socketPath: socketPath === resolveLinks(engineSocket) ? engineSocket : socketPath,
    rootless,
    hasSelinux: hasSecurityOption('selinux'),
    isRemote,
    isInEngine: here.container !== undefined,
    isThisMachine: !isRemote && isSameMachine,
    // With user namespaces, no container can be root in the network of the engine's machine.
    sharesNetwork: !isRemote && isSameMachine && !rootless && !hasSecurityOption('userns'),
    isLoopbackUnreachable: isRemote || isIsolated,
  };
}

/**
 * Corrects the description of an engine that has this machine's kernel and name, after a probe has found its host
 * network in another namespace. Rancher Desktop under WSL is such an engine.
 */
export function withSeparateNetwork(machine: EngineMachine): EngineMachine {
  return { ...machine, isThisMachine: false, sharesNetwork: false, isLoopbackUnreachable: true };
}

/** Resolves symbolic links, which may lead elsewhere for the engine. */
function resolveLinks(path: string): string {
  return valueOr(() => realpathSync(path), path);
}
