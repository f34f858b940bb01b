import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  type AgentRecords,
  applyEntry,
  buildRegistrationReport,
  emptyRecords,
  findAgentTask,
  isContainerActive,
  type JournalEntry,
  toJournalEntries,
} from '#protocols/mesos/agent-records';
import type { FrameworkInfo, TaskState, TaskStatus } from '#protocols/mesos/types';
import { noLogger } from '#support/logging/logger';
import { openJournal } from '../../../src/agent/journal.ts';

const info = (id: string): FrameworkInfo => ({ id: { value: id }, user: 'u', name: id, checkpoint: true });
const framework = (id: string): JournalEntry => ({ k: 'framework', id, info: info(id) });
const executor = (fid: string, eid: string): JournalEntry => ({
  k: 'executor',
  kind: 'command',
  info: { executor_id: { value: eid } },
  fid,
  container: `c-${eid}`,
  directory: `/run/${eid}`,
});
const task = (fid: string, tid: string): JournalEntry => ({
  k: 'task',
  info: { name: tid, task_id: { value: tid }, agent_id: { value: 'S0' } },
  fid,
  eid: tid,
  container: `c-${tid}`,
});
const status = (fid: string, tid: string, state: TaskState, uuid?: string): JournalEntry => ({
  k: 'status',
  fid,
  status: { task_id: { value: tid }, state, ...(uuid ? { uuid } : {}), data: 'eA==' } as TaskStatus,
});
const ack = (fid: string, tid: string, uuid: string): JournalEntry => ({ k: 'ack', fid, tid, uuid });

/** The default executor `pod` with the running task `t`, which is in a nested container. */
const runningPod = [
  framework('f'),
  { ...executor('f', 'pod'), kind: 'default' },
  { ...task('f', 't'), eid: 'pod' },
  status('f', 't', 'TASK_RUNNING'),
] as JournalEntry[];

function booksOf(...entries: JournalEntry[]): AgentRecords {
  const records = emptyRecords();
  for (const entry of entries) applyEntry(records, entry);
  return records;
}

const running = [framework('f'), executor('f', 't'), task('f', 't'), status('f', 't', 'TASK_RUNNING', 'u1')];

