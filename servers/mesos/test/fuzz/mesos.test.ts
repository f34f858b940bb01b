/** @module-tag extended */
/** A master gets random messages from frameworks and agents: it answers, and its own messages stay valid. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect } from 'vitest';
import { agentLinkPath, agentStreamHeader } from '#protocols/mesos/agent-link';
import { fromProtobuf, ProtobufError, toProtobuf } from '#protocols/mesos/protobuf-form';
import { createRecordDecoder, encodeRecord } from '#protocols/mesos/recordio';
import { damaged } from '#test/fuzz/damage';
import { fuzz } from '#test/fuzz/fuzz';
import { jsonOf, messageOf } from '#test/fuzz/json';
import { startDriver } from '#test/support/libprocess';
import { type FakeAgent, startMaster, type TestMaster } from '../conformance/master/harness.ts';

let master: TestMaster;
let agent: FakeAgent;
beforeAll(async () => {
  master = await startMaster();
  agent = await master.agent({ hostname: 'node-1' });
});
afterAll(() => master.stop());

const headers = { 'Content-Type': 'application/json', Accept: 'application/json' };

/** What everybody reads of it is there and is JSON. */
async function answers() {
  master.clock.advance(1000);
  for (const path of ['/state', '/metrics/snapshot', '/state-summary', '/tasks', '/frameworks', '/slaves', '/roles'])
    await master.json(path);
  const state = await master.post('/api/v1', { type: 'GET_STATE' });
  expect(state.status).toBe(200);
  JSON.parse(state.body.toString());
}

const framework = { user: 'root', name: 'fuzz', id: { value: 'fuzz' }, roles: ['*'], failover_timeout: 100 };
const callTypes = [
  'ACCEPT',
  'DECLINE',
  'REVIVE',
  'KILL',
  'SHUTDOWN',
  'ACKNOWLEDGE',
  'RECONCILE',
  'MESSAGE',
  'SUPPRESS',
];

fuzz('mesos', 'frameworks may call for anything', {
  values: fc
    .array(
      fc.oneof(
        fc.record({
          type: fc.constantFrom(...callTypes, 'UPDATE_FRAMEWORK'),
          call: messageOf('scheduler.Call', {}, 6),
        }),
        fc.record({
          type: fc.constant('ACCEPT'),
          call: messageOf('scheduler.Call.Accept', {}, 6).map((accept) => ({ accept })),
        }),
      ),
      { minLength: 1, maxLength: 4 },
    )
    .chain((calls) =>
      fc.tuple(
        ...calls.map(({ type, call }) =>
          jsonOf(fc.constant({ ...(call as object), framework_id: { value: 'fuzz' }, type })),
        ),
      ),
    ),
  runs: 25,
  async check(calls) {
    const scheduler = await master.subscribe({
      type: 'SUBSCRIBE',
      framework_id: framework.id,
      subscribe: { framework_info: framework },
    });
    for (const body of calls) {
      // Offers and agents change with every run; the calls are about those of now.
      const offer = scheduler.events.flatMap((event) => (event.type === 'OFFERS' ? event.offers.offers : [])).at(-1);
      const text = body
        .replace(/"(offer_ids)":\[.*?\]/g, `"$1":[{"value":${JSON.stringify(offer?.id.value ?? 'a')}}]`)
        .replace(/"agent_id":\{"value":"\w"\}/g, `"agent_id":{"value":${JSON.stringify(agent.id)}}`);
      const reply = await master.request('/api/v1/scheduler', {
        method: 'POST',
        headers: { ...headers, 'Mesos-Stream-Id': scheduler.streamId },
        body: text,
      });
      expect(reply.status, `${text}: ${reply.body}`).toBeLessThan(500);
    }
    await answers();
    scheduler.close();
  },
});

