import { sleep } from '#support/async/retry';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { describeBlockedLookups } from '../../features/diagnosis/blocked.ts';
import { fetchBlockedLookups } from '../../features/diagnosis/fetch-blocked-lookups.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { Context } from '../commands.ts';

const pauseMs = 1000;

/**
 * Prints each name that `network.blocked` has stopped since a time, once. Mesos-DNS has these, so they come beside
 * Marathon's events, with the fields of either those or the history's entries.
 * @param until without this signal, only the names so far are printed
 */
export async function printBlockedLookups(
  { output, options }: Context<'events'>,
  plan: ClusterPlan,
  since: number,
  until?: AbortSignal,
): Promise<void> {
  const { style } = output;
  const printed = new Set<string>();
  do {
    for (const { name, pattern, firstAt, lastAt } of await fetchBlockedLookups(plan)) {
      if (printed.has(name) || Date.parse(lastAt) < since) continue;
      printed.add(name);
      const at = Date.parse(firstAt) < since ? lastAt : firstAt;
      const header =
        options.since === undefined ? { eventType: 'blocked_event', timestamp: at } : { type: 'blocked', at };
      const text = sanitizeForTerminal(describeBlockedLookups([{ name, pattern }]), false).replaceAll('\n', ' ');
      output.event({ ...header, name, pattern }, `${style.dim(at.slice(11, 19))} ${style.cyan('blocked')} ${text}`);
    }
    if (until) await sleep(pauseMs, until).catch(() => {});
  } while (until && !until.aborted);
}
