import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { coalesce } from '#support/async/coalesce';
import { messageOf } from '#support/errors';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import type { Logger } from '#support/logging/logger';
import { type Build, thisBuild } from '#support/package/build-info';
import type { Clock } from '#support/time/clock';
import type { RecoveredAgent } from '../core/model.ts';
import { type AgentRecord, type AgentRecords, isAgentId, isRegistration, type Registry } from './records.ts';

/** The content of `registry.json`, as all versions write it. */
export interface RegistryState {
  /** The build that wrote the file. The first two releases didn't record it. */
  writtenBy?: Build | undefined;
  /**
   * Decides which master's copy is the latest one: when the leader that wrote it was elected (milliseconds since 1970),
   * and its number of writes.
   */
  revision: { elected: number; count: number };
  agents: RecoveredAgent[];
  /** Agent id → seconds since 1970. */
  unreachable: Record<string, number>;
  gone: Record<string, number>;
  deactivated: string[];
  /** Only a master without ZooKeeper stores its policies here. */
  policies?: unknown;
}

function registryFile(workDir: string): string {
  return join(workDir, 'registry.json');
}

/**
 * Opens the registry of a master without ZooKeeper, which is a JSON file in its work directory.
 * @param workDir if undefined, the registry is kept in memory only
 */
export async function openFileRegistry(workDir: string | undefined, clock: Clock, log: Logger): Promise<Registry> {
  const state = workDir === undefined ? undefined : await readRegistryFile(workDir, log);
  const records = new Map(state && toAgentRecords(state));
  let policies = state?.policies;
  let failure: unknown;
  let lastWrite = Promise.resolve();
  const write = coalesce(async () => {
    if (workDir === undefined) return;
    try {
      await mkdir(workDir, { recursive: true, mode: 0o700 });
      await writeFileAtomic(registryFile(workDir), JSON.stringify({ ...toState(records, clock.now()), policies }));
      failure = undefined;
    } catch (error) {
      failure = error;
      log.warn('the registry could not be written', { file: registryFile(workDir), error: messageOf(error) });
    }
  });
  return {
    records: new Map(records),
    save(id, record) {
      if (record) records.set(id, record);
      else records.delete(id);
      lastWrite = write();
    },
    policies,
    savePolicies(changed) {
      policies = changed;
      lastWrite = write();
    },
    async stored() {
      await lastWrite;
      if (failure !== undefined) throw new Error(`The registry could not be written: ${messageOf(failure)}`);
    },
    close: () => lastWrite,
  };
}

/** Reads the registry file. Returns undefined if there is none, or if it is invalid; an invalid file is renamed. */
export async function readRegistryFile(workDir: string, log: Logger): Promise<RegistryState | undefined> {
  const file = registryFile(workDir);
  const text = await readTextIfExists(file);
  const state = text === undefined ? undefined : parseRegistryState(text);
  if (text === undefined || state) return state;
  // Move the file aside, or the next change would overwrite it.
  const backupPath = `${file}.unreadable`;
  await rename(file, backupPath);
  log.error(
    "The registry isn't in this master's format: agents that were deactivated or marked gone are treated like others, " +
      'unless another master knows better. To restore it, stop all masters and put it back for the devcluster that wrote it',
    { kept: backupPath },
  );
  return undefined;
}

/** Parses a registry; undefined if it is invalid. */
export function parseRegistryState(text: string): RegistryState | undefined {
  try {
    const state = JSON.parse(text) as Partial<RegistryState> | null;
    const { revision, agents, unreachable, gone, deactivated } = state ?? {};
    const valid =
      Number.isFinite(revision?.elected) &&
      Number.isFinite(revision?.count) &&
      Array.isArray(agents) &&
      agents.every((agent) => isAgentId(agent?.id) && isRegistration(agent)) &&
      isTimes(unreachable) &&
      isTimes(gone) &&
      Array.isArray(deactivated) &&
      deactivated.every(isAgentId);
    return valid ? (state as RegistryState) : undefined;
  } catch {
    return undefined;
  }
}

function isTimes(value: unknown): boolean {
  return (
    typeof value === 'object' &&
    value !== null &&
    Object.entries(value).every(([id, time]) => isAgentId(id) && Number.isFinite(time))
  );
}

export function toAgentRecords({ agents, unreachable, gone, deactivated }: RegistryState): AgentRecords {
  const records = new Map<string, AgentRecord>();
  const add = (id: string, more: AgentRecord) => records.set(id, { ...records.get(id), ...more });
  for (const { id, ...registered } of agents) add(id, { registered });
  for (const [id, time] of Object.entries(unreachable)) add(id, { unreachable: time });
  for (const [id, time] of Object.entries(gone)) add(id, { gone: time });
  for (const id of deactivated) add(id, { deactivated: true });
  return records;
}

function toState(records: AgentRecords, now: number): RegistryState {
  const state: RegistryState = {
    writtenBy: thisBuild(),
    revision: { elected: now, count: 0 },
    agents: [],
    unreachable: {},
    gone: {},
    deactivated: [],
  };
  for (const [id, { registered, unreachable, gone, deactivated }] of records) {
    if (registered) state.agents.push({ id, ...registered });
    if (unreachable !== undefined) state.unreachable[id] = unreachable;
    if (gone !== undefined) state.gone[id] = gone;
    if (deactivated) state.deactivated.push(id);
  }
  return state;
}
