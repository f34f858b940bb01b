// What commands and a tunnel's process tell each other.
import { type BackgroundState, locateStateFile, readLiveState, readStateFile } from '../../background-state.ts';
import type { EngineEndpoint } from '../engine/endpoint.ts';

/** The settings of a tunnel's process. They are passed by stdin, since the endpoint may have a private key. */
export interface TunnelSpec {
  cluster: string;
  endpoint: EngineEndpoint;
  forwarder: ForwarderRun;
  /** Runs the tunnel's server in the forwarder's container. */
  command: string[];
  stateFile: string;
  /** The only user besides root whose connections are passed on. Without an owner, all connections are. */
  owner?: number | undefined;
}

/** Identifies one run of the forwarder's container, with which the tunnel ends. */
interface ForwarderRun {
  id: string;
  startedAt: string;
}

/** The content of a tunnel's state file. */
export interface TunnelState extends BackgroundState {
  forwarder: ForwarderRun;
  /** Why ports can't be opened, a sentence each; undefined while the tunnel isn't open. */
  problems?: readonly string[];
  /** Why the tunnel has ended, or is reconnecting. */
  error?: string;
  /** Whether the tunnel was open, and has lost its connection to Docker. */
  isLost?: boolean;
}

export function findStateFile(clusterFolder: string): string {
  return locateStateFile(clusterFolder, 'tunnel');
}

export function readTunnelState(stateFile: string): TunnelState | undefined {
  return readStateFile(stateFile);
}

/** Returns the state of the cluster's tunnel, if its process runs. */
export function findLiveTunnel(clusterFolder: string): TunnelState | undefined {
  return readLiveState(findStateFile(clusterFolder));
}

/** @returns a sentence, if the cluster's tunnel has lost its connection and hasn't got it back */
export function describeLostTunnel(clusterFolder: string): string | undefined {
  const state = readTunnelState(findStateFile(clusterFolder));
  return state?.isLost
    ? `The connection to Docker was lost, so the cluster can't be reached: ${state.error}.`
    : undefined;
}

export function parseTunnelSpec(json: string): TunnelSpec {
  return JSON.parse(json, (_, value) => (value?.type === 'Buffer' ? Buffer.from(value.data) : value)) as TunnelSpec;
}
