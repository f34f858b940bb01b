// A mock of production for a network namespace without a way out, and a client that tries to reach it.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

export const nameserver = '192.0.2.53';

/** Each address has servers for TCP and UDP at the ports 443 and 5432. Staging shares production's address. */
export const addressesByName = {
  'db.prod.example.com': '192.0.2.10',
  'db.staging.example.com': '192.0.2.10',
  'api.example.org': '192.0.2.11',
  'partner.example.net': '192.0.2.66',
  'host.docker.internal': '192.0.2.200',
};

/** @param prefix enters the network namespace @returns a function that stops the mock */
export async function startMockProduction([enter, ...prefix]: readonly string[]): Promise<() => void> {
  for (const address of new Set([nameserver, ...Object.values(addressesByName)]))
    execFileSync(enter!, [...prefix, 'ip', 'address', 'add', `${address}/32`, 'dev', 'lo']);
  const program = [join(import.meta.dirname, 'mock-production.mjs'), JSON.stringify({ nameserver, addressesByName })];
  const servers = spawn(enter!, [...prefix, process.execPath, ...program], { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(servers.stdout, 'data');
  return () => void servers.kill();
}

/**
 * This script for `node -e` tries its arguments in order, such as `tcp:HOST:PORT` and `udp:HOST:PORT`. For each, it prints
 * a line with `reached` or the error's code.
 */
export const connectScript = `(async () => {
  for (const way of process.argv.slice(1)) {
    const [protocol, host, port] = way.split(':');
    const socket = protocol === 'tcp' ? new net.Socket() : dgram.createSocket('udp4');
    console.log(await new Promise((resolve) => {
      socket.on('error', ({ code }) => resolve(code)).on('data', (data) => resolve(String(data)));
      socket.on('message', (data) => resolve(String(data)));
      socket.connect(Number(port), host, (error) => {
        if (error) resolve(error.code);
        else if (protocol === 'tcp') socket.write('hello');
        else socket.send('hello');
      });
    }));
  }
  process.exit();
})()`;

/** Pairs the arguments of `connectScript` with the lines of its output. */
export function readOutcomes(ways: readonly string[], output: string): Record<string, string | undefined> {
  const lines = output.split('\n');
  return Object.fromEntries(ways.map((way, i) => [way, lines[i]]));
}
