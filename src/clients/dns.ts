import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import { type Answer, decode, encode, type RecordType } from 'dns-packet';
import { DevclusterError, valueOr } from '../support/errors.ts';

export interface DnsReply {
  /** `NOERROR`, `NXDOMAIN`, … */
  rcode: string;
  answers: Answer[];
  additionals: Answer[];
  authorities: Answer[];
}

/**
 * Sends one question to one server over UDP.
 * @param timeoutMs for the answer
 * @throws DevclusterError `timeout` / DNS_NO_ANSWER
 */
export function askDns(
  server: { host: string; port: number },
  name: string,
  type: RecordType,
  timeoutMs = 2000,
): Promise<DnsReply> {
  return new Promise((resolve, reject) => {
    const id = Math.floor(Math.random() * 0xffff);
    const question = encode({ type: 'query', id, flags: 0x0100, questions: [{ type, name }] });
    const socket = createSocket(isIP(server.host) === 6 ? 'udp6' : 'udp4');
    let open = true;
    const end = (finish: () => void) => {
      if (!open) return;
      open = false;
      clearTimeout(timer);
      socket.close();
      finish();
    };
    const noAnswer = (cause?: unknown) =>
      reject(
        new DevclusterError(
          'timeout',
          'DNS_NO_ANSWER',
          `No DNS answer from ${server.host}:${server.port} for ${name} ${type}`,
          { cause, hint: 'See `devcluster status` for the state of mesos-dns.' },
        ),
      );
    const timer = setTimeout(() => end(noAnswer), timeoutMs);
    const fail = (error: Error) => end(() => noAnswer(error));
    socket.on('error', fail);
    // Connected, so that a closed port is reported at once instead of after the time limit.
    socket.connect(server.port, server.host, (error?: Error) => {
      if (error) fail(error);
      else if (open) socket.send(question, (error) => error && fail(error));
    });
    socket.on('message', (bytes) => {
      const packet = valueOr(() => decode(bytes), undefined);
      if (packet?.id !== id) return;
      const { rcode } = packet as unknown as { rcode: string };
      end(() =>
        resolve({
          rcode,
          answers: packet.answers ?? [],
          additionals: packet.additionals ?? [],
          authorities: packet.authorities ?? [],
        }),
      );
    });
  });
}
