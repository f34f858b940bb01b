// The program of a cluster's entry forwarder; see runtime/entry-forwarder.ts.

import { existsSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import { coalesce } from '#support/async/coalesce';
import { valueOr } from '#support/errors';
import { writeFileAtomicSync } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import { createNetwork } from '#support/net/network';
import { createRecordStore, isPlanned } from '../../cluster/state/record.ts';
import { readStateFile } from '../../runtime/background-state.ts';
import { type EntryForwarderSpec, type EntryForwarderState, updateSignal } from '../../runtime/entry-forwarder.ts';
import { createOwnerNetwork } from '../../runtime/process/owner-network.ts';
import { createEntryListeners } from './internal/entry-listeners.ts';

/** `stop` and `down` end the process. It also ends by itself within this time if its state file is deleted. */
const orphanCheckMs = 5_000;

async function main(): Promise<void> {
  const { cluster, stateHome, stateFile, owner } = (await json(process.stdin)) as EntryForwarderSpec;
  process.title = `devcluster: ${cluster} entry forwarder`;
  const state = readStateFile<EntryForwarderState>(stateFile)!;
  const records = createRecordStore({ XDG_STATE_HOME: stateHome });
  const readPlan = async () => {
    const record = await records.read(cluster);
    if (!isPlanned(record)) throw new Error('the cluster has no plan');
    return record.plan;
  };
  const listeners = createEntryListeners(readPlan, owner === undefined ? createNetwork() : createOwnerNetwork(owner));
  const update = coalesce(async () => {
    state.ports = await listeners.update().catch(fallBackTo(state.ports));
    state.updates++;
    valueOr(() => writeFileAtomicSync(stateFile, JSON.stringify(state)), null);
  });
  process.on(updateSignal, () => void update());
  setInterval(() => existsSync(stateFile) || process.exit(), orphanCheckMs);
  await update();
}

void main();
