// Starts and ends a cluster's entry forwarder: the process that gives each catalog entry a stable port at 127.0.0.1.
//
// A task's own address depends on its node and on the ports that Mesos offers. Fixing those in the definition would tie
// an entry to one node, restart existing entries, and travel to other clusters in snapshots. The port forwarder can't
// serve either, since local processes have none, and neither has a cluster whose ports Docker publishes.
import { retry } from '#support/async/retry';
import { withLock } from '#support/files/lock';
import { thisBuild } from '#support/package/build-info';
import { signalProcess } from '#support/processes/process';
import { endBackgroundProcess, launchInBackground, pollMs } from './background-process.ts';
import { type BackgroundState, locateStateFile, readLiveState } from './background-state.ts';
import type { StatePaths } from './paths.ts';

/** The ports at 127.0.0.1, by the ids of the apps to which they lead. */
export type EntryPorts = Readonly<Record<string, number>>;

export interface EntryForwarderSpec {
  cluster: string;
  /** The value of `XDG_STATE_HOME` with which the forwarder finds the cluster's record. */
  stateHome: string;
  stateFile: string;
  /** The only user besides root whose connections are passed on. Without an owner, all connections are. */
  owner: number | undefined;
}

export interface EntryForwarderState extends BackgroundState, Pick<EntryForwarderSpec, 'owner'> {
  /** The version of devcluster that has started the process. */
  version: string;
  /** How often the forwarder has tried to bring its ports in line with Marathon's apps. */
  updates: number;
  ports: EntryPorts;
}

/** This signal makes the forwarder update its ports. */
export const updateSignal = 'SIGHUP';

const updateTimeoutMs = 15_000;

const findStateFile = (paths: StatePaths, cluster: string) =>
  locateStateFile(paths.cluster(cluster).folder, 'entry-forwarder');

/** Returns the state of the cluster's forwarder, if this version has started it. Another may misread the record. */
function findForwarder(paths: StatePaths, cluster: string): EntryForwarderState | undefined {
  const state = readLiveState<EntryForwarderState>(findStateFile(paths, cluster));
  return state?.version === thisBuild().version ? state : undefined;
}

/** Returns the ports that are open at the moment. */
export function readEntryPorts(paths: StatePaths, cluster: string): EntryPorts {
  return findForwarder(paths, cluster)?.ports ?? {};
}

/** Starts the forwarder unless it runs, and waits until it has updated its ports. A forwarder without ports is ended. */
export function updateEntryForwarder(
  paths: StatePaths,
  settings: Omit<EntryForwarderSpec, 'stateFile'>,
  signal: AbortSignal,
): Promise<EntryPorts> {
  const { cluster } = settings;
  const stateFile = findStateFile(paths, cluster);
  const update = async () => {
    const earlier = findForwarder(paths, cluster);
    if (!earlier) {
      await endBackgroundProcess(stateFile);
      const initialState = { version: thisBuild().version, owner: settings.owner, updates: 0, ports: {} };
      launchInBackground('entry-forwarder', { ...settings, stateFile }, initialState);
    }
    // The signal would end a process that is still starting.
    else if (earlier.updates > 0) signalProcess(earlier, updateSignal);
    const pending = new Error('the forwarder of catalog entries does not respond');
    const readUpdatedPorts = async () => {
      const state = findForwarder(paths, cluster);
      if (!state) throw new Error('the forwarder of catalog entries has ended');
      if (state.updates === (earlier?.updates ?? 0)) throw pending;
      return state.ports;
    };
    const retryable = (error: unknown) => error === pending;
    const ports = await retry(readUpdatedPorts, { maxDelayMs: pollMs, timeoutMs: updateTimeoutMs, retryable, signal });
    if (Object.keys(ports).length === 0) await endBackgroundProcess(stateFile);
    return ports;
  };
  return withLock(paths.locksDir, `entry forwarder ${cluster}`, update, { signal });
}

/** Ends a forwarder that admits other users than it should, as after a change of `network.share`. */
export async function endEntryForwarderUnlessFor(
  paths: StatePaths,
  cluster: string,
  owner: number | undefined,
): Promise<void> {
  const state = findForwarder(paths, cluster);
  if (state && state.owner !== owner) await endEntryForwarder(paths, cluster);
}

/** Ends the cluster's forwarder, if it has one, and waits until its ports are free. */
export function endEntryForwarder(paths: StatePaths, cluster: string): Promise<void> {
  return endBackgroundProcess(findStateFile(paths, cluster));
}
