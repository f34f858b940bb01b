import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { peerConnected, step, takeOutput } from '../../../src/raft/core.ts';
import { createRaftLog } from '../../../src/raft/log.ts';
import { createFollowerProgress } from '../../../src/raft/progress.ts';
import { createRaft } from '../../../src/raft/state.ts';
import { createWorld } from './simulation.ts';

/** More schedules than a developer's run has: RAFT_SCHEDULES=5000. */
const schedules = Number(process.env.RAFT_SCHEDULES ?? 120);

const calm = {
  loss: 0,
  duplication: 0,
  delay: 3,
  diskDelay: 3,
  crashes: 0,
  partitions: 0,
  proposalEvery: 20,
  snapshotEvery: Number.POSITIVE_INFINITY,
};

const faults = fc.record({
  seed: fc.integer({ min: 0, max: 0x7fffffff }),
  servers: fc.constantFrom(1, 3, 3, 3, 5),
  loss: fc.constantFrom(0, 0.02, 0.2),
  duplication: fc.constantFrom(0, 0.1),
  delay: fc.constantFrom(2, 20, 120),
  diskDelay: fc.constantFrom(1, 10, 100),
  crashes: fc.constantFrom(0, 0.5, 3),
  partitions: fc.constantFrom(0, 0.5, 2),
  proposalEvery: fc.constantFrom(3, 30),
  snapshotEvery: fc.constantFrom(5, 50, Number.POSITIVE_INFINITY),
});

describe('consensus in a simulated world', () => {
  test('keeps its guarantees despite loss, delay, duplication, reordering, crashes, partitions and slow disks', {
    tags: ['slow'],
  }, async () => {
    await fc.assert(
      fc.property(faults, (options) => {
        const world = createWorld(options);
        world.run(8000);
        const before = world.committed.size;
        world.heal();
        world.run(6000);
        // Whatever happened: afterwards there is one leader, it takes writes, and everybody has them.
        expect(world.nodes.filter((node) => node.raft.role === 'leader')).toHaveLength(1);
        expect(world.propose('after')).toBe(true);
        world.run(500);
        expect(world.committed.size).toBeGreaterThan(before);
        expect(new Set(world.nodes.map((node) => node.applied.hash)).size).toBe(1);
      }),
      { numRuns: schedules },
    );
  });

  test('covers elections, commits and installed snapshots', { tags: ['extended'] }, () => {
    let elections = 0;
    let commits = 0;
    let snapshots = 0;
    for (let seed = 1; seed <= 10; seed++) {
      const world = createWorld({
        ...calm,
        seed,
        servers: 3,
        loss: 0.02,
        delay: 10,
        crashes: 2,
        partitions: 1,
        proposalEvery: 5,
        snapshotEvery: 10,
      });
      world.run(8000);
      elections += world.elections;
      commits += world.committed.size;
      snapshots += world.snapshotsInstalled;
    }
    expect(elections).toBeGreaterThan(30);
    expect(commits).toBeGreaterThan(1000);
    expect(snapshots).toBeGreaterThan(5);
  });

  test('a server whose damaged disk lost acknowledged entries gets them back, and no entry is lost', {
    tags: ['slow'],
  }, () => {
    let damages = 0;
    for (let seed = 1; seed <= 40; seed++) {
      const world = createWorld({
        ...calm,
        seed,
        servers: 3,
        loss: 0.02,
        diskDelay: 10,
        crashes: 3,
        damage: 0.7,
        partitions: 1,
        proposalEvery: 10,
        snapshotEvery: seed % 2 ? 20 : Number.POSITIVE_INFINITY,
      });
      world.run(8000);
      world.heal();
      world.run(4000);
      expect(world.propose('after'), `seed ${seed}`).toBe(true);
      world.run(500);
      expect(new Set(world.nodes.map((node) => node.applied.hash)).size, `seed ${seed}`).toBe(1);
      expect(world.nodes[0]!.raft.lost).toBeUndefined();
      damages += world.damages;
    }
    expect(damages).toBeGreaterThan(50);
  });

  test.each([1, 3, 5])('%i servers that start together have a leader within 100 ms', (servers) => {
    for (let seed = 1; seed <= 50; seed++) {
      const world = createWorld({ ...calm, seed, servers });
      world.run(150);
      expect(
        world.nodes.filter((node) => node.raft.role === 'leader'),
        `seed ${seed}`,
      ).toHaveLength(1);
    }
  });

  test('a leader without a majority steps down, and its uncommitted entries are dropped', () => {
    const world = createWorld({ ...calm, seed: 7, servers: 3, proposalEvery: 10_000 });
    world.run(300);
    const leader = world.nodes.find((node) => node.raft.role === 'leader')!;
    for (const node of world.nodes) if (node !== leader) node.up = false;
    world.propose('alone');
    world.run(2000);
    expect(leader.raft.role).not.toBe('leader');
    expect(leader.applied.index).toBeLessThan(leader.log.lastIndex);
  });

  test.each([
    ['is replaced', 0, 2],
    ['keeps its place where the others know that the machine is busy', 1000, 1],
  ])('a leader that could not run for a while %s', (_, lagAllowanceMs, elections) => {
    const world = createWorld({ ...calm, seed: 5, servers: 3, lagAllowanceMs });
    world.run(1000);
    world.starve(world.nodes.find((node) => node.raft.role === 'leader')!, 900);
    world.run(3000);
    expect(world.elections).toBe(elections);
    expect(world.propose('after')).toBe(true);
  });

  test("the term doesn't change while a leader works", () => {
    const world = createWorld({ ...calm, seed: 3, servers: 5 });
    world.run(60_000);
    expect(world.elections).toBe(1);
  });
});

