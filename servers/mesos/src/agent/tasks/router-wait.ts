// The nodes of an isolated cluster start beside its router, and so do all containers after a restart of Docker. The router
// only responds while it enforces the list, so each launch waits for a response.
import { retry } from '#support/async/retry';
import { httpCall } from '#support/http/client';
import type { Logger } from '#support/logging/logger';

const polling = { maxDelayMs: 200, timeoutMs: 60_000 };
const requestTimeoutMs = 5000;

/** @throws Error with a message for the task's status */
export async function waitForRouter(routerUrl: string | undefined, log: Logger, signal: AbortSignal): Promise<void> {
  if (routerUrl === undefined) return;
  const probe = () => httpCall(routerUrl, { timeoutMs: requestTimeoutMs, signal });
  await probe()
    .catch(() => {
      log.info('a task waits for the router');
      return retry(probe, { ...polling, signal });
    })
    .catch((cause: unknown) => {
      throw new Error("the router of the isolated cluster doesn't respond; `devcluster up` starts it", { cause });
    });
}
