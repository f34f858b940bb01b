import type { Exchange } from '../../support/http/relay/exchange.ts';
import type { Logger } from '../../support/logging/logger.ts';

/** A few requests with very long paths must not push all others out of the log. */
const maxLoggedLength = 500;

/** Writes the line of a finished request. Its query is left out, since queries often hold tokens. */
export function logRequest(
  log: Logger,
  { request: { method, host, path }, status }: Exchange,
  { app, task, ms }: { app: string | undefined; task: string | undefined; ms: number },
): void {
  log.info('request', {
    method: shorten(method),
    host: host && shorten(host).replace(/[^ -~]/g, '?'),
    path: shorten(path.replace(/[?#].*/, '')),
    app,
    task,
    status: status ?? 'aborted',
    time: `${Math.round(ms)}ms`,
  });
}

const shorten = (text: string): string => (text.length > maxLoggedLength ? `${text.slice(0, maxLoggedLength)}…` : text);
