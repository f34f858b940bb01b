// Decides which removals of one command run together, so that the apps' times to stop don't add up.

import type { RemovalRequest } from './remove.ts';

/** Marathon refuses more than 100 deployments at a time, and other commands may run some. */
const maxBatchSize = 32;

/**
 * Divides removals into batches, in their order. A removal of data has a batch of its own, so that the apps named before
 * it have ended first, and so that it doesn't begin after a failure.
 */
export function planRemovalBatches<Request extends Pick<RemovalRequest, 'losses'>>(
  requests: readonly Request[],
  { isInTurn }: { isInTurn: boolean },
): Request[][] {
  const mayShareBatch = ({ losses }: Request) => !isInTurn && losses.length === 0;
  const batches: Request[][] = [];
  for (const request of requests) {
    const last = batches.at(-1);
    if (last && last.length < maxBatchSize && [...last, request].every(mayShareBatch)) last.push(request);
    else batches.push([request]);
  }
  return batches;
}
