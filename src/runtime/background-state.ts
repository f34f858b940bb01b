// Each program that serves a cluster in the background has a state file in the cluster's folder, which names its process.
import { readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';
import { bootId, isAlive, type ProcessIdentity } from '#support/processes/process';

/** This is also the name of the program's bundle in dist/. */
export type BackgroundProgram = 'tunnel' | 'entry-forwarder';

export interface BackgroundState extends ProcessIdentity {
  boot?: string | undefined;
}

/** Containers that share a state folder have loopback addresses of their own, so each needs its own process. */
export function locateStateFile(clusterFolder: string, program: BackgroundProgram): string {
  const networkNamespace = valueOr(() => readlinkSync('/proc/self/ns/net'), '').replace(/\D/g, '');
  return join(clusterFolder, `${program}${networkNamespace && `-${networkNamespace}`}.json`);
}

export function readStateFile<State extends BackgroundState>(stateFile: string): State | undefined {
  return valueOr(() => JSON.parse(readFileSync(stateFile, 'utf8')) as State, undefined);
}

/** Returns the content of a state file, if its process runs. */
export function readLiveState<State extends BackgroundState>(stateFile: string): State | undefined {
  const state = readStateFile<State>(stateFile);
  return state && state.boot === bootId() && isAlive(state) ? state : undefined;
}
