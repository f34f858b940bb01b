/** The replicated log: whatever gets in, every server applies it, and all come to the same state. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { damaged } from '#test/fuzz/damage';
import { fuzz } from '#test/fuzz/fuzz';
import { long } from '#test/fuzz/records';
import { request } from '#test/fuzz/requests';
import { timeoutUnderTest } from '#test/support/deadline';
import { type Command, decodeCommand, encodeCommand } from '../../src/state/commands.ts';
import { StateMachine } from '../../src/state/machine.ts';
import { createStateEncoder, decodeState } from '../../src/state/snapshot.ts';

const options = { extendedTypes: true, skipAcl: false };
const password = Buffer.alloc(16, 1);
const identities = fc.constantFrom([], [{ scheme: 'ip', id: '127.0.0.1' }], [{ scheme: 'digest', id: 'a:b' }]);
const sessionId = fc.oneof({ weight: 20, arbitrary: fc.constantFrom(1n, 2n) }, { weight: 1, arbitrary: long });

const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 20,
    arbitrary: fc
      .record({ sessionId, identities, request })
      .map(({ request: { type, body }, ...rest }): Command => ({ kind: 'request', type, body, ...rest })),
  },
  {
    weight: 1,
    arbitrary: sessionId.map((id): Command => ({ kind: 'openSession', sessionId: id, timeoutMs: 1, password })),
  },
  {
    weight: 1,
    arbitrary: sessionId.map((id): Command => ({ kind: 'attachSession', sessionId: id, timeoutMs: 2, password })),
  },
  { weight: 1, arbitrary: sessionId.map((id): Command => ({ kind: 'expireSession', sessionId: id, attachments: 0 })) },
  {
    weight: 1,
    arbitrary: fc.constantFrom('/a', '/c', '/', '/x').map((path): Command => ({ kind: 'removeNode', path })),
  },
);
const origin = { server: 1, run: 1, sequence: 1 };
const entry = fc.oneof(
  { weight: 20, arbitrary: command.map((one) => encodeCommand(origin, one)) },
  { weight: 1, arbitrary: damaged(command.map((one) => encodeCommand(origin, one))) },
  { weight: 1, arbitrary: fc.constant(Buffer.alloc(0)) },
);

/** Everything that clients could see, now or later. */
function view({ state }: StateMachine) {
  return {
    counters: [state.epoch, state.counter, state.tree.dataSize, state.ensemble],
    sessions: [...state.sessions.values()].map((one) => ({ ...one, ephemerals: [...one.ephemerals] })),
    nodes: new Map([...state.tree.nodes].map(([path, node]) => [path, { ...node, children: new Set(node.children) }])),
  };
}

fuzz('zookeeper', 'servers with the same log have the same state, one that started from a snapshot too', {
  values: fc.tuple(fc.array(entry, { maxLength: 60 }), fc.nat(60)),
  runs: 200,
  check([entries, cut]) {
    const first = new StateMachine(options);
    let second = new StateMachine(options);
    for (const machine of [first, second])
      for (const id of [1n, 2n])
        machine.apply(
          1,
          encodeCommand(origin, { kind: 'openSession', sessionId: id, timeoutMs: timeoutUnderTest(1), password }),
        );
    for (const [i, data] of entries.entries()) {
      if (i === cut)
        second = new StateMachine(options, decodeState(Buffer.concat([...createStateEncoder(second.state)])));
      const applied = first.apply(2, data);
      expect(second.apply(2, data)).toEqual(applied);
      // Only invalid commands may be skipped.
      if (applied.fault !== undefined) expect(() => decodeCommand(data)).toThrow();
    }
    expect(view(second)).toEqual(view(first));
    expect(view(new StateMachine(options, decodeState(Buffer.concat([...createStateEncoder(first.state)]))))).toEqual(
      view(first),
    );
  },
});