const known = { FrameworkID: framework.id };
const reports = fc.array(
  fc.record({
    framework_id: fc.constant(framework.id),
    info: messageOf('TaskInfo', known, 3),
    executor_id: messageOf('ExecutorID'),
    statuses: fc.array(messageOf('TaskStatus', known, 2), { maxLength: 2 }),
  }),
  { maxLength: 2 },
);
const said = fc.oneof(
  fc.record({
    type: fc.constant('SUBSCRIBE'),
    agent: fc.record({ hostname: fc.constantFrom('x', 'y'), resources: fc.array(messageOf('Resource', known, 3)) }),
    version: fc.constant('1.12.0'),
    pid: fc.constantFrom('slave(1)@127.0.0.1:1', 'slave(1)@127.0.0.1:2'),
    capabilities: fc.constant(['MULTI_ROLE']),
    resources: fc.array(messageOf('Resource', known, 3), { maxLength: 3 }),
    tasks: reports,
    executors: fc.constant([]),
    frameworks: fc.constant([framework]),
  }),
  fc.record({
    type: fc.constant('UPDATE'),
    framework_id: fc.constant(framework.id),
    status: messageOf('TaskStatus', known, 3),
  }),
  fc.record({
    type: fc.constantFrom('EXECUTOR_EXITED', 'MESSAGE', 'UNKNOWN_TASKS', 'PONG', 'x'),
    framework_id: fc.constant(framework.id),
    executor_id: messageOf('ExecutorID'),
    task_ids: fc.array(messageOf('TaskID')),
    status: fc.nat(),
    data: fc.string(),
  }),
);

fuzz('mesos', 'agents may report anything', {
  values: fc.array(jsonOf(said), { minLength: 1, maxLength: 4 }),
  runs: 20,
  async check(messages) {
    let stream: string | undefined;
    for (const body of messages) {
      const abort = new AbortController();
      const streamHeader: Record<string, string> = stream === undefined ? {} : { [agentStreamHeader]: stream };
      const reply = await fetch(master.url(agentLinkPath), {
        method: 'POST',
        headers: { ...headers, ...streamHeader },
        body,
        signal: abort.signal,
      });
      expect(reply.status, body).toBeLessThan(500);
      stream = reply.headers.get(agentStreamHeader) ?? stream;
      await answers();
      abort.abort();
    }
  },
});

const driverMessages = [
  'RegisterFrameworkMessage',
  'ReregisterFrameworkMessage',
  'DeactivateFrameworkMessage',
  'LaunchTasksMessage',
  'ReviveOffersMessage',
  'KillTaskMessage',
  'StatusUpdateAcknowledgementMessage',
  'ReconcileTasksMessage',
  'FrameworkToExecutorMessage',
].map((name) => `internal.${name}`);

fuzz('mesos', 'drivers may send anything', {
  values: fc.array(
    fc.constantFrom(...driverMessages, 'scheduler.Call').chain((name) => {
      const whole = messageOf(name, known, 4).map((message) => toProtobuf(name, message as object));
      return fc.record({ name: fc.constant(name), body: damaged(whole) });
    }),
    { minLength: 1, maxLength: 4 },
  ),
  runs: 25,
  async check(messages) {
    const driver = await startDriver(master.url('/master'));
    const subscribe = { framework_info: { ...framework, roles: [] }, force: true };
    await driver.send('v0.scheduler.Call', { type: 'SUBSCRIBE', framework_id: framework.id, subscribe });
    for (const { name, body } of messages) expect(await driver.sendBytes(name, body)).toBe(202);
    await answers();
    driver.close();
  },
});

fuzz('mesos', 'records and protobuf are read or refused, in any pieces', {
  values: fc.record({
    message: damaged(messageOf('scheduler.Call', {}, 4).map((call) => toProtobuf('scheduler.Call', call as object))),
    stream: damaged(fc.array(fc.string()).map((all) => Buffer.concat(all.map((text) => encodeRecord(text))))),
    cut: fc.nat(50),
  }),
  runs: 300,
  check({ message, stream, cut }) {
    try {
      fromProtobuf('scheduler.Call', message);
    } catch (error) {
      expect(error).toBeInstanceOf(ProtobufError);
    }
    const records: string[] = [];
    const decode = createRecordDecoder((payload) => records.push(payload.toString()));
    try {
      decode(stream.subarray(0, cut));
      decode(stream.subarray(cut));
    } catch (error) {
      expect(error).toBeInstanceOf(Error);
      expect(error).not.toBeInstanceOf(TypeError);
    }
    expect(records.join('').length).toBeLessThanOrEqual(stream.length);
  },
});
