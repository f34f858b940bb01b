/** @module-tag extended */
/** The port between ZooKeeper servers gets random data, from unknown clients and from peers. */
import { connect } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect } from 'vitest';
import { createLogger } from '#support/logging/logger';
import { damaged } from '#test/fuzz/damage';
import { fuzz } from '#test/fuzz/fuzz';
import { long } from '#test/fuzz/records';
import { type EmbeddedEnsemble, startEmbeddedZooKeeper } from '#test/support/embedded-zookeeper';
import { openAcl, openRaw, type RawClient } from '#test/support/raw-zookeeper-client';
import { encodePeerMessage, peerProtocol } from '../../src/peers/wire.ts';
import { lastApplicableIndex, noteSaved, peerConnected, step, takeOutput, tick } from '../../src/raft/core.ts';
import { proposeEntry } from '../../src/raft/leader.ts';
import { createRaftLog } from '../../src/raft/log.ts';
import { createRaft } from '../../src/raft/state.ts';
import { encodeLogFrame } from '../../src/storage/frames.ts';
import { peerMessage, raftMessage } from './peer-messages.ts';

let ensemble: EmbeddedEnsemble;
let client: RawClient;
const lines: string[] = [];
const log = createLogger((line) => lines.push(line), 'zookeeper', 'info');

beforeAll(async () => {
  ensemble = await startEmbeddedZooKeeper({ log });
  client = await openRaw((await ensemble.follower()).port);
  await client.ok('create', { path: '/witness', data: null, acl: openAcl, flags: 0 });
  lines.length = 0;
});
afterAll(() => ensemble.close());

const hello = fc
  .record({ from: fc.integer({ min: 0, max: 5 }), to: fc.integer({ min: 1, max: 3 }), nonce: long })
  .map((fields) => ({ kind: 'hello' as const, hello: { protocol: peerProtocol, cluster: '', ...fields } }));

fuzz('quorum', 'a stranger changes nothing, whoever it says to be', {
  values: fc.record({
    server: fc.nat(2),
    hello: damaged(hello.map(encodePeerMessage)),
    messages: damaged(fc.array(peerMessage, { maxLength: 10 }).map((all) => Buffer.concat(all.map(encodePeerMessage)))),
  }),
  runs: 60,
  async check({ server, hello, messages }) {
    const socket = connect(ensemble.servers[server]!.quorumPort, '127.0.0.1');
    const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
    socket.on('error', () => {});
    socket.resume();
    socket.end(Buffer.concat([hello, messages]));
    await closed;
    // Through a follower: the peers have to be in touch.
    expect(await client.code('setData', { path: '/witness', data: null, version: -1 })).toBe(0);
    // The leader stays the same, all servers are connected, and the only log line is the complaint about the unknown
    // client.
    expect(lines.filter((line) => !/malformed bytes on the quorum port/.test(line))).toEqual([]);
    lines.length = 0;
  },
});

fuzz('quorum', 'the consensus core takes any message of a peer, and what it gives can be stored', {
  values: fc.array(fc.record({ from: fc.constantFrom(2, 3), message: raftMessage, leads: fc.boolean() })),
  runs: 500,
  check(steps) {
    const raft = createRaft({
      id: 1,
      voters: [1, 2, 3],
      log: createRaftLog({ index: 0, term: 0 }),
      term: 0,
      votedFor: undefined,
      commit: 0,
      heartbeatMs: 10,
      electionMs: 100,
      quickElectionMs: [5, 25],
      random: () => 0.5,
    });
    let now = 0;
    const work = () => {
      for (let output = takeOutput(raft); output; output = takeOutput(raft)) {
        for (const { message } of [...output.send, ...output.afterSave]) encodePeerMessage({ kind: 'raft', message });
        const { save } = output;
        if (!save) continue;
        if (save.state) encodeLogFrame([{ kind: 'state', ...save.state }]);
        if (save.entries) encodeLogFrame([{ kind: 'entries', ...save.entries }]);
        if (save.snapshot)
          encodeLogFrame([{ kind: 'reset', index: save.snapshot.index, term: save.snapshot.lastTerm }]);
        noteSaved(raft, save, now);
      }
    };
    for (const peer of [2, 3]) peerConnected(raft, peer, now);
    for (const { from, message, leads } of steps) {
      now += 200;
      tick(raft, now);
      work();
      // Now and then it is elected, so that it has followers to hear of.
      if (leads) {
        step(raft, 2, { type: 'preVoteReply', term: raft.term + 1, granted: true }, now);
        work();
        step(raft, 2, { type: 'voteReply', term: raft.term, granted: true }, now);
        proposeEntry(raft, Buffer.from('x'));
      }
      step(raft, from, message, now);
      work();
      expect(lastApplicableIndex(raft)).toBeLessThanOrEqual(raft.commit);
    }
  },
});
