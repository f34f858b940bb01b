import { Writable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { createOutput } from '../../../../src/cli/terminal/output.ts';
import { createTaskLinePrinter } from '../../../../src/cli/terminal/task-lines.ts';
import { createNewTaskNamer } from '../../../../src/features/tasks/name-new-tasks.ts';
import { createTaskNames } from '../../../../src/features/tasks/task-names.ts';

const uuid = (instance: number) => `${String(instance).padStart(8, '0')}-1111-2222-3333-444444444444`;
const taskId = (app: string, instance: number, suffix = '_app.1') =>
  `${app.slice(1).replaceAll('/', '_')}.instance-${uuid(instance)}.${suffix}`;

/** @param versions the version of each listed instance; the app's own is the highest */
function createApp(id: string, instances: number, versions: Record<number, number>) {
  const tasks = Object.entries(versions).map(([instance, version]) => ({
    id: taskId(id, Number(instance)),
    state: 'TASK_RUNNING',
    version: String(version),
  }));
  return { id, instances, tasks, versionInfo: { lastConfigChangeAt: String(Math.max(...Object.values(versions))) } };
}

function createScreen({ isTTY = true, listsEndedTasks = false } = {}) {
  const state = { apps: [] as object[], pods: [] as object[], isDown: false, requests: 0 };
  const appsWithTasks = async () => {
    state.requests++;
    return state.isDown ? Promise.reject(new Error('no leader')) : state.apps;
  };
  const marathon = { appsWithTasks, pods: async () => state.pods };
  const names = createTaskNames({ listsEndedTasks });
  const onNewTasks = createNewTaskNamer(marathon as never, names, (id) => !id.startsWith('/other/'));
  let written = '';
  const write = (text: string, done?: () => void) => {
    written = text;
    done?.();
  };
  const output = createOutput({ write() {} }, { json: false, color: false });
  const print = createTaskLinePrinter({ output }, { isTTY, write }, names);
  /** Returns what is printed for a line of each task. */
  const show = async (ids: string[], stream: 'stdout' | 'stderr' = 'stdout') => {
    await onNewTasks(ids);
    const lines: string[] = [];
    for (const id of ids) lines.push(await print({ taskId: id, stream, lines: ['hi'] }).then(() => written.trimEnd()));
    return lines;
  };
  return { state, names, show };
}

describe("the prefix of a task's line in a terminal", () => {
  it('is the shortest end of the id that no other followed app has, aligned', async () => {
    const { state, show } = createScreen();
    const ids = ['/shop/web', '/blog/web', '/shop/api', '/db', '/blog/db'];
    state.apps = [...ids, '/other/api'].map((id) => createApp(id, 1, { 1: 1 }));
    expect(await show(ids.map((id) => taskId(id, 1)))).toEqual([
      'shop/web  hi',
      'blog/web  hi',
      'api       hi',
      '/db       hi',
      'blog/db   hi',
    ]);
  });

  it('already differs from that of an app which is only planned', async () => {
    const { names, show } = createScreen();
    names.addApps(['/shop/web', '/blog/web']);
    expect(await show([taskId('/shop/web', 1)])).toEqual(['shop/web  hi']);
  });

  it("isn't padded for a long name", async () => {
    const { show } = createScreen();
    expect(await show([taskId('/the-worker-for-invoices', 1), taskId('/web', 2)])).toEqual([
      'the-worker-for-invoices  hi',
      'web  hi',
    ]);
  });

  it("names a pod's container", async () => {
    const { state, show } = createScreen();
    const spec = { version: '1', scaling: { instances: 1 }, containers: [{ name: 'reader' }, { name: 'log' }] };
    state.pods = [{ id: '/shop/pair', spec, instances: [] }];
    expect(await show([taskId('/shop/pair', 1, 'log.1'), taskId('/shop/pair', 1, 'reader.1')])).toEqual([
      'pair:log     hi',
      'pair:reader  hi',
    ]);
  });

  it('has no number while a save or a crash replaces the only instance', async () => {
    const { state, show } = createScreen();
    state.apps = [createApp('/web', 1, { 1: 1 })];
    await show([taskId('/web', 1)]);
    state.apps = [createApp('/web', 1, { 1: 1, 2: 2 })];
    expect(await show([taskId('/web', 2), taskId('/web', 2, '_app.2')])).toEqual(['web  hi', 'web  hi']);
  });

  it('numbers several instances, and gives their replacements the same numbers', async () => {
    const { state, show } = createScreen();
    state.apps = [createApp('/web', 2, { 1: 1, 2: 1 })];
    expect(await show([taskId('/web', 1), taskId('/web', 2)])).toEqual(['web#1  hi', 'web#2  hi']);
    expect(await show([taskId('/web', 2, '_app.2')])).toEqual(['web#2  hi']);
    state.apps = [createApp('/web', 2, { 1: 1, 2: 1, 3: 2 })];
    expect(await show([taskId('/web', 3)])).toEqual(['web#1  hi']);
    state.apps = [createApp('/web', 2, { 2: 1, 3: 2, 4: 2 })];
    expect(await show([taskId('/web', 4)])).toEqual(['web#2  hi']);
    state.apps = [createApp('/web', 3, { 3: 2, 4: 2, 5: 2 })];
    expect(await show([taskId('/web', 5)])).toEqual(['web#3  hi']);
  });

  it('tells earlier instances apart if their output is listed too', async () => {
    const { state, show } = createScreen({ listsEndedTasks: true });
    state.apps = [createApp('/web', 1, { 2: 2 })];
    expect(await show([taskId('/web', 1), taskId('/web', 2)])).toEqual(['web#1  hi', 'web#2  hi']);
  });

  it('has no mark for stderr', async () => {
    expect(await createScreen().show([taskId('/shop/web', 1)], 'stderr')).toEqual(['web  hi']);
  });

  it("doesn't depend on a response of Marathon, which is queried once for a task", async () => {
    const { state, show } = createScreen();
    state.isDown = true;
    await show([taskId('/shop/web', 1)]);
    expect(await show([taskId('/shop/web', 1)])).toEqual(['web  hi']);
    expect(state.requests).toBe(1);
  });
});

it("prefixes a line in a pipe with a part of its task's id, and marks stderr", async () => {
  const { show } = createScreen({ isTTY: false });
  expect(await show([taskId('/shop/web', 1), taskId('/pair', 2, 'log.1')], 'stderr')).toEqual([
    'shop_web.00000001! hi',
    'pair.00000002.log! hi',
  ]);
});

it.each([
  [false, '/shop/web.v2.00000001! oops\n'],
  [true, `{"app":"/shop/web.v2","source":"${taskId('/shop/web.v2', 1)}","stream":"stderr","text":"oops"}\n`],
])("gives a pipe the whole id of a line's app if several are shown (JSON: %s)", async (json, expected) => {
  let written = '';
  const write = (text: string, done?: () => void) => {
    written += text;
    done?.();
  };
  const output = createOutput({ write }, { json, color: false });
  const print = createTaskLinePrinter({ output }, { write }, createTaskNames(), { showsAppIds: true });
  await print({ taskId: taskId('/shop/web.v2', 1), stream: 'stderr', lines: ['oops'] });
  expect(written).toBe(expected);
});

it.each([
  ['a pipe', false, false, 'web! \x1b[1ma\nweb! b\x1b[2J\n'],
  ['a terminal', true, false, 'web  a\nweb  b\n'],
  [
    'JSON',
    false,
    true,
    '{"source":"web","stream":"stderr","text":"\\u001b[1ma"}\n{"source":"web","stream":"stderr","text":"b\\u001b[2J"}\n',
  ],
])('prints lines in one write, and without escape sequences on a terminal: %s', async (_, isTTY, json, expected) => {
  const writes: string[] = [];
  const stdout = new Writable({
    write(chunk, _encoding, done) {
      writes.push(String(chunk));
      done();
    },
  });
  const output = createOutput({ write() {} }, { json, color: false });
  const print = createTaskLinePrinter({ output }, Object.assign(stdout, { isTTY }));
  await print({ taskId: 'web', stream: 'stderr', lines: ['\x1b[1ma', 'b\x1b[2J'] });
  expect(writes).toEqual([expected]);
});
