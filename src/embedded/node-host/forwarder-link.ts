import { connect, type Socket } from 'node:net';
import { type ForwarderAnswer, type ForwarderQuestion, onLine } from '../../protocols/port-forwarder.ts';
import type { Cancel, Clock } from '../../support/clock.ts';
import type { Logger } from '../../support/logger.ts';
import type { Endpoint } from '../../support/network.ts';

/** A node host's connection to its cluster's port forwarder. It reconnects whenever it breaks. */
export interface ForwarderLink {
  /** Has the forwarder open exactly these task ports. Resolves when they are open, or can't be opened. */
  openTaskPorts(ports: readonly number[]): Promise<void>;
  /** Like `openTaskPorts`, for the load balancer's service ports. */
  openServicePorts(ports: readonly number[]): Promise<void>;
  /** Asks whether to serve a connection from outside the cluster's network. Without a response, the result is false. */
  admits(local: Endpoint, remote: Endpoint): Promise<boolean>;
  close(): void;
}

type Question<T = ForwarderQuestion> = T extends unknown ? Omit<T, 'id' | 'node'> : never;

/**
 * Failed connections are retried, since the forwarder starts at the same time as the nodes, and restarts with Docker.
 */
const againMs = 100;
const answerMs = 5_000;

export function connectForwarder(options: {
  socketPath: string;
  node: string;
  clock: Clock;
  log: Logger;
}): ForwarderLink {
  const { clock, log, node } = options;
  const waiting = new Map<number, { text: string; answered: (answer?: ForwarderAnswer) => void }>();
  let taskPorts: readonly number[] = [];
  let servicePorts: readonly number[] = [];
  let questions = 0;
  let socket: Socket;
  let cancel: Cancel | undefined;

  const ask = (question: Question): Promise<ForwarderAnswer | undefined> =>
    new Promise((resolve) => {
      const id = ++questions;
      const text = `${JSON.stringify({ id, node, ...question })}\n`;
      const tooLate = clock.after(answerMs, () => answered());
      const answered = (answer?: ForwarderAnswer) => {
        tooLate();
        waiting.delete(id);
        resolve(answer);
      };
      waiting.set(id, { text, answered });
      if (!socket.connecting && socket.writable) socket.write(text);
    });

  const sendPorts = async () => {
    const answer = await ask({ taskPorts, ...(servicePorts.length > 0 ? { servicePorts } : {}) });
    for (const problem of answer?.problems ?? [])
      log.warn('a port of this node cannot be reached from your machine', { problem });
  };

  const open = () => {
    socket = connect(options.socketPath);
    socket.once('connect', () => {
      for (const { text } of waiting.values()) socket.write(text);
      // The forwarder may have restarted, and doesn't know the ports then.
      void sendPorts();
    });
    socket.on('error', () => {});
    socket.once('close', () => {
      cancel = clock.after(againMs, open);
    });
    onLine(socket, (line) => {
      const answer = JSON.parse(line) as ForwarderAnswer;
      waiting.get(answer.id)?.answered(answer);
    });
  };
  open();

  return {
    async openTaskPorts(ports) {
      taskPorts = ports;
      // Without a connection, the ports are sent after connecting, and tasks don't wait for that.
      if (!socket.connecting && socket.writable) await sendPorts();
    },
    async openServicePorts(ports) {
      servicePorts = ports;
      if (!socket.connecting && socket.writable) await sendPorts();
    },
    admits: async (local, remote) => (await ask({ from: remote, to: local }))?.admitted === true,
    close() {
      socket.removeAllListeners('close');
      socket.destroy();
      cancel?.();
      for (const { answered } of [...waiting.values()]) answered();
    },
  };
}
