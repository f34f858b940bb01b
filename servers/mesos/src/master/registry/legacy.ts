import { masterAddress } from '#protocols/mesos/leader';
import type { MasterInfo } from '#protocols/mesos/types';
import { httpCall } from '#support/http/client';
import type { Route } from '#support/http/server';
import type { Logger } from '#support/logging/logger';
import type { Network } from '#support/net/network';
import type { Clock } from '#support/time/clock';
import { parseRegistryState, type RegistryState, readRegistryFile, toAgentRecords } from './file.ts';
import type { AgentRecords } from './records.ts';

/**
 * Imports the registry of the first two releases, in which each master had a copy in a file. The first leader reads the
 * other masters' copies at this path, and imports the latest one.
 */
const legacyRoutePath = '/internal/registry';
const requestTimeoutMs = 1000;

/** The largest expected difference of the masters' clocks, in milliseconds. */
const clockToleranceMs = 24 * 60 * 60_000;

export interface LegacyRegistryOptions {
  workDir: string;
  /** How many masters are a majority. */
  quorum: number;
  /** Resolves with the other masters as soon as there are at least `count` of them. */
  waitForOthers: (count: number) => Promise<readonly MasterInfo[]>;
  network: Network;
  clock: Clock;
  log: Logger;
}

/**
 * Reads the latest copy among a majority of the masters, because this master may have missed changes. If this master
 * has no file, the cluster is new and the registry is empty.
 */
export async function readLegacyRegistry({
  workDir,
  quorum,
  waitForOthers,
  ...options
}: LegacyRegistryOptions): Promise<AgentRecords> {
  let latest = await readRegistryFile(workDir, options.log);
  if (!latest) return new Map();
  const { network, clock } = options;
  for (const copy of await Promise.all(
    (await waitForOthers(quorum - 1)).map((master) => fetchRegistryCopy(master, network)),
  ))
    if (copy && isLater(copy, latest, clock.now())) latest = copy;
  return toAgentRecords(latest);
}

async function fetchRegistryCopy(master: MasterInfo, { httpAgent }: Network): Promise<RegistryState | undefined> {
  const { ip, port } = masterAddress(master);
  const reply = await httpCall(`http://${ip}:${port}${legacyRoutePath}`, {
    agent: httpAgent,
    timeoutMs: requestTimeoutMs,
  }).catch(() => undefined);
  return reply?.status === 200 ? parseRegistryState(reply.body.toString('utf8')) : undefined;
}

function isLater({ revision: a }: RegistryState, { revision: b }: RegistryState, now: number): boolean {
  // A copy that is dated in the future would stay the latest forever.
  if (a.elected > now + clockToleranceMs) return false;
  return a.elected > b.elected || (a.elected === b.elected && a.count > b.count);
}

/** The route by which other masters read this master's copy. */
export function legacyRegistryRoute(workDir: string, log: Logger): Route {
  return {
    method: 'GET',
    path: new RegExp(`^${legacyRoutePath}$`),
    async handler() {
      const state = await readRegistryFile(workDir, log);
      return state ? { status: 200, body: state } : { status: 404 };
    },
  };
}
