import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { toMasterInfo } from '#protocols/mesos/leader';
import { parseResources } from '#protocols/mesos/resources';
import type { HttpRequest } from '#support/http/server';
import { noLogger } from '#support/logging/logger';
import { createManualClock } from '#test/support/manual-clock';
import { operatorRoute } from '../../../src/master/http/operator-api.ts';
import type { MasterServer } from '../../../src/master/http/server.ts';
import { closeLeader, connectAgent, createLeader, type LeadingMaster } from '../../../src/master/leader.ts';
import type { AgentRecord } from '../../../src/master/registry/records.ts';
import { settings } from './cluster.ts';

const agentId = 'M-S0';
let leader: LeadingMaster;
/** What was saved, and the end of storing it. */
let saved: Map<string, AgentRecord | undefined>;
let storing: ReturnType<typeof Promise.withResolvers<void>>;

beforeEach(() => {
  saved = new Map();
  storing = Promise.withResolvers<void>();
  const clock = createManualClock();
  leader = createLeader({
    settings,
    master: toMasterInfo({ id: 'M', ip: '10.0.0.1', port: 5050, hostname: 'node-1', version: '1.11.0' }),
    registry: {
      policies: undefined,
      savePolicies() {},
      records: new Map(),
      save: (id, record) => void saved.set(id, record),
      stored: () => storing.promise,
      close: async () => {},
    },
    agentReturnMs: 0,
    maxOperatorStreams: 1,
    clock,
    appClock: clock,
    random: () => 0.5,
    log: noLogger,
    isConnected: () => true,
    onHostname() {},
  });
});
afterEach(() => closeLeader(leader));

/** @returns what the master has sent to the new agent */
function connect(): () => string {
  const response = new ServerResponse(new IncomingMessage(new Socket()));
  let sent = '';
  response.write = (chunk: Uint8Array) => {
    sent += Buffer.from(chunk).toString();
    return true;
  };
  const subscription = {
    type: 'SUBSCRIBE' as const,
    agent: { hostname: 'node-1', port: 5051 },
    version: '1.11.0',
    pid: 'slave(1)@10.0.0.1:5051',
    capabilities: [],
    resources: parseResources('cpus:4;mem:4096'),
    tasks: [],
    executors: [],
    frameworks: [],
  };
  connectAgent(leader, subscription, response);
  return () => sent;
}

const turn = () => new Promise((resolve) => setImmediate(resolve));

test('an agent gets its id only when the registry has it', async () => {
  const sent = connect();
  await turn();
  expect(saved.get(agentId)).toMatchObject({ registered: {} });
  expect(sent()).toBe('');
  storing.resolve();
  await turn();
  expect(sent()).toContain(agentId);
});

test('an operator call gets its response only when the registry has stored the change', async () => {
  connect();
  const call = { type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id: { value: agentId } } };
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: async () => Buffer.from(JSON.stringify(call)),
  } as unknown as HttpRequest;
  const { handler } = operatorRoute({ leader: () => leader } as MasterServer);
  let response: unknown;
  const responded = Promise.resolve(handler(request, undefined as never)).then((given) => {
    response = given;
  });
  await turn();
  expect(saved.get(agentId)).toMatchObject({ deactivated: true });
  expect(response).toBeUndefined();
  storing.resolve();
  await responded;
  expect(response).toEqual({ status: 200 });
});
