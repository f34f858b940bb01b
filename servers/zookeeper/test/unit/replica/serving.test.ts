import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { noLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import { timeoutUnderTest } from '#test/support/deadline';
import { freePorts } from '#test/support/free-ports';
import { createManualClock } from '#test/support/manual-clock';
import { parseZooConfig } from '../../../src/config.ts';
import { claimDataFolder } from '../../../src/identity.ts';
import { createPeerLinks } from '../../../src/peers/links.ts';
import type { RaftMessage } from '../../../src/raft/messages.ts';
import { createReplica, listen, start, stop } from '../../../src/replica/replica.ts';
import { type Command, encodeCommand } from '../../../src/state/commands.ts';

/** Server 1 of two, whose leader is the test. Time stands still, so it begins no election. */
async function startFollower() {
  const folder = await mkdtemp(join(tmpdir(), 'zookeeper-serving-'));
  const ports = await freePorts(4);
  const servers = [1, 2].map((id) => `server.${id}=127.0.0.1:${ports[id - 1]}:${ports[id + 1]}`);
  const lines = ['tickTime=500', 'initLimit=20', 'syncLimit=10', `dataDir=${folder}`, ...servers];
  const config = parseZooConfig(lines.join('\n'), () => '1');
  const common = { clock: createManualClock(), network: createNetwork(), log: noLogger };
  const connected = Promise.withResolvers<void>();
  const serves = Promise.withResolvers<bigint[]>();
  let onAcknowledged = () => {};
  const replica = createReplica({
    ...common,
    config,
    identity: claimDataFolder(config),
    random: () => 0,
    onServing: (): void => serves.resolve([...replica.machine.state.sessions.keys()]),
    onFailure: (reason) => serves.reject(new Error(reason)),
    onApplied() {},
    onPulse() {},
    onLeaderBeat() {},
    onLeading() {},
    onTouched() {},
  });
  const leader = createPeerLinks({
    ...common,
    self: config.peers[1]!,
    others: [config.peers[0]!],
    now: () => 0,
    pingMs: 1000,
    cluster: () => '',
    onConnected: () => connected.resolve(),
    onMessage(_, message) {
      if (message.kind === 'raft' && message.message.type === 'appendReply') onAcknowledged();
    },
    onDisconnected() {},
    onForeign() {},
  });
  onTestFinished(async () => {
    await Promise.all([stop(replica), leader.close()]);
    common.network.close();
    await rm(folder, { recursive: true, force: true });
  });
  await Promise.all([listen(replica), leader.listen()]);
  start(replica);
  leader.start();
  await connected.promise;
  await expect.poll(() => replica.links.connected(2)).toBe(true);
  return {
    /** The sessions that it has when it begins to serve clients. */
    firstServed: serves.promise,
    /** Resolves when the entries are on its disk. */
    send: (message: RaftMessage) =>
      new Promise<void>((resolve) => {
        onAcknowledged = resolve;
        leader.send(1, { kind: 'raft', message });
      }),
  };
}

const entry = (command: Command) => ({ term: 1, data: encodeCommand({ server: 2, run: 0, sequence: 0 }, command) });
const session = (sessionId: bigint) =>
  entry({ kind: 'openSession', sessionId, timeoutMs: timeoutUnderTest(4000), password: Buffer.alloc(16) });

test('a follower serves clients only when it has applied the last entry that its leader had committed', async () => {
  const { send, firstServed } = await startFollower();
  const entries = [{ term: 1, data: Buffer.alloc(0) }, entry({ kind: 'nameEnsemble', name: 'test' }), session(1n)];
  await send({ type: 'append', term: 1, prevIndex: 0, prevTerm: 0, commit: 0, entries });
  // It can apply three entries at once, and the fourth when that is on its disk.
  await send({ type: 'append', term: 1, prevIndex: 3, prevTerm: 1, commit: 4, entries: [session(2n)] });
  expect(await firstServed).toEqual([1n, 2n]);
});
