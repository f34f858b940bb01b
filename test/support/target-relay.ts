// Lets a test's own Marathon stand in for that of a team.
import { once } from 'node:events';
import { createServer, request as sendRequest } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

export interface RelayOptions {
  /** Runs before each PUT is passed on. */
  beforeChange?: () => Promise<void>;
}

/** Passes requests on to Marathon until the test ends. @returns the URL of the target */
export async function startTargetRelay(marathonUrl: string, { beforeChange }: RelayOptions = {}): Promise<string> {
  const relay = createServer(async (request, response) => {
    if (request.method === 'PUT') await beforeChange?.();
    const headers = { ...request.headers, host: new URL(marathonUrl).host };
    const forwarded = sendRequest(marathonUrl + request.url, { method: request.method, headers }, (result) =>
      result.pipe(response.writeHead(result.statusCode!, result.headers)),
    );
    response.on('close', () => forwarded.destroy());
    request.pipe(forwarded.on('error', () => response.destroy()));
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void relay.close().closeAllConnections());
  return `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;
}
