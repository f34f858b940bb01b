import { describeEvent, isAbout } from '../../apps/deployments/event-text.ts';
import type { Destination } from '../../operations/destination.ts';
import { whileItExists } from '../../operations/removed-cluster.ts';
import { marathonEventTypes } from '../../protocols/marathon/event-types.ts';
import type { MarathonEventType } from '../../protocols/marathon/types.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf } from '../../support/errors.ts';
import { nearest } from '../../support/nearest.ts';
import { sleep } from '../../support/retry.ts';
import type { Context } from '../commands.ts';
import { appId } from '../deploying/deploying.ts';
import { openApps } from '../deploying/destination.ts';
import { printHistory } from '../past-events.ts';
import { sinceOption } from './logs.ts';

const pauseMs = 500;

/** `events`: prints Marathon's events from now on, one a line, and continues when its leader changes. With `--since`, prints the history instead. */
export async function run(context: Context<'events'>): Promise<void> {
  const { app, type = [] } = context.options;
  const since = sinceOption(context.options.since, Date.now());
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
  const destination = await openApps(context);
  await whileItExists(context, destination.cluster, () =>
    since === undefined
      ? printEvents(context, destination)
      : printHistory(context, destination, { since, app: app === undefined ? undefined : appId(app) }),
  );
}

/** The type that a name means; the command itself prints names without `_event`. @throws DevclusterError usage */
export function eventType(name: string): MarathonEventType {
  const type = marathonEventTypes.find((each) => each === name || each === `${name}_event`);
  if (type) return type;
  const meant = nearest(name, marathonEventTypes);
  throw new DevclusterError('usage', 'USAGE', `Marathon has no events of the type '${name}'`, {
    hint: meant ? `Did you mean ${meant}?` : `There is ${marathonEventTypes.join(', ')}.`,
  });
}

async function printEvents(context: Context<'events'>, { marathon }: Destination): Promise<void> {
  const types = (context.options.type ?? []).flatMap((text) => text.split(',')).map(eventType);
  const app = context.options.app;
  const id = app === undefined ? undefined : appId(app);
  const { style } = context.output;
  for (let attached = false; !context.signal.aborted; ) {
    try {
      for await (const event of marathon.events(context.signal, types)) {
        if (event.eventType === 'event_stream_attached') {
          if (attached) context.progress.detail('reconnected');
          // An idle cluster has no events.
          else if (process.stderr.isTTY) context.progress.note('Waiting for events until Ctrl-C');
          attached = true;
          continue;
        }
        if (id !== undefined && !isAbout(event, id)) continue;
        const time = event.timestamp.slice(11, 19);
        const type = event.eventType.replace(/_event$/, '');
        context.output.event(event, `${style.dim(time)} ${style.cyan(type)} ${describeEvent(event)}`.trimEnd());
      }
    } catch (error) {
      // If the stream was open before, the leader is probably changing.
      if (!attached) throw error;
      context.progress.detail(`the stream broke off: ${messageOf(error)}`);
    }
    if (!context.signal.aborted) await sleep(pauseMs, context.signal).catch(() => {});
  }
}
