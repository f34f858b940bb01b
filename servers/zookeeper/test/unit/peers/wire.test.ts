import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { JuteError, JuteReader } from '#protocols/zookeeper/jute';
import { decodePeerMessage, encodePeerMessage, type PeerMessage } from '../../../src/peers/wire.ts';
import { encodeLogFrame, type LogRecord, readSegment } from '../../../src/storage/frames.ts';
import { entry, index, peerMessage } from '../../fuzz/peer-messages.ts';

describe('messages between servers', () => {
  test('are decoded as they were sent', async () => {
    await fc.assert(
      fc.property(peerMessage, (sent) => {
        const frame = encodePeerMessage(sent);
        expect(frame.readInt32BE(0)).toBe(frame.length - 4);
        expect(decodePeerMessage(new JuteReader(frame, 4))).toEqual(sent);
      }),
    );
  });

  test('with any bytes are either decoded or rejected', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        try {
          decodePeerMessage(new JuteReader(Buffer.from(bytes)));
        } catch (error) {
          expect(error).toBeInstanceOf(JuteError);
        }
      }),
    );
  });
});

describe('messages of released servers', () => {
  const data = Buffer.from('x');
  /** Release 0.2 encoded these frames. Fields and kinds are identified only by their positions. */
  const released: [PeerMessage, string][] = [
    [
      { kind: 'hello', hello: { protocol: 2, from: 1, to: 3, cluster: 'c', nonce: 7n } },
      '0000001d0000000000000002000000010000000300000001630000000000000007',
    ],
    [{ kind: 'refused', reason: 'no', foreign: true }, '0000000b00000001000000026e6f01'],
    [{ kind: 'forward', command: data }, '00000009000000030000000178'],
    [{ kind: 'touch', sessions: [5n] }, '0000001000000004000000010000000000000005'],
    [{ kind: 'ping' }, '0000000400000005'],
    [{ kind: 'echo', nonce: 7n }, '0000000c000000060000000000000007'],
    [
      { kind: 'raft', message: { type: 'preVote', term: 1, lastIndex: 2, lastTerm: 3 } },
      '000000200000000200000000000000000000000100000000000000020000000000000003',
    ],
    [
      { kind: 'raft', message: { type: 'preVoteReply', term: 1, granted: true } },
      '000000110000000200000001000000000000000101',
    ],
    [
      { kind: 'raft', message: { type: 'vote', term: 1, lastIndex: 2, lastTerm: 3 } },
      '000000200000000200000002000000000000000100000000000000020000000000000003',
    ],
    [
      { kind: 'raft', message: { type: 'voteReply', term: 1, granted: false } },
      '000000110000000200000003000000000000000100',
    ],
    [
      {
        kind: 'raft',
        message: { type: 'append', term: 1, prevIndex: 2, prevTerm: 3, commit: 4, entries: [{ term: 5, data: data }] },
      },
      '00000039000000020000000400000000000000010000000000000002000000000000000300000000000000040000000100000000000000050000000178',
    ],
    [
      { kind: 'raft', message: { type: 'appendReply', term: 1, ok: true, match: 1099511627776 } },
      '00000021000000020000000500000000000000010100000100000000000000000000000000',
    ],
    [
      { kind: 'raft', message: { type: 'appendReply', term: 1, ok: false, rejected: 2, hint: 3 } },
      '00000021000000020000000500000000000000010000000000000000020000000000000003',
    ],
    [
      { kind: 'raft', message: { type: 'heartbeat', term: 1, commit: 2, sent: 3 } },
      '000000200000000200000006000000000000000100000000000000020000000000000003',
    ],
    [
      { kind: 'raft', message: { type: 'heartbeatReply', term: 1, sent: 2, last: 3 } },
      '000000200000000200000007000000000000000100000000000000020000000000000003',
    ],
    [
      { kind: 'raft', message: { type: 'snapshot', term: 1, index: 2, lastTerm: 3, data: data } },
      '0000002500000002000000080000000000000001000000000000000200000000000000030000000178',
    ],
    [{ kind: 'raft', message: { type: 'resign', term: 1 } }, '0000001000000002000000090000000000000001'],
  ];

  test.each(released)('keep their bytes (%#)', (message, hex) => {
    expect(encodePeerMessage(message).toString('hex')).toBe(hex);
    expect(decodePeerMessage(new JuteReader(Buffer.from(hex, 'hex'), 4))).toEqual(message);
  });
});

describe('frames of the log', () => {
  const record = fc.oneof(
    fc.record({ kind: fc.constant('state'), term: index, votedFor: fc.option(fc.nat(255), { nil: undefined }) }),
    fc.record({ kind: fc.constant('entries'), from: index, list: fc.array(entry, { maxLength: 4 }) }),
    fc.record({ kind: fc.constantFrom('base', 'reset'), index, term: index }),
  ) as fc.Arbitrary<LogRecord>;

  test('are read as they were written, up to an incomplete one', async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(record, { minLength: 1 }), { minLength: 1 }), fc.nat(), (frames, cut) => {
        const bytes = frames.map((records) => encodeLogFrame(records));
        const whole = Buffer.concat(bytes);
        expect(readSegment(whole)).toEqual({
          records: frames.flat(),
          validBytes: whole.length,
          tail: 'none',
          behind: [],
        });
        const last = bytes.at(-1)!.length;
        const torn = whole.subarray(0, whole.length - 1 - (cut % (last - 1)));
        const before = whole.length - last;
        expect(readSegment(torn)).toEqual({
          records: frames.slice(0, -1).flat(),
          validBytes: before,
          tail: 'torn',
          behind: [],
        });
      }),
    );
  });
});
