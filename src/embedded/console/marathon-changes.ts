// The changes that the console's server sends to Marathon by itself, as steps of one of the page's requests.
import type { IncomingMessage } from 'node:http';
import { isPodStatus, type Workload } from '../../protocols/marathon/workload.ts';
import { HttpError } from '../../support/http/server.ts';
import { readResponseText } from './service-client.ts';
import { type MarathonRelay, sendWithTimeToStop } from './time-to-stop.ts';

/** Carries Marathon's response to a failed change, which the page gets as it is. */
export class ChangeError extends HttpError {}

export function buildWorkloadPath(workload: Workload): string {
  return `/v2/${isPodStatus(workload) ? 'pods' : 'apps'}${workload.id}`;
}

/** Sends a change that goes on if the page is closed. @throws ChangeError */
export async function sendChange(
  relay: MarathonRelay,
  method: 'PUT' | 'DELETE',
  path: string,
  json?: object,
): Promise<IncomingMessage> {
  const content = json && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(json) };
  const response = await sendWithTimeToStop(relay, path, { method, ...content, signal: relay.signal });
  const { statusCode = 500, headers } = response;
  if (statusCode < 300) return response;
  const contentType = headers['content-type'] ?? 'text/plain';
  throw new ChangeError(statusCode, await readResponseText(response), { 'Content-Type': contentType });
}
