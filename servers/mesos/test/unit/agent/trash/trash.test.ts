import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { beforeEach, expect, test } from 'vitest';
import { type TrashEntry, trashPath } from '#protocols/devcluster/trash';
import { selectEntriesToEvict } from '#protocols/devcluster/trash-eviction';
import { dataFolder, readEntries, trashFolder, writeEntry } from '#protocols/mesos/trash-folder';
import type { Resource } from '#protocols/mesos/types';
import { noLogger } from '#support/logging/logger';
import { systemClock } from '#support/time/clock';
import type { Agent } from '../../../../src/agent/agent.ts';
import { openJournal } from '../../../../src/agent/journal.ts';
import { handleMasterMessage } from '../../../../src/agent/messages.ts';
import { unpackFolder } from '../../../../src/agent/trash/archives.ts';
import type { VolumeStore } from '../../../../src/agent/trash/requests.ts';
import { receiveData, trashRoutes } from '../../../../src/agent/trash/routes.ts';
import {
  closeTrash,
  evictFromTrash,
  listEntries,
  openTrash,
  setEvictionPaused,
  swapVolumeData,
  type Trash,
  trashVolume,
} from '../../../../src/agent/trash/trash.ts';

const dayMs = 86_400_000;
let now: number;
let trash: Trash;

beforeEach(() => {
  now = 0;
  const workDir = mkdtempSync(join(tmpdir(), 'agent-trash-'));
  const clock = { ...systemClock, now: () => now, after: () => () => {} };
  trash = openTrash({ workDir, budgets: { trash: 1, trashDays: 7 }, clock, log: noLogger });
  return () => {
    closeTrash(trash);
    rmSync(workDir, { recursive: true, force: true });
  };
});

const folderOf = (id: string) => join(trash.workDir, 'volumes/roles/db', id);
const rowsIn = (folder: string) => readFileSync(join(folder, 'rows'), 'utf8');
const trashedRows = () => readEntries(trash.workDir).map(({ id }) => rowsIn(dataFolder(trash.workDir, id)));
const note = { removedAt: 1, volumes: 1 };
const restore = { startedAt: 1, instances: 1 };

function volume(id: string): Resource {
  mkdirSync(folderOf(id), { recursive: true });
  writeFileSync(join(folderOf(id), 'rows'), id);
  return { name: 'disk', type: 'SCALAR', role: 'db', disk: { persistence: { id } } };
}

function marked(id: string) {
  trashVolume(trash, volume(id), note);
  const entry = { ...readEntries(trash.workDir)[0]!, restore };
  writeEntry(trash.workDir, entry);
  return entry;
}

test('the size limit evicts whole removals, the oldest first, but never the newest with data or one being restored', () => {
  const entry = (id: string, minute: number, more: Partial<TrashEntry> = {}): TrashEntry => {
    const at = minute * 60_000;
    return { id, volume: id, instance: id, reason: 'removed', removedAt: at, trashedAt: at, bytes: 10, ...more };
  };
  const entries = [
    entry('restoring', 0, { restore }),
    entry('oldest', 10),
    entry('its other volume', 10),
    entry('older', 20),
    entry('of the same group', 29.9),
    entry('newest', 30),
    entry('empty', 40, { bytes: 0 }),
    entry('replaced', 50, { reason: 'replaced' }),
  ];
  const evicted = (maxBytes: number) =>
    selectEntriesToEvict(entries, { maxAgeMs: dayMs, maxBytes }, 0).map(({ id }) => id);
  expect(evicted(60)).toEqual([]);
  expect(evicted(59)).toEqual(['oldest', 'its other volume']);
  expect(evicted(1)).toEqual(['oldest', 'its other volume', 'older']);
});

test('an entry that is kept for the user survives both limits until that time', () => {
  const entry = { volume: 'v', instance: 'i', reason: 'removed', bytes: 10 } as const;
  const kept = { ...entry, id: 'kept', removedAt: 0, trashedAt: 0, keptUntil: 2 * dayMs };
  const entries = [kept, { ...entry, id: 'newer', removedAt: 1.5 * dayMs, trashedAt: 1.5 * dayMs }];
  const evictedAt = (time: number) => selectEntriesToEvict(entries, { maxAgeMs: dayMs, maxBytes: 1 }, time);
  expect([evictedAt(1.5 * dayMs), evictedAt(2 * dayMs)]).toEqual([[], [kept]]);
});

test.each<[string, Partial<TrashEntry>]>([
  ['that a restore has copied to the node', { keptUntil: dayMs }],
  ['of an unfinished restore', { restore }],
  ['that is a placeholder', { isPlaceholder: true }],
])('an entry %s pushes no other out', (_, fields) => {
  const entry = { volume: 'v', instance: 'i', reason: 'replaced', bytes: 10 } as const;
  const entries = [
    { ...entry, id: 'earlier', removedAt: 0, trashedAt: 0 },
    { ...entry, id: 'arrived', removedAt: 600_000, trashedAt: 600_000, ...fields },
  ];
  expect(selectEntriesToEvict(entries, { maxAgeMs: dayMs, maxBytes: 1 }, 600_000)).toEqual([]);
});

test('the size limit spares the last removal, even if an earlier one was made while the clock was advanced', () => {
  const entry = { volume: 'v', instance: 'i', reason: 'removed', bytes: 10 } as const;
  const entries = [
    { ...entry, id: 'earlier', removedAt: dayMs, trashedAt: 0 },
    { ...entry, id: 'last', removedAt: 600_000, trashedAt: 600_000 },
  ];
  expect(selectEntriesToEvict(entries, { maxAgeMs: dayMs, maxBytes: 1 }, 0)).not.toContain(entries[1]);
});

