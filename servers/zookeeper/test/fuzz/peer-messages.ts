/** Every message that ZooKeeper servers send each other. */
import * as fc from 'fast-check';
import { long } from '#test/fuzz/records';
import { type PeerMessage, peerProtocol } from '../../src/peers/wire.ts';
import type { RaftMessage } from '../../src/raft/messages.ts';

export const index = fc.nat({ max: 2 ** 47 });
const data = fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes));
export const entry = fc.record({ term: index, data });

/** Messages of servers about the log. */
export const raftMessage = fc.oneof(
  fc.record({ type: fc.constantFrom('preVote', 'vote'), term: index, lastIndex: index, lastTerm: index }),
  fc.record({ type: fc.constantFrom('preVoteReply', 'voteReply'), term: index, granted: fc.boolean() }),
  fc.record({
    type: fc.constant('append'),
    term: index,
    prevIndex: index,
    prevTerm: index,
    commit: index,
    entries: fc.array(entry, { maxLength: 5 }),
  }),
  fc.record({ type: fc.constant('appendReply'), term: index, ok: fc.constant(true), match: index }),
  fc.record({ type: fc.constant('appendReply'), term: index, ok: fc.constant(false), rejected: index, hint: index }),
  fc.record({ type: fc.constant('heartbeat'), term: index, commit: index, sent: index }),
  fc.record({ type: fc.constant('heartbeatReply'), term: index, sent: index, last: index }),
  fc.record({ type: fc.constant('resign'), term: index }),
  fc.record({ type: fc.constant('snapshot'), term: index, index, lastTerm: index, data }),
) as fc.Arbitrary<RaftMessage>;

export const peerMessage = fc.oneof(
  raftMessage.map((m) => ({ kind: 'raft', message: m })),
  fc.record({ kind: fc.constant('forward'), command: data }),
  fc.record({ kind: fc.constant('touch'), sessions: fc.array(long) }),
  fc.record({ kind: fc.constant('refused'), reason: fc.string(), foreign: fc.boolean() }),
  fc.constant({ kind: 'ping' }),
  fc.record({
    kind: fc.constant('hello'),
    hello: fc.record({
      protocol: fc.constant(peerProtocol),
      from: fc.nat(),
      to: fc.nat(),
      cluster: fc.string(),
      nonce: long,
    }),
  }),
  fc.record({ kind: fc.constant('echo'), nonce: long }),
) as fc.Arbitrary<PeerMessage>;
