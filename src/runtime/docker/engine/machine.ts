import { realpathSync } from 'node:fs';
import { engineSocket } from '../../../components/docker-names.ts';
import { valueOr } from '../../../support/errors.ts';
import { type EngineEndpoint, isLocal } from './endpoint.ts';

/** Describes the machine that an engine runs on, and the engine's rights there. */
export interface EngineMachine {
  /** The path of the engine's own socket, as needed for bind mounts. */
  socketPath: string;
  /** A rootless engine can only publish ports that its user may open. */
  rootless: boolean;
  /** Whether the engine runs on this machine itself, and not in a virtual machine, a container or elsewhere. */
  isThisMachine: boolean;
  /** Whether containers can use this machine's own network, and see there who makes a connection. */
  sharesNetwork: boolean;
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

/**
 * An engine on this machine's own kernel sees its socket at the same path as we do. Any other engine is in a virtual
 * machine, a container or elsewhere, and is assumed to have its socket at the usual path.
 */
export function describeEngineMachine(
  endpoint: EngineEndpoint,
  info: EngineSystemInfo,
  here: { hostname: string; kernel: string },
): EngineMachine {
  // The response isn't validated, so the options are searched as text.
  const options = JSON.stringify(info.SecurityOptions ?? []);
  const hasSecurityOption = (name: string) => options.includes(`name=${name}`);
  const rootless = hasSecurityOption('rootless');
  // The engine counts as being on this machine if its kernel matches and, unless it is rootless, its host name too.
  const isSameMachine = info.KernelVersion === here.kernel && (info.Name === here.hostname || rootless);
  const socketPath = endpoint.kind === 'unix' && isSameMachine ? resolveLinks(endpoint.socketPath) : engineSocket;
  return {
    socketPath: socketPath === resolveLinks(engineSocket) ? engineSocket : socketPath,
    rootless,
    isThisMachine: isLocal(endpoint) && isSameMachine,
    // With user namespaces, no container can be root in the network of the engine's machine.
    sharesNetwork: isLocal(endpoint) && isSameMachine && !rootless && !hasSecurityOption('userns'),
  };
}

/** Resolves symbolic links, which may lead elsewhere for the engine. */
function resolveLinks(path: string): string {
  return valueOr(() => realpathSync(path), path);
}
