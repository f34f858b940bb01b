import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { get as getWithTls } from 'node:https';
import { join } from 'node:path';
import { statePaths } from '../../src/runtime/paths.ts';
import type { Workspace } from '../integration/workspace.ts';
import { deadlineMs, timeoutUnderTest } from './deadline.ts';

/** A lost node may never respond, so a poll gives up on each request after this time, and tries again. */
export const attemptTimeoutMs = timeoutUnderTest(5000);

/** Requests a URL below `.localhost`, which not every system resolves, and trusts only the cluster's authority. */
export async function fetchLocalStatus(
  { environment, cluster }: Pick<Workspace, 'environment' | 'cluster'>,
  url: string,
  timeoutMs = deadlineMs,
): Promise<number | undefined> {
  const { protocol, host, hostname, port } = new URL(url);
  const { folder } = statePaths(environment).cluster(cluster);
  const ca = protocol === 'https:' ? readFileSync(join(folder, 'ca.pem')) : undefined;
  const signal = AbortSignal.timeout(timeoutMs);
  const options = { host: '127.0.0.1', port, servername: hostname, headers: { host }, ca, agent: false, signal };
  const [response] = await once((protocol === 'https:' ? getWithTls : get)(options), 'response');
  return (response as IncomingMessage).resume().statusCode;
}
