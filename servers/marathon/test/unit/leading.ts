import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import type { SchedulerCall } from '#protocols/mesos/types';
import type { StateReader } from '#protocols/zookeeper/state/access';
import type { StateWriter } from '#protocols/zookeeper/state/writer';
import { noLogger } from '#support/logging/logger';
import { handleProbeResult, handleWritesStored, runDueTimers } from '../../src/core/inputs.ts';
import { processPendingWork } from '../../src/core/pending-work.ts';
import type { MarathonState, TaskProbe } from '../../src/core/state.ts';
import { recoverLeaderState } from '../../src/core/takeover.ts';
import type { EventContent } from '../../src/events.ts';
import { parseOptions } from '../../src/options.ts';
import type { ProbeResult } from '../../src/probe.ts';
import { emptyState, type LoadedState } from '../../src/store/state.ts';
import { createStateStore } from '../../src/store/store.ts';
import { seeded, t0 } from './model/make.ts';

/** Documents in ZooKeeper. The test decides when the next one is stored. */
export function createDocuments() {
  const kept = new Map<string, Buffer>();
  const reader: StateReader = {
    data: async (path) => kept.get(path),
    children: async (folder) => [
      ...new Set(
        [...kept.keys()]
          .filter((path) => path.startsWith(`${folder}/`))
          .map((path) => path.slice(folder.length + 1).split('/')[0]!),
      ),
    ],
  };
  /** What one leader writes. */
  const open = () => {
    const pending = new Map<string, Buffer | undefined>();
    const encode = (_path: string, document: unknown) => Buffer.from(JSON.stringify(document));
    const write = (path: string, data: Buffer | undefined) => {
      pending.delete(path);
      pending.set(path, data);
    };
    const writer: StateWriter = {
      put: (path, document) => write(path, encode(path, document)),
      encode,
      write,
      remove: (path) => write(path, undefined),
      flushed: async () => {},
      close: () => {},
    };
    return {
      writer,
      pending,
      /** Stores the next document. @returns false when everything is stored */
      storeNext(): boolean {
        for (const [path, data] of pending) {
          pending.delete(path);
          if (data) kept.set(path, data);
          else kept.delete(path);
          return true;
        }
        return false;
      },
    };
  };
  return { kept, reader, open };
}

interface LeaderDependencies {
  loaded: LoadedState;
  writer: StateWriter;
  reader: StateReader;
  /** Milliseconds. */
  time: () => number;
  random: () => number;
  flags?: Record<string, string | number>;
  extraProbes?: boolean;
}

/** The core of a newly elected Marathon, with a record of its side effects. */
export function elect({ loaded, writer, reader, time, random, flags = {}, extraProbes = true }: LeaderDependencies) {
  const calls: SchedulerCall[] = [];
  const events: EventContent[] = [];
  const probes: TaskProbe[] = [];
  const options = { master: 'm:5050', zk: 'zk://z:2181/marathon', hostname: 'leader', ...flags };
  const marathon = recoverLeaderState(
    {
      options: parseOptions(
        Object.entries(options).map(([name, value]) => `--${name}=${value}`),
        encodeServerSettings({ extraProbes }),
      ),
      effects: {
        call: (call) => void calls.push(call),
        store: createStateStore({ writer, reader, loaded, maxVersions: 25 }),
        publish: (event) => void events.push(event),
        probe: (probe) => void probes.push(probe),
        log: noLogger,
      },
      sources: { now: () => Date.parse(t0) + time(), monotonic: time, random },
    },
    loaded,
  );
  const act = (input: (marathon: MarathonState) => void) => {
    input(marathon);
    while (processPendingWork(marathon));
  };
  act(() => {});
  return { marathon, calls, events, probes, act };
}

/** A leader with this state, subscribed with a master, with a clock that the test controls. */
export function lead(
  state: Partial<LoadedState> = {},
  flags: Record<string, string | number> = {},
  extraProbes = true,
) {
  let time = 0;
  const documents = createDocuments();
  const { writer } = documents.open();
  const loaded = { ...emptyState(t0), ...state };
  const leader = elect({
    loaded,
    writer,
    reader: documents.reader,
    time: () => time,
    random: seeded(1),
    flags,
    extraProbes,
  });
  const { marathon, act, calls, probes } = leader;
  act((current) => {
    current.framework.id = 'F';
    current.framework.subscribedAt = 0;
  });
  return {
    ...leader,
    /** Advances the clock; what is due runs at its own time, and everything is stored at once. */
    pass(ms: number) {
      for (const end = time + ms; ;) {
        const at = marathon.timers[0]?.at ?? Number.POSITIVE_INFINITY;
        time = Math.max(time, Math.min(at, end));
        if (at > end) return;
        act(runDueTimers);
        act((current) => handleWritesStored(current, current.afterStore.length));
      }
    },
    /** Answers for all tasks that were probed. */
    respond(result: ProbeResult) {
      for (const probe of probes.splice(0)) act((current) => handleProbeResult(current, probe, result));
    },
    /** Takes the ids of tasks that were to be killed since the last time. */
    killed(): string[] {
      const kills = calls.flatMap(({ kill }) => kill?.task_id.value ?? []);
      calls.length = 0;
      return kills;
    },
  };
}
