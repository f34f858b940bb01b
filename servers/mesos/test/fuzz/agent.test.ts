/** @module-tag extended */
/** An agent gets random requests from operators, browsers and executors: it answers, and its task keeps running. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect } from 'vitest';
import { fuzz } from '#test/fuzz/fuzz';
import { jsonOf, messageOf } from '#test/fuzz/json';
import {
  commandTask,
  type FakeMaster,
  framework,
  makeWorkDir,
  startAgent,
  startFakeMaster,
  type TestAgent,
} from '../conformance/agent/harness.ts';

let master: FakeMaster;
let agent: TestAgent;
let work: Awaited<ReturnType<typeof makeWorkDir>>;
const executorId = { value: 'own' };

beforeAll(async () => {
  work = await makeWorkDir();
  master = await startFakeMaster();
  agent = await startAgent(master, work.path);
  await master.registered();
  const { command: _, ...task } = commandTask('task', '');
  const command = { shell: true, value: 'sleep 1000' };
  master.send({ type: 'LAUNCH', framework: framework(), task: commandTask('plain', 'sleep 1000') });
  master.send({
    type: 'LAUNCH',
    framework: framework(),
    task: { ...task, executor: { type: 'CUSTOM', executor_id: executorId, framework_id: framework().id, command } },
  } as Parameters<FakeMaster['send']>[0]);
  await master.update('plain', 'TASK_RUNNING');
});
afterAll(async () => {
  await agent.service.stop();
  await master.close();
  await work.remove();
});

/** What everybody reads of it is there, and the task still runs. */
async function answers() {
  const { status, text } = await agent.get('/state');
  expect(status).toBe(200);
  expect(text).toContain('"state":"TASK_RUNNING"');
  expect((await agent.post('/api/v1', { type: 'GET_STATE' })).status).toBe(200);
}

const path = fc.oneof(
  fc.constantFrom('', '/', '..', '/slave/log', '/etc/passwd', '\0', '%', '/frameworks', 'x'.repeat(5000)),
  fc.constant('<sandbox>'),
  fc.constantFrom('stdout', '.', '../../..', 'none', '\ud800', 'a/../stdout').map((name) => `<sandbox>/${name}`),
);
const size = fc.oneof(fc.integer(), fc.double(), fc.constantFrom('', 'x', '-0', null));

/** Puts the real folder of a sandbox in. */
async function withSandbox(text: string): Promise<string> {
  const roots = Object.keys((await agent.get('/files/debug')).json);
  return text.replaceAll('<sandbox>', roots.find((root) => root.includes('/runs/')) ?? '/');
}

fuzz('agent', 'operators may call for anything', {
  values: jsonOf(
    fc.record({
      type: fc.constantFrom('READ_FILE', 'LIST_FILES', 'GET_CONTAINERS', 'GET_METRICS', 'GET_TASKS', 'KILL_CONTAINER'),
      read_file: fc.record({ path, offset: size, length: size }),
      list_files: fc.record({ path }),
      get_metrics: fc.constant({}),
    }),
  ),
  runs: 60,
  async check(call) {
    const body = await withSandbox(call);
    const reply = await fetch(`${agent.url}/api/v1`, { method: 'POST', headers: json, body });
    expect(reply.status === 501 || reply.status < 500, `${body}: ${await reply.text()}`).toBe(true);
    await answers();
  },
});

fuzz('agent', 'files may be asked for by any path, offset and length', {
  values: fc.record({ what: fc.constantFrom('browse', 'read', 'download'), path, offset: size, length: size }),
  runs: 60,
  async check({ what, path: wanted, offset, length }) {
    const query = new URLSearchParams({ path: await withSandbox(wanted), offset: `${offset}`, length: `${length}` });
    const reply = await fetch(`${agent.url}/files/${what}?${query}`);
    const text = await reply.text();
    expect(reply.status, `${query}: ${text}`).toBeLessThan(500);
    expect(text).not.toContain('root:');
    await answers();
  },
});

const json = { 'Content-Type': 'application/json', Accept: 'application/json' };
const ids = { FrameworkID: framework().id, ExecutorID: executorId };

fuzz('agent', 'executors may say anything', {
  values: fc.array(
    jsonOf(
      fc.record({
        type: fc.constantFrom('SUBSCRIBE', 'UPDATE', 'MESSAGE', 'HEARTBEAT'),
        framework_id: fc.constant(framework().id),
        executor_id: fc.constant(executorId),
        subscribe: fc.record({
          unacknowledged_tasks: fc.array(messageOf('TaskInfo', ids, 3), { maxLength: 2 }),
          unacknowledged_updates: fc.array(fc.record({ status: messageOf('TaskStatus', ids, 2) }), { maxLength: 2 }),
        }),
        update: fc.record({ status: messageOf('TaskStatus', ids, 3) }),
        message: fc.record({ data: fc.string() }),
      }),
    ),
    { minLength: 1, maxLength: 4 },
  ),
  runs: 40,
  async check(calls) {
    const streams = new AbortController();
    for (const body of calls) {
      const url = `${agent.url}/api/v1/executor`;
      const reply = await fetch(url, { method: 'POST', headers: json, body, signal: streams.signal });
      expect(reply.status, body).toBeLessThan(500);
    }
    await answers();
    streams.abort();
  },
});
