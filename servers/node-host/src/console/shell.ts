import { randomUUID } from 'node:crypto';
import { type ClientRequest, type IncomingMessage, request as startRequest } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import { createRecordDecoder, encodeRecord } from '#protocols/mesos/recordio';
import type { ContainerID } from '#protocols/mesos/types';
import { HttpError } from '#support/http/server';
import type { Network } from '#support/net/network';
import { splitAddress } from '#support/net/server-address';
import { getAgentAddress, readJsonResponse, readResponseText, type ServiceClient } from './service-client.ts';

const server = new WebSocketServer({ noServer: true, maxPayload: 1 << 20 });
/**
 * Starts bash if it is installed, and otherwise sh. No user settings are read, since a task has no home folder. The
 * page's terminal sends UTF-8, which bash drops without a locale.
 */
const shellCommand = `export PS1='$ ' LANG="\${LANG:-C.UTF-8}"; command -v bash >/dev/null && exec bash --norc; exec sh`;

/**
 * Connects a page to a shell in a task through nested containers of Mesos' agents, like `task exec` of Mesos' own
 * client. Binary messages are the terminal's data; text is JSON.
 * @param authorization the header for the agents
 */
export function openShell(
  upgrade: { request: IncomingMessage; socket: Duplex; head: Buffer },
  taskId: string,
  {
    services,
    network,
    authorization,
  }: { services: ServiceClient; network: Network; authorization: string | undefined },
): void {
  server.handleUpgrade(upgrade.request, upgrade.socket, upgrade.head, async (page) => {
    const disconnected = new AbortController();
    page.once('close', () => disconnected.abort());
    page.on('error', () => {});
    // Messages that come before the shell is ready.
    const earlyMessages: Parameters<typeof handleMessage>[] = [];
    let handleMessage = (data: Buffer, isBinary: boolean): void => void earlyMessages.push([data, isBinary]);
    page.on('message', (data: Buffer, isBinary) => handleMessage(data, isBinary));
    try {
      const { agent, parent } = await findTask(services, taskId, disconnected.signal);
      const id: ContainerID = { value: randomUUID(), parent };
      const output = await launchShellSession(services, agent, id, disconnected.signal);
      const input = attachInput(network, agent, id, authorization);
      disconnected.signal.addEventListener('abort', () => input.destroy());
      handleMessage = (data, isBinary) => {
        const io = isBinary ? toStdinMessage(data) : parseResizeMessage(data);
        if (io) input.write(encodeRecord(JSON.stringify(toAttachInputCall({ type: 'PROCESS_IO', process_io: io }))));
      };
      for (const message of earlyMessages) handleMessage(...message);
      await streamOutput(output, page);
      input.end();
      const waitResponse = await services.at('The agent', `http://${agent}/api/v1`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
        body: JSON.stringify({ type: 'WAIT_NESTED_CONTAINER', wait_nested_container: { container_id: id } }),
      });
      const { wait_nested_container: end } = await readJsonResponse<{
        wait_nested_container: { exit_status?: number };
      }>(waitResponse);
      page.send(JSON.stringify({ exit: toExitCode(end.exit_status ?? 0) }));
    } catch (error) {
      const body = error instanceof HttpError ? error.result.body : undefined;
      // If the agent is gone, no message is needed: the page itself shows that the connection has ended.
      if (page.readyState === page.OPEN && typeof body === 'object' && 'message' in body)
        page.send(JSON.stringify({ error: String(body.message) }));
    }
    page.close();
  });
}

/** Finds the agent and the container of a task. */
async function findTask(
  services: ServiceClient,
  taskId: string,
  signal: AbortSignal,
): Promise<{ agent: string; parent: ContainerID }> {
  const [{ tasks }, agents] = await Promise.all([
    services
      .mesos(`/tasks?task_id=${encodeURIComponent(taskId)}`, { signal })
      .then((response) => readJsonResponse<{ tasks: Task[] }>(response)),
    services.agents(signal),
  ]);
  const task = tasks.find(({ id }) => id === taskId);
  const agent = agents.find(({ id }) => id === task?.slave_id);
  const parent = task?.statuses.findLast((status) => status.container_status?.container_id)?.container_status
    ?.container_id;
  if (!task || !agent || !parent || task.state !== 'TASK_RUNNING')
    throw new HttpError(404, { message: `The task '${taskId}' is not running` });
  return { agent: getAgentAddress(agent), parent };
}