describe("the agent's records", () => {
  test("keep one status for each change of state, and each one that isn't acknowledged", () => {
    const records = booksOf(...running, status('f', 't', 'TASK_RUNNING', 'u2'), status('f', 't', 'TASK_KILLING', 'u3'));
    const known = findAgentTask(records, 'f', 't')!;
    expect(known.statuses.map(({ state }) => state)).toEqual(['TASK_RUNNING', 'TASK_KILLING']);
    expect(known.statuses.every((each) => each.uuid === undefined && each.data === undefined)).toBe(true);
    expect(known.pending.map(({ uuid }) => uuid)).toEqual(['u1', 'u2', 'u3']);
  });

  test('accept acknowledgements only in order', () => {
    const records = booksOf(
      ...running,
      status('f', 't', 'TASK_RUNNING', 'u2'),
      ack('f', 't', 'u2'),
      ack('f', 't', 'u1'),
    );
    expect(findAgentTask(records, 'f', 't')!.pending.map(({ uuid }) => uuid)).toEqual(['u2']);
  });

  test('complete an executor when it has ended and everything is acknowledged, whichever comes first', () => {
    const ended: JournalEntry = { k: 'executor-end', fid: 'f', eid: 't', at: 5 };
    const finished = [...running, ack('f', 't', 'u1'), status('f', 't', 'TASK_FINISHED', 'u2')];
    for (const rest of [
      [ended, ack('f', 't', 'u2')],
      [ack('f', 't', 'u2'), ended],
    ]) {
      const records = booksOf(...finished, ...rest);
      const known = records.frameworks.get('f')!;
      expect(known.executors.size).toBe(0);
      expect(known.completedExecutors).toMatchObject([{ containerId: 'c-t', endedAt: 5 }]);
      expect(known.completedExecutors[0]!.completedTasks).toHaveLength(1);
      expect(buildRegistrationReport(records).tasks).toEqual([]);
    }
  });

  test("don't report an ended executor to the master, even if its tasks still wait for acknowledgements", () => {
    const records = booksOf(...runningPod, status('f', 't', 'TASK_FINISHED', 'u1'));
    expect(buildRegistrationReport(records).executors).toHaveLength(1);
    applyEntry(records, { k: 'executor-end', fid: 'f', eid: 'pod', at: 5 });
    expect(buildRegistrationReport(records)).toMatchObject({ executors: [], tasks: [{ info: { name: 't' } }] });
  });

  test("count the container of a pod's task as active until the task ends", () => {
    expect(isContainerActive(booksOf(...runningPod), 'c-t')).toBe(true);
    expect(isContainerActive(booksOf(...runningPod, status('f', 't', 'TASK_FINISHED', 'u1')), 'c-t')).toBe(false);
  });

  test('bring a completed framework back when it launches again', () => {
    const records = booksOf(framework('f'), { k: 'framework-end', id: 'f' }, framework('f'));
    expect([...records.frameworks.keys()]).toEqual(['f']);
    expect(records.completedFrameworks).toEqual([]);
  });

  test('know why a task is killed and how much time it has, which the first releases did not store', () => {
    const kill: JournalEntry = { k: 'kill', fid: 'f', tid: 't' };
    const killed = (...entries: JournalEntry[]) =>
      findAgentTask(booksOf(...running.slice(0, 2), ...entries), 'f', 't')?.killed;
    expect(killed(task('f', 't'), { ...kill, cause: 'unhealthy', graceMs: 5 })).toEqual({
      cause: 'unhealthy',
      graceMs: 5,
    });
    expect(killed(task('f', 't'), kill)).toEqual({ cause: 'asked' });
    expect(killed({ ...task('f', 't'), killed: true } as JournalEntry)).toEqual({ cause: 'asked' });
  });

  const id = fc.constantFrom('a', 'b');
  const state = fc.constantFrom<TaskState>('TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED', 'TASK_KILLED');
  const uuid = fc.constantFrom('u1', 'u2', 'u3');
  const entry: fc.Arbitrary<JournalEntry> = fc.oneof(
    id.map(framework),
    fc.tuple(id, id).map(([f, e]) => executor(f, e)),
    fc.tuple(id, id).map(([f, t]) => task(f, t)),
    fc.tuple(id, id, state, uuid).map(([f, t, s, u]) => status(f, t, s, u)),
    fc.tuple(id, id, uuid).map(([f, t, u]) => ack(f, t, u)),
    fc.tuple(id, id).map(([fid, tid]): JournalEntry => ({ k: 'kill', fid, tid })),
    fc.tuple(id, id).map(([fid, eid]): JournalEntry => ({ k: 'executor-end', fid, eid, at: 1 })),
    id.map((framework): JournalEntry => ({ k: 'framework-end', id: framework })),
    fc.constant<JournalEntry>({ k: 'resources', resources: [] }),
  );

  test('are the same after rewriting the journal', async () => {
    await fc.assert(
      fc.property(fc.array(entry, { maxLength: 40 }), (entries) => {
        const records = booksOf(...entries);
        const again = booksOf(...(JSON.parse(JSON.stringify(toJournalEntries(records))) as JournalEntry[]));
        expect(buildRegistrationReport(again)).toEqual(buildRegistrationReport(records));
        expect(toJournalEntries(again)).toEqual(toJournalEntries(records));
      }),
    );
  });
});

