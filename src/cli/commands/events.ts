import { normalizeId } from '#protocols/marathon/definition/path-id';
import { marathonEventTypes } from '#protocols/marathon/event-types';
import type { MarathonEvent, MarathonEventType } from '#protocols/marathon/types';
import { sleep } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { findClosestWord } from '#support/text/closest-word';
import { describeEvent, isAbout } from '../../features/rollout/event-text.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { failIfClusterRemoved } from '../../features/targets/removed-cluster.ts';
import type { Context } from '../commands.ts';
import { openDestination } from '../deploying/destination.ts';
import { printBlockedLookups } from '../events/blocked-events.ts';
import { printHistory } from '../events/past-events.ts';
import { printRefusals } from '../events/refused-events.ts';
import { parseSinceOption } from './logs.ts';

const reconnectDelayMs = 500;

/**
 * `events`: prints Marathon's live events, one per line, and reconnects when its leader changes. With `--since`, it
 * prints the recorded history instead.
 */
export async function run(context: Context<'events'>): Promise<void> {
  const { type = [] } = context.options;
  const app = context.options.app === undefined ? undefined : normalizeId(context.options.app);
  const since = parseSinceOption(context.options.since, Date.now());
  if (since !== undefined && type.length > 0)
    throw new DevclusterError(
      'usage',
      'USAGE',
      "--type selects Marathon's live events, and doesn't work with --since",
      {
        hint: adaptCommands(
          'Filter the history by its field `type`: devcluster events --since 1h --json | grep \'"crash"\'',
        ),
      },
    );
  const destination = await openDestination(context);
  // A blocked look-up belongs to no app, and has none of Marathon's types.
  const plan = app === undefined && type.length === 0 ? destination.cluster?.plan : undefined;
  const isEndless = since === undefined || context.options.follow;
  const ended = new AbortController();
  const following = plan && isEndless && printBlockedLookups(context, plan, since ?? Date.now(), ended.signal);
  const { cluster } = destination;
  const printRefused = (from: number, until?: AbortSignal) =>
    cluster?.plan.router && type.length === 0
      ? printRefusals(context, { ...destination, cluster }, { since: from, app }, until)
      : undefined;
  const followingRefusals = isEndless && printRefused(since ?? Date.now(), ended.signal);
  try {
    await failIfClusterRemoved(context, destination.cluster, () =>
      since === undefined ? printEvents(context, destination, app) : printHistory(context, destination, { since, app }),
    );
  } finally {
    ended.abort();
    await Promise.all([following, followingRefusals]);
  }
  if (plan && !isEndless) await printBlockedLookups(context, plan, since);
  if (!isEndless) await printRefused(since);
}

/**
 * Resolves the name of an event type, with or without the suffix `_event`, which the command doesn't print.
 * @throws DevclusterError usage
 */
export function parseEventType(name: string): MarathonEventType {
  const type = marathonEventTypes.find((each) => each === name || each === `${name}_event`);
  if (type) return type;
  const suggestion = findClosestWord(name, marathonEventTypes);
  throw new DevclusterError('usage', 'USAGE', `Marathon has no events of the type '${name}'`, {
    hint: suggestion ? `Did you mean ${suggestion}?` : `There is ${marathonEventTypes.join(', ')}.`,
  });
}

async function printEvents(context: Context<'events'>, { marathon }: Destination, app?: string): Promise<void> {
  const types = (context.options.type ?? []).flatMap((text) => text.split(',')).map(parseEventType);
  let hasAttached = false;
  while (!context.signal.aborted) {
    try {
      for await (const event of marathon.events(context.signal, types)) {
        if (event.eventType === 'event_stream_attached') {
          reportAttached(context, hasAttached);
          hasAttached = true;
        } else printEvent(context, event, app);
      }
    } catch (error) {
      // If the stream was open before, the leader is probably changing.
      if (!hasAttached) throw error;
      context.progress.detail(`the stream broke off: ${messageOf(error)}`);
    }
    if (!context.signal.aborted) await sleep(reconnectDelayMs, context.signal).catch(() => {});
  }
}

function reportAttached({ progress }: Context<'events'>, isReconnect: boolean): void {
  if (isReconnect) progress.detail('reconnected');
  // An idle cluster has no events, so the command would seem to hang without this note.
  else if (process.stderr.isTTY) progress.note('Waiting for events until Ctrl-C');
}

/** @param app skips events that aren't about this app */
function printEvent({ output }: Context<'events'>, event: MarathonEvent, app: string | undefined): void {
  if (app !== undefined && !isAbout(event, app)) return;
  const { style } = output;
  const time = event.timestamp.slice(11, 19);
  const type = event.eventType.replace(/_event$/, '');
  output.event(event, `${style.dim(time)} ${style.cyan(type)} ${describeEvent(event)}`.trimEnd());
}
