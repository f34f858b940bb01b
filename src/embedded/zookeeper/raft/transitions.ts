/** Changes of role and term, and election timeouts, for all roles. */
import type { Position, Raft, Role } from './state.ts';

export function become(raft: Raft, role: Role): void {
  raft.role = role;
  raft.votes.clear();
  raft.refusals.clear();
  if (role === 'leader') return;
  raft.followers.clear();
  raft.heartbeatDeadline = Number.POSITIVE_INFINITY;
}

export function enterTerm(raft: Raft, term: number): void {
  if (term === raft.term) return;
  raft.term = term;
  raft.votedFor = undefined;
  raft.unsaved.state = true;
}

export function followNobody(raft: Raft, term: number, now: number): void {
  enterTerm(raft, term);
  become(raft, 'follower');
  loseLeader(raft, now);
}

export function loseLeader(raft: Raft, now: number): void {
  raft.leader = undefined;
  raft.electionDeadline = canElect(raft) ? quickDeadline(raft, now) : Number.POSITIVE_INFINITY;
}

/** Whether enough servers are connected to elect a leader. */
export function canElect(raft: Raft): boolean {
  return raft.connected.size + 1 >= raft.majority;
}

/**
 * Whether the first log is at least as up to date as `other`, so that it has all entries that may be committed there.
 */
export function reaches({ lastIndex, lastTerm }: Position, other: Position): boolean {
  return lastTerm > other.lastTerm || (lastTerm === other.lastTerm && lastIndex >= other.lastIndex);
}

/** When to start an election if there is no known leader. */
export function quickDeadline(raft: Raft, now: number): number {
  const [least, most] = raft.quickElectionMs;
  const quick = between(raft, least, most) * 2 ** Math.min(raft.attempts, 10);
  return now + Math.min(quick, between(raft, 1, 2) * raft.electionMs);
}

/** When to start an election if the leader, whose message has just arrived, sends nothing more. */
export function patientDeadline(raft: Raft, now: number): number {
  return now + between(raft, 1, 1.2) * raft.electionMs;
}

function between(raft: Raft, least: number, most: number): number {
  return least + raft.random() * (most - least);
}