describe('the journal', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'devcluster-journal-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));
  const open = () => openJournal(join(folder, 'meta', 'journal'), noLogger, 150);

  // The lines are text, so that renaming a property or a value in the code can't change them.
  test.each(['asked', 'unhealthy', 'completion-time', 'node-stopped'])(
    'reads and writes the stored format of a task that was killed with the cause %s',
    (cause) => {
      const lines = [
        '{"k":"agent","info":{"hostname":"node-1","id":{"value":"S0"}}}',
        '{"k":"boot","id":"b"}',
        '{"k":"resources","resources":[],"destroyed":[{"volume":{"name":"disk"},"note":{"removedAt":1}}]}',
        '{"k":"framework","id":"f","info":{"user":"u","name":"f"}}',
        '{"k":"executor","kind":"default","info":{"executor_id":{"value":"e"}},"fid":"f","container":"c","directory":"/d"}',
        `{"k":"task","info":{"task_id":{"value":"t"}},"fid":"f","eid":"e","container":"n","statuses":[],"pending":[],"group":"g","killed":{"cause":"${cause}","graceMs":5}}`,
      ];
      const path = join(folder, 'meta', 'journal');
      mkdirSync(join(folder, 'meta'));
      writeFileSync(path, `${lines.join('\n')}\n`);
      const journal = open();
      journal.close();
      expect(findAgentTask(journal.records, 'f', 't')?.killed).toEqual({ cause, graceMs: 5 });
      const [header, ...rewritten] = readFileSync(path, 'utf8').trimEnd().split('\n');
      expect(header).toMatch(/^{"writtenBy":/);
      expect(rewritten).toEqual(lines);
    },
  );

  test('restores the records, whenever the agent was killed', () => {
    const journal = open();
    journal.recordAll(running);
    journal.close();
    const whole = readFileSync(join(folder, 'meta', 'journal'), 'utf8');
    for (let length = whole.length; length > 0; length -= 7) {
      writeFileSync(join(folder, 'meta', 'journal'), whole.slice(0, length));
      const lines = whole.slice(0, length).split('\n');
      // A last line that only lacks its newline counts.
      const entries = lines
        .filter((line) => line.endsWith('}') && isJson(line))
        .map((line) => JSON.parse(line) as JournalEntry);
      const again = open();
      expect(buildRegistrationReport(again.records)).toEqual(buildRegistrationReport(booksOf(...entries)));
      again.close();
    }
  });

  test('keeps unacknowledged updates over two restarts of the agent', () => {
    const journal = open();
    journal.recordAll(running);
    journal.close();
    open().close();
    const again = open();
    again.close();
    expect(findAgentTask(again.records, 'f', 't')?.pending).toMatchObject([{ state: 'TASK_RUNNING', uuid: 'u1' }]);
  });

  test("skips lines that it can't read, and keeps them in a copy", () => {
    const journal = open();
    journal.recordAll(running);
    journal.close();
    appendFileSync(join(folder, 'meta', 'journal'), 'no json\n\n{"k":"unknown"}\nnull\n');
    const again = open();
    expect(findAgentTask(again.records, 'f', 't')).toBeDefined();
    expect(readFileSync(join(folder, 'meta', 'journal.unreadable'), 'utf8')).toContain('no json');
    again.close();
  });

  test("reports that it can't be written, and is recreated as soon as possible", () => {
    const journal = open();
    const meta = join(folder, 'meta');
    journal.recordAll(running.slice(0, 3));
    // A folder in its place simulates a full disk.
    rmSync(join(meta, 'journal'));
    mkdirSync(join(meta, 'journal'));
    const message = 'x'.repeat(5 << 20);
    const large: TaskStatus = { task_id: { value: 't' }, state: 'TASK_STARTING', message };
    journal.record({ k: 'status', fid: 'f', status: large });
    expect(journal.failure).toContain(join(meta, 'journal'));
    journal.record(running[3]!);
    expect(findAgentTask(journal.records, 'f', 't')!.pending).toHaveLength(1);
    rmdirSync(join(meta, 'journal'));
    journal.record({ k: 'kill', fid: 'f', tid: 't' });
    expect(journal.failure).toBeUndefined();
    journal.close();
    const again = open();
    expect(buildRegistrationReport(again.records)).toEqual(buildRegistrationReport(journal.records));
    again.close();
  });

  test("doesn't grow forever", () => {
    const journal = open();
    journal.recordAll(running);
    const data = 'x'.repeat(100_000);
    for (let round = 0; round < 100; round++) {
      const uuid = `r${round}`;
      journal.record({
        k: 'status',
        fid: 'f',
        status: { task_id: { value: 't' }, state: 'TASK_RUNNING', message: data, uuid },
      });
      journal.record(ack('f', 't', round === 0 ? 'u1' : `r${round - 1}`));
    }
    journal.close();
    expect(readFileSync(join(folder, 'meta', 'journal')).length).toBeLessThan(5 << 20);
    const again = open();
    expect(findAgentTask(again.records, 'f', 't')!.pending.map(({ uuid }) => uuid)).toEqual(['r99']);
    again.close();
  });
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
