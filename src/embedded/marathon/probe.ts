import { Agent } from 'node:https';
import { connect as connectTls } from 'node:tls';
import { messageOf, systemCode } from '../../support/errors.ts';
import { httpStream, limitBody } from '../../support/http-client.ts';
import type { Network } from '../../support/network.ts';
import { isOutOfFiles } from '../../support/open-files.ts';

/** The result of a health or readiness probe: the task's status and the start of the body, or why it didn't respond. */
export type ProbeAnswer =
  | { answered: true; status: number; contentType: string; body: string }
  /** `unsent`: Marathon itself couldn't open a socket, which says nothing about the task. */
  | { answered: false; cause: string; unsent?: true };

export interface Prober {
  /**
   * Sends one GET; redirects aren't followed, certificates aren't checked. For a `tcp:` URL, an accepted connection
   * counts as status 200. Never throws.
   */
  ask(url: string, timeoutMs: number, bodyBytes: number): Promise<ProbeAnswer>;
  close(): void;
}

/** Probes tasks over the node's own network. */
export function createProber(network: Network): Prober {
  const tlsAgent = new Agent({ keepAlive: false, rejectUnauthorized: false });
  (tlsAgent as unknown as { createConnection(o: { port: number; host: string }): unknown }).createConnection = (o) =>
    connectTls({ socket: network.connect(o.port, o.host), rejectUnauthorized: false });

  const get = async (url: string, timeoutMs: number, bodyBytes: number): Promise<ProbeAnswer> => {
    let information: number | undefined;
    try {
      const response = await httpStream(url, {
        headers: { Accept: '*/*', 'User-Agent': 'marathon', Connection: 'close' },
        timeoutMs,
        verifyTls: false,
        onInformation: (status) => {
          information = status;
        },
        agent: url.startsWith('https:') ? tlsAgent : network.httpAgent,
      });
      const done = limitBody(response, url, timeoutMs);
      const text = await readUpTo(response, bodyBytes).finally(done);
      response.destroy();
      return {
        answered: true,
        status: response.statusCode ?? 0,
        contentType: String(response.headers['content-type'] ?? ''),
        body: text,
      };
    } catch (error) {
      // An informational (1xx) response counts as a response, even if no final one follows.
      if (information !== undefined) return { answered: true, status: information, contentType: '', body: '' };
      return noAnswer(error, timeoutMs);
    }
  };

  const connect = (url: string, timeoutMs: number) =>
    new Promise<ProbeAnswer>((resolve) => {
      const { hostname, port } = new URL(url);
      const socket = network.connect(Number(port), hostname.replace(/^\[|\]$/g, ''));
      const finish = (answer: ProbeAnswer) => {
        clearTimeout(timer);
        socket.destroy();
        resolve(answer);
      };
      const timer = setTimeout(() => finish({ answered: false, cause: `no connection in ${timeoutMs} ms` }), timeoutMs);
      socket.once('connect', () => finish({ answered: true, status: 200, contentType: '', body: '' }));
      socket.once('error', (error) => finish(noAnswer(error, timeoutMs)));
    });

  return {
    ask: (url, timeoutMs, bodyBytes) =>
      url.startsWith('tcp:') ? connect(url, timeoutMs) : get(url, timeoutMs, bodyBytes),
    close: () => tlsAgent.destroy(),
  };
}

async function readUpTo(stream: AsyncIterable<unknown>, bytes: number): Promise<string> {
  if (bytes === 0) return '';
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stream) {
    chunks.push(chunk as Buffer);
    size += (chunk as Buffer).length;
    if (size >= bytes) break;
  }
  return Buffer.concat(chunks).subarray(0, bytes).toString('utf8');
}

function noAnswer(error: unknown, timeoutMs: number): ProbeAnswer {
  return { answered: false, cause: causeOf(error, timeoutMs), ...(isOutOfFiles(error) ? { unsent: true } : {}) };
}

function causeOf(error: unknown, timeoutMs: number): string {
  switch (systemCode(error)) {
    case 'ECONNREFUSED':
      return 'Connection refused';
    case 'ETIMEDOUT':
      return `Timeout: no answer in ${timeoutMs} ms`;
    default:
      return messageOf(error);
  }
}