interface Task {
  id: string;
  slave_id: string;
  state: string;
  statuses: { container_status?: { container_id?: ContainerID } }[];
}

async function launchShellSession(
  services: ServiceClient,
  agent: string,
  id: ContainerID,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const call = {
    type: 'LAUNCH_NESTED_CONTAINER_SESSION',
    launch_nested_container_session: {
      container_id: id,
      command: { value: shellCommand, shell: true },
      container: { type: 'MESOS', tty_info: {} },
    },
  };
  const response = await services.at('The agent', `http://${agent}/api/v1`, {
    method: 'POST',
    headers: {
      'Content-Type': 'application/json',
      Accept: 'application/recordio',
      'Message-Accept': 'application/json',
    },
    body: JSON.stringify(call),
    signal,
  });
  if (response.statusCode === 200) return response;
  throw new HttpError(502, {
    message: `The agent can't start a shell in this task: ${(await readResponseText(response)).slice(0, 300)}`,
  });
}

/**
 * Opens the streaming request that carries the user's input. The agent's response is empty, and only comes at the end.
 */
function attachInput(
  network: Network,
  agent: string,
  id: ContainerID,
  authorization: string | undefined,
): ClientRequest {
  const { host, port } = splitAddress(agent);
  const input = startRequest({
    createConnection: () => network.connect(port, host),
    method: 'POST',
    path: '/api/v1',
    headers: {
      Host: agent,
      'Content-Type': 'application/recordio',
      'Message-Content-Type': 'application/json',
      Accept: 'application/json',
      ...(authorization === undefined ? {} : { Authorization: authorization }),
    },
  });
  input.on('error', () => {});
  input.on('response', (response) => response.resume());
  input.write(encodeRecord(JSON.stringify(toAttachInputCall({ type: 'CONTAINER_ID', container_id: id }))));
  return input;
}

function toAttachInputCall(input: object): object {
  return { type: 'ATTACH_CONTAINER_INPUT', attach_container_input: input };
}

function toStdinMessage(data: Buffer): object {
  return { type: 'DATA', data: { type: 'STDIN', data: data.toString('base64') } };
}

/** Converts the page's resize message to Mesos' format. Returns undefined for an invalid message. */
function parseResizeMessage(data: Buffer): object | undefined {
  const [columns, rows] =
    /^\{\s*"resize"\s*:\s*\[\s*(\d+)\s*,\s*(\d+)\s*\]\s*\}$/.exec(data.toString('utf8'))?.slice(1) ?? [];
  if (columns === undefined) return undefined;
  const size = { rows: Number(rows), columns: Number(columns) };
  return { type: 'CONTROL', control: { type: 'TTY_INFO', tty_info: { window_size: size } } };
}

/** If a page reads more slowly than the task writes, the task has to wait. */
async function streamOutput(output: IncomingMessage, page: WebSocket): Promise<void> {
  const chunks: Buffer[] = [];
  const decode = createRecordDecoder((record) => {
    const { data } = JSON.parse(record.toString('utf8')) as { data?: { data?: string } };
    if (data?.data) chunks.push(Buffer.from(data.data, 'base64'));
  });
  for await (const chunk of output) {
    decode(chunk as Buffer);
    if (chunks.length > 0) await new Promise((resolve) => page.send(Buffer.concat(chunks.splice(0)), resolve));
  }
}

/** The exit code for a status from wait(2); 128 and the signal's number if a signal ended the command. */
function toExitCode(status: number): number {
  return status & 0x7f ? 128 + (status & 0x7f) : status >> 8;
}