test("a volume that can't be moved reaches the trash with its note after the agent has restarted", async () => {
  const { workDir } = trash;
  const open = () => openJournal(join(workDir, 'journal'), noLogger, 1);
  const journal = open();
  journal.record({ k: 'resources', resources: [volume('old')] });
  writeFileSync(trashFolder(workDir), '');
  const agent = { journal, trash, flags: { workDir }, context: { log: noLogger } } as Agent;
  handleMasterMessage(agent, { type: 'CHECKPOINT_RESOURCES', resources: [], removal: JSON.stringify(note) });
  journal.close();
  rmSync(trashFolder(workDir));
  for (const _restart of [1, 2]) {
    const recovered = open();
    recovered.close();
    expect(await listEntries(openTrash(trash, recovered.records.destroyed))).toMatchObject([note]);
    expect(trashedRows()).toEqual(['old']);
  }
});

test('a volume is kept for its days, and beyond them while a restore runs', async () => {
  trashVolume(trash, volume('old'), note);
  now = 7 * dayMs - 1;
  await evictFromTrash(trash);
  setEvictionPaused(trash, true);
  now++;
  await evictFromTrash(trash);
  expect(trashedRows()).toEqual(['old']);
  now += 3_600_000;
  await evictFromTrash(trash);
  expect(readdirSync(trashFolder(trash.workDir))).toEqual([]);
});

test('nothing is evicted between PUT and DELETE /pause', async () => {
  const listRowsAfter = async (method: string) => {
    const routes = trashRoutes({ trash } as VolumeStore);
    const route = routes.find((each) => each.method === method && each.path.test(`${trashPath}/pause`));
    expect(await route?.handler({ params: {} } as never, {} as never)).toMatchObject({ status: 200 });
    await evictFromTrash(trash);
    return trashedRows();
  };
  trashVolume(trash, volume('old'), note);
  now = 8 * dayMs;
  expect([await listRowsAfter('PUT'), await listRowsAfter('DELETE')]).toEqual([['old'], []]);
});

test("a volume that can't be moved stays, and is moved later", async () => {
  writeFileSync(trashFolder(trash.workDir), '');
  trashVolume(trash, volume('old'), note);
  expect(rowsIn(folderOf('old'))).toBe('old');
  rmSync(trashFolder(trash.workDir));
  await listEntries(trash);
  expect(trashedRows()).toEqual(['old']);
});

test('a swap that was killed before its last rename loses nothing, and can be repeated', () => {
  const [entry, target] = [marked('old'), volume('new')];
  swapVolumeData(trash, entry, target, note);
  renameSync(folderOf('new'), dataFolder(trash.workDir, entry.id));
  expect(trashedRows().sort()).toEqual(['new', 'old']);
  expect(readEntries(trash.workDir).map((each) => each.restore?.into)).toEqual([undefined, undefined]);
  swapVolumeData(trash, entry, target, note);
  expect(rowsIn(folderOf('new'))).toBe('old');
  expect(readEntries(trash.workDir)).toHaveLength(2);
});

test('if the app is removed during a restore, its data returns to the entry that it came from', () => {
  const [entry, target] = [marked('old'), volume('new')];
  swapVolumeData(trash, entry, target, note);
  trashVolume(trash, target, { ...note, removedAt: 2 });
  expect(rowsIn(dataFolder(trash.workDir, entry.id))).toBe('old');
  expect(readEntries(trash.workDir)).toHaveLength(2);
});

test('eviction removes an interrupted copy, but not data whose entry is damaged', async () => {
  const entry = marked('old');
  writeEntry(trash.workDir, { ...entry, id: 'copy' });
  writeFileSync(join(trashFolder(trash.workDir), entry.id, 'entry.json'), '{');
  await evictFromTrash(trash);
  expect(readdirSync(trashFolder(trash.workDir))).toEqual([entry.id]);
});

test("a copy counts when its request has ended, however long after the archive's end marker", async () => {
  const entry = marked('old');
  writeEntry(trash.workDir, { ...entry, id: 'copy' });
  const archive = execFileSync('tar', ['-C', dataFolder(trash.workDir, entry.id), '-cf', '-', '.']);
  // More padding than a pipe holds, so that tar has ended before the request does.
  function* request(isBroken: boolean) {
    yield* [archive, Buffer.alloc(4 << 20)];
    if (isBroken) throw new Error('aborted');
  }
  await expect(receiveData(trash, 'copy', Readable.from(request(true)))).rejects.toThrow();
  expect(trashedRows()).toEqual(['old']);
  await receiveData(trash, 'copy', Readable.from(request(false)));
  expect(trashedRows()).toEqual(['old', 'old']);
});

test('unpacking can be repeated after the agent was killed in it, and keeps nothing of the first try', async () => {
  volume('db');
  const target = join(trash.workDir, 'unpacked');
  mkdirSync(`${target}.incoming`);
  writeFileSync(`${target}.incoming/partial`, '');
  const archive = execFileSync('tar', ['-C', folderOf('db'), '-cf', '-', '.']);
  await unpackFolder(Readable.from([archive]), target, trash.closing.signal);
  expect([readdirSync(target), rowsIn(target)]).toEqual([['rows'], 'db']);
});
