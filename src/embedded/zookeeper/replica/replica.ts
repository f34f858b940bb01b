/** Starts and stops a replica, and handles the events of its peers, disk and clock. */
import { messageOf } from '../../../support/errors.ts';
import { membershipOf } from '../config.ts';
import { createHostClock } from '../host-clock.ts';
import { createLinks } from '../peers/links.ts';
import type { PeerMessage } from '../peers/wire.ts';
import { noteSaved, peerConnected, peerDisconnected, step, tick } from '../raft/core.ts';
import { createRaft, type Save } from '../raft/state.ts';
import { Machine } from '../state/machine.ts';
import { decodeState } from '../state/snapshot.ts';
import { openStorage } from '../storage/storage.ts';
import { takeForwarded } from './commands.ts';
import { updateFollowing, updateTarget } from './serving.ts';
import { createSnapshots, receiveSnapshot } from './snapshots.ts';
import { fail, type Replica, type ReplicaOptions } from './state.ts';
import { sendAll, settle } from './turn.ts';

/** @throws DataError, system errors */
export function createReplica(options: ReplicaOptions): Replica {
  const { config, clock, random, log, network } = options;
  const { extendedTypes, skipAcl } = config;
  const machine = new Machine({ extendedTypes, skipAcl, membership: membershipOf(config) });
  const storage = openStorage({
    logFolder: `${config.dataLogDir}/embedded-1`,
    snapshotFolder: `${config.dataDir}/embedded-1`,
    forceSync: config.forceSync,
    keepSnapshots: config.purge.keep,
    onSaved: (save) => onSaved(replica, save),
    onFailure: (error) => fail(replica, `the log can't be written: ${messageOf(error)}`),
    hasPeers: config.peers.length > 1,
    useSnapshot: (data) => machine.restore(decodeState(data)),
  });
  const { recovered } = storage;
  for (const warning of recovered.warnings) log.warn(warning);
  if (recovered.loss) log.error(`${recovered.loss.reason}: the other servers must send the following entries again`);
  const snapshots = createSnapshots(recovered.snapshot, random);
  const hostClock = createHostClock(clock, config.tickTime / 2, (lateMs) => onPulse(replica, lateMs));
  const replica: Replica = {
    options,
    machine,
    storage,
    hostClock,
    raft: createRaft({
      id: config.id,
      voters: config.peers.map((peer) => peer.id),
      log: recovered.log,
      term: recovered.term,
      votedFor: recovered.votedFor,
      lost: recovered.loss,
      commit: snapshots.index,
      // This is a little less than the interval of the pulses, so that each pulse sends a heartbeat.
      heartbeatMs: config.tickTime * 0.4,
      electionMs: config.tickTime * config.syncLimit,
      quickElectionMs: [5, 25],
      random,
    }),
    links: createLinks({
      self: config.peers.find((peer) => peer.id === config.id)!,
      others: config.peers.filter((peer) => peer.id !== config.id),
      network,
      clock,
      now: hostClock.now,
      log,
      pingMs: (config.tickTime * config.syncLimit) / 4,
      cluster: () => options.identity.ensemble,
      onConnected: (peer) => onConnected(replica, peer),
      onDisconnected: (peer) => onDisconnected(replica, peer),
      onMessage: (peer, message) => onMessage(replica, peer, message),
      onForeign: (peer, reason) => onForeign(replica, peer, reason),
    }),
    schedule: onceATurn(() => attempt(replica, () => settle(replica))),
    stopped: false,
    leading: false,
    following: undefined,
    serving: false,
    appliedIndex: snapshots.index,
    afterSaves: [],
    snapshots,
    leftOut: [],
    foreigners: new Set(),
  };
  return replica;
}

/** Opens the quorum port. */
export async function listen({ raft, links }: Replica): Promise<void> {
  if (raft.others.length > 0) await links.listen();
}

export function start({ raft, links, hostClock, schedule }: Replica): void {
  if (raft.others.length > 0) links.start();
  tick(raft, hostClock.now());
  schedule();
}

export async function stop(replica: Replica): Promise<void> {
  replica.stopped = true;
  replica.hostClock.stop();
  await replica.links.close();
  await replica.storage.close();
}

function onceATurn(work: () => void): () => void {
  let due = false;
  return () => {
    if (due) return;
    due = true;
    setImmediate(() => {
      due = false;
      work();
    });
  };
}

/** Runs `work`, and fails the replica if it throws. So a bug restarts only this service, and not the whole process. */
function attempt(replica: Replica, work: () => void): void {
  if (replica.stopped) return;
  try {
    work();
  } catch (error) {
    replica.options.log.error('the replica failed', { error: error instanceof Error ? error.stack : messageOf(error) });
    fail(replica, `unexpected failure of the replicated log: ${messageOf(error)}`);
  }
}

function onSaved(replica: Replica, save: Save): void {
  const afterSave = replica.afterSaves.shift()!;
  if (replica.stopped) return;
  sendAll(replica, afterSave);
  const lacked = replica.raft.lost;
  noteSaved(replica.raft, save, replica.hostClock.now());
  if (lacked && !replica.raft.lost) {
    replica.storage.forgetLoss();
    replica.options.log.info('the log is complete again');
  }
  replica.schedule();
}

function onPulse({ options, raft, links, hostClock, schedule }: Replica, lateMs: number): void {
  const { tickTime, syncLimit } = options.config;
  raft.electionMs = tickTime * syncLimit + options.clock.patience();
  tick(raft, hostClock.now());
  schedule();
  links.pulse(raft.electionMs);
  options.onPulse(lateMs);
}

function onConnected({ raft, hostClock, schedule }: Replica, peer: number): void {
  peerConnected(raft, peer, hostClock.now());
  schedule();
}

function onDisconnected(replica: Replica, peer: number): void {
  replica.options.log.debug('lost a peer', { peer });
  peerDisconnected(replica.raft, peer, replica.hostClock.now());
  // Forwarded commands may be lost: clients must learn that the outcome of their requests is unknown.
  if (peer === replica.following?.leader) replica.following = undefined;
  replica.schedule();
}

function onMessage(replica: Replica, peer: number, message: PeerMessage): void {
  const { options, raft, hostClock } = replica;
  if (message.kind === 'raft' && message.message.type === 'snapshot') receiveSnapshot(replica, message.message.data);
  attempt(replica, () => {
    if (message.kind === 'raft') {
      const m = message.message;
      step(raft, peer, m, hostClock.now());
      updateFollowing(replica);
      updateTarget(replica, peer, m);
      replica.schedule();
      // This comes after `step`, so that the session report is sent together with the reply to the heartbeat.
      if (m.type === 'heartbeat' && replica.following?.leader === peer) options.onLeaderBeat();
    } else if (message.kind === 'forward') takeForwarded(replica, message.command, peer);
    else if (message.kind === 'touch' && raft.role === 'leader') options.onTouched(message.sessions, peer);
  });
}

function onForeign(replica: Replica, peer: number, reason: string): void {
  const { options, raft, foreigners } = replica;
  if (foreigners.has(peer)) return;
  foreigners.add(peer);
  options.log.error('a peer belongs to another ensemble', { peer, reason });
  if (foreigners.size >= raft.majority)
    fail(replica, `${reason}; the data folder must be that of this ensemble, or empty`);
}