test('an entry of an earlier term is not committed because a majority has it (figure 8 of the paper)', () => {
  const data = Buffer.alloc(0);
  const log = createRaftLog(
    { index: 0, term: 0 },
    [1, 2, 4].map((term) => ({ term, data })),
  );
  const leader = {
    ...createRaft({
      id: 1,
      voters: [1, 2, 3, 4, 5],
      log,
      term: 4,
      votedFor: 1,
      commit: 1,
      heartbeatMs: 100,
      electionMs: 500,
      quickElectionMs: [5, 25],
      random: Math.random,
    }),
    role: 'leader' as const,
    followers: new Map([2, 3, 4, 5].map((peer) => [peer, createFollowerProgress(3, 0, true)])),
  };
  for (const peer of [2, 3]) step(leader, peer, { type: 'appendReply', term: 4, ok: true, match: 2 }, 0);
  expect(leader.commit).toBe(1);
  for (const peer of [2, 3]) step(leader, peer, { type: 'appendReply', term: 4, ok: true, match: 3 }, 0);
  expect(leader.commit).toBe(3);
});

/** Server 1 of five, in term 1, with three entries. */
function serverOfFive() {
  const entries = Array.from({ length: 3 }, () => ({ term: 1, data: Buffer.alloc(0) }));
  return createRaft({
    id: 1,
    voters: [1, 2, 3, 4, 5],
    log: createRaftLog({ index: 0, term: 0 }, entries),
    term: 1,
    votedFor: undefined,
    commit: 0,
    heartbeatMs: 100,
    electionMs: 500,
    quickElectionMs: [5, 25],
    random: () => 0,
  });
}

test('a server votes for one candidate in a term, as often as that one asks', () => {
  const voter = serverOfFive();
  const ask = (candidate: number, term: number) => {
    step(voter, candidate, { type: 'vote', term, lastIndex: 3, lastTerm: 1 }, 0);
    return takeOutput(voter)?.afterSave[0]?.message;
  };
  const answers = [ask(2, 2), ask(3, 2), ask(2, 2), ask(3, 3)];
  expect(answers).toMatchObject([true, false, true, true].map((granted) => ({ type: 'voteReply', granted })));
});

test("a follower that has lost an entry doesn't count for its majority any more", () => {
  const leader = {
    ...serverOfFive(),
    role: 'leader' as const,
    followers: new Map([2, 3, 4, 5].map((peer) => [peer, createFollowerProgress(3, 0, true)])),
  };
  const acknowledge = (peer: number) => step(leader, peer, { type: 'appendReply', term: 1, ok: true, match: 3 }, 0);
  acknowledge(2);
  peerConnected(leader, 2, 0);
  step(leader, 2, { type: 'appendReply', term: 1, ok: false, rejected: 3, hint: 1 }, 0);
  acknowledge(3);
  expect(leader.commit).toBe(1);
  acknowledge(2);
  expect(leader.commit).toBe(3);
});
