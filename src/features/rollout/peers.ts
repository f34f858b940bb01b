// Lets the deployments of a command that run at the same time allow for each other.
//
// An app may need another one without saying so, since an address inside an image is invisible. So its crashes and its
// timeout don't count while a deployment that could still help it is under way, and begin anew when one has succeeded.

/** A deployment is `stalled` if it would fail by itself, or only waits for others. It can't help another one then. */
type PeerCondition = 'progressing' | 'needsCapacity' | 'stalled';

/** What the other deployments are doing. */
export interface Excuses {
  /** Whether one that precedes this one in the plan may still succeed. */
  isEarlierActive: boolean;
  /** Whether any one that it may need may still succeed. */
  isNeededActive: boolean;
  /** Whether this one waits for capacity that another one may release. */
  isQueued: boolean;
}

/** One deployment among others. All times are on the clock of `performance.now()`. */
export interface Peer {
  /** Starts the timeout. @param readDeadline returns the deadline that the deployment would have alone */
  beginWait(readDeadline: () => number): void;
  recordCheck(check: { isHopeless: boolean; needsCapacity: boolean }): void;
  readExcuses(): Excuses;
  /** Returns how much longer than alone the deployment may take, as far as that is known now. */
  countExcusedMs(): number;
  /** Returns when one that it may need has last succeeded. The crashes of tasks that began before that don't count. */
  readLastSuccess(): number | undefined;
  /** Marks the deployment as stalled while it waits for others. */
  whileIdle(wait: Promise<void>): Promise<void>;
  /** @param hasChangedApps whether it has succeeded, and changed anything that could help another one */
  leave(hasChangedApps: boolean): void;
}

export interface PeerGroup {
  /**
   * @param position the index of the deployment's batch in the plan
   * @param laterNeeds the positions of the later ones that it may need, as it may need all earlier ones
   */
  join(position: number, laterNeeds?: readonly number[]): Peer;
}

interface Member extends WaitState {
  position: number;
  laterNeeds: readonly number[];
  lastSuccess: number | undefined;
}

interface WaitState {
  isIdle: boolean;
  isHopeless: boolean;
  needsCapacity: boolean;
  startedAt: number;
  checkedAt: number;
  excusedMs: number;
  readDeadline(): number;
}

/** While an earlier deployment is active, a deadline stays at least this far ahead. */
const postponementMs = 1000;

export function createPeerGroup(): PeerGroup {
  const members = new Set<Member>();
  const createdAt = performance.now();
  const successes = new Map<number, number>();
  const recordSuccess = (position: number) => {
    const now = performance.now();
    successes.set(position, now);
    for (const member of members) {
      if (mayNeed(member, position)) Object.assign(member, { isHopeless: false, lastSuccess: now });
      if (member.position > position) member.excusedMs = now - member.startedAt;
    }
  };
  return {
    join(position, laterNeeds = []) {
      const times = [...successes].flatMap(([other, at]) => (mayNeed({ position, laterNeeds }, other) ? at : []));
      // An earlier app that runs already may have come up after a command that was interrupted.
      const lastSuccess = position > 0 || times.length > 0 ? Math.max(createdAt, ...times) : undefined;
      const member: Member = { position, laterNeeds, lastSuccess, ...createWaitState(() => Infinity) };
      const readExcuses = () => findExcuses(member, [...members], performance.now());
      members.add(member);
      return {
        beginWait: (readDeadline) => void Object.assign(member, createWaitState(readDeadline)),
        recordCheck(check) {
          const now = performance.now();
          Object.assign(member, check);
          if (readExcuses().isQueued)
            member.excusedMs = Math.min(member.excusedMs + now - member.checkedAt, now - member.startedAt);
          member.checkedAt = now;
        },
        readExcuses,
        countExcusedMs() {
          const missingMs = performance.now() + postponementMs - member.readDeadline();
          return missingMs > member.excusedMs && readExcuses().isEarlierActive ? missingMs : member.excusedMs;
        },
        readLastSuccess: () => member.lastSuccess,
        async whileIdle(wait) {
          member.isIdle = true;
          try {
            await wait;
          } finally {
            member.isIdle = false;
          }
        },
        leave(hasChangedApps) {
          members.delete(member);
          if (hasChangedApps) recordSuccess(position);
        },
      };
    },
  };
}

export function mayNeed(own: Pick<Member, 'position' | 'laterNeeds'>, position: number): boolean {
  return position < own.position || own.laterNeeds.includes(position);
}

function createWaitState(readDeadline: () => number): WaitState {
  const now = performance.now();
  const flags = { isIdle: false, isHopeless: false, needsCapacity: false };
  return { ...flags, startedAt: now, checkedAt: now, excusedMs: 0, readDeadline };
}

function findExcuses(own: Member, all: readonly Member[], now: number): Excuses {
  const active = all.filter((other) => other !== own && classifyMember(other, now) !== 'stalled');
  return {
    isEarlierActive: active.some(({ position }) => position < own.position),
    isNeededActive: active.some(({ position }) => mayNeed(own, position)),
    isQueued: own.needsCapacity && active.some((other) => classifyMember(other, now) === 'progressing'),
  };
}

function classifyMember(member: Member, now: number): PeerCondition {
  if (member.isIdle || member.isHopeless || now >= member.readDeadline() + member.excusedMs) return 'stalled';
  return member.needsCapacity ? 'needsCapacity' : 'progressing';
}
