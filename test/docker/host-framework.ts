// A framework on the host machine, which uses Mesos' scheduler API.
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { expect } from 'vitest';

interface SchedulerEvent {
  subscribed?: { framework_id: object };
  offers?: { offers: { id: object; agent_id: object }[] };
  update?: { status: { state: string; agent_id: object; task_id: object; uuid?: string } };
}

/** Sends a call, and follows a master's redirect to the leader. */
async function postCall(url: URL, call: object, streamId?: string): Promise<{ url: URL; response: IncomingMessage }> {
  const headers = { 'Content-Type': 'application/json', ...(streamId && { 'Mesos-Stream-Id': streamId }) };
  const sent = request(url, { method: 'POST', headers, agent: false }).end(JSON.stringify(call));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  if (response.statusCode === 307) return postCall(new URL(response.resume().headers.location!, url), call, streamId);
  expect(response.statusCode).toBeLessThan(300);
  return { url, response };
}

async function* readEvents(stream: IncomingMessage): AsyncGenerator<SchedulerEvent> {
  let input = '';
  for await (const chunk of stream.setEncoding('latin1')) {
    input += chunk;
    for (let start = input.indexOf('\n') + 1; start > 0; start = input.indexOf('\n') + 1) {
      const end = start + Number(input.slice(0, start));
      if (input.length < end) break;
      yield JSON.parse(input.slice(start, end));
      input = input.slice(end);
    }
  }
}

/** Runs one task. The framework ends with its connection. @returns the task's last state */
export async function runTaskFromHost(master: string): Promise<string | undefined> {
  const subscribe = { type: 'SUBSCRIBE', subscribe: { framework_info: { user: 'root', name: 'on-the-host' } } };
  const { url, response: stream } = await postCall(new URL('/api/v1/scheduler', master), subscribe);
  let frameworkId: object | undefined;
  let isLaunched = false;
  const send = async (call: object) => {
    const streamId = String(stream.headers['mesos-stream-id']);
    (await postCall(url, { framework_id: frameworkId, ...call }, streamId)).response.resume();
  };
  for await (const { subscribed, offers, update } of readEvents(stream)) {
    frameworkId ??= subscribed?.framework_id;
    const offer = offers?.offers[0];
    if (offer && !isLaunched) {
      isLaunched = true;
      const operations = [{ type: 'LAUNCH', launch: { task_infos: [buildTask(offer.agent_id)] } }];
      await send({ type: 'ACCEPT', accept: { offer_ids: [offer.id], operations } });
    }
    if (!update) continue;
    const { state, agent_id, task_id, uuid } = update.status;
    if (uuid) await send({ type: 'ACKNOWLEDGE', acknowledge: { agent_id, task_id, uuid } });
    if (state !== 'TASK_STARTING' && state !== 'TASK_RUNNING') return state;
  }
  return undefined;
}

function buildTask(agentId: object): object {
  const resources = Object.entries({ cpus: 0.01, mem: 16 }).map(([name, value]) => ({
    name,
    type: 'SCALAR',
    scalar: { value },
  }));
  return { name: 'true', task_id: { value: 'true' }, agent_id: agentId, command: { value: 'true' }, resources };
}
