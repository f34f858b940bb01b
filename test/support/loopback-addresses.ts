// Linux listens at all of 127.0.0.0/8, but a Mac only at 127.0.0.1.
import { createServer } from 'node:net';
import { skipped } from './skipped.ts';

/** Whether servers can listen at loopback addresses other than 127.0.0.1. */
export const hasLoopbackRange: boolean = await new Promise((resolve) => {
  // The address is an unusual one, since some users give their Mac aliases such as 127.0.0.2.
  const server = createServer();
  server.once('error', () => resolve(false));
  server.listen(0, '127.83.41.7', () => server.close(() => resolve(true)));
});

/** `skipped` for tests that listen at, or connect from, a loopback address other than 127.0.0.1. */
export function skippedWithoutLoopbackRange(tests: string): boolean {
  return skipped(hasLoopbackRange, tests, 'this machine has no loopback address but 127.0.0.1');
}
