import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { createSessions } from '../../../src/embedded/mesos-agent/http/sessions.ts';
import type { AgentRecords } from '../../../src/embedded/mesos-agent/records.ts';
import { jsonEncoding } from '../../../src/protocols/mesos/api-content.ts';

it('a command ends if its client disconnected during the start', async () => {
  const executor = { containerId: 'c', tasks: new Map([['t', { containerId: 'c' }]]) };
  const records = {
    frameworks: new Map([['f', { executors: new Map([['e', executor]]) }]]),
  } as unknown as AgentRecords;
  const response = new ServerResponse(new IncomingMessage(new Socket()));
  let closed = false;
  const sessions = createSessions({
    records,
    runsInDocker: () => true,
    openJobInput: async () => undefined,
    async openInDocker() {
      response.destroy();
      const close = () => void (closed = true);
      return { onOutput() {}, write() {}, end() {}, resize() {}, exited: new Promise(() => {}), close };
    },
  });
  await sessions.launch(
    { container_id: { value: 's', parent: { value: 'c' } }, command: { value: 'sh' } },
    { response, encoding: jsonEncoding },
  );
  expect(closed).toBe(true);
});
