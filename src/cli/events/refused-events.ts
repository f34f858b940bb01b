import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { sleep } from '#support/async/retry';
import { fallBackTo } from '#support/ignored-errors';
import { fetchRefusals } from '../../features/diagnosis/fetch-refusals.ts';
import { describeRefusal, formatRefusalHint, type Refusal } from '../../features/diagnosis/refusal-text.ts';
import type { Context } from '../commands.ts';

const pauseMs = 1000;

/**
 * Prints the connections that an isolated cluster has refused since a time, once for each app, host and port. The
 * router has these, so they come beside Marathon's events, with the fields of either those or the history's entries.
 * @param until without this signal, only the refusals so far are printed
 */
export async function printRefusals(
  context: Context<'events'>,
  destination: Parameters<typeof fetchRefusals>[0],
  { since, app }: { since: number; app: string | undefined },
  until?: AbortSignal,
): Promise<void> {
  const printed = new Set<string>();
  const seenConnections = new Set<string>();
  do {
    for (const refusal of await fetchRefusals(destination, ({ lastAt }) => lastAt >= since).catch(fallBackTo([]))) {
      const key = `${refusal.owner} ${refusal.host} ${refusal.port}`;
      // A connection may lose its owner once that is redeployed without the host.
      const connection = `${refusal.host} ${refusal.port} ${refusal.lastAt}`;
      const isSeen = !refusal.isOwnerKnown && seenConnections.has(connection);
      if (refusal.isOwnerKnown) seenConnections.add(connection);
      if (isSeen || printed.has(key) || (app !== undefined && !isIdInGroup(refusal.owner, app))) continue;
      printed.add(key);
      printRefusal(context, refusal, refusal.firstAt < since ? refusal.lastAt : refusal.firstAt);
    }
    if (until) await sleep(pauseMs, until).catch(() => {});
  } while (until && !until.aborted);
}

function printRefusal({ output, options }: Context<'events'>, refusal: Refusal, time: number): void {
  const { style } = output;
  const { owner, host, port, protocol } = refusal;
  const at = new Date(time).toISOString();
  const header = options.since === undefined ? { eventType: 'refused_event', timestamp: at } : { type: 'refused', at };
  const text = `${owner}: ${describeRefusal(refusal)}. ${formatRefusalHint([refusal])}`;
  const line = `${style.dim(at.slice(11, 19))} ${style.cyan('refused')} ${text}`;
  output.event({ ...header, app: owner, host, port, protocol }, line);
}
