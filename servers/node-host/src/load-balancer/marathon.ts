import { destroyOnLeaderChange } from '#protocols/devcluster/leader-change';
import type { ServiceContext } from '#protocols/devcluster/service';
import { readEventData } from '#protocols/marathon/event-stream';
import { openMarathonEvents } from '#protocols/marathon/events';
import { showKillingParameter } from '#protocols/marathon/killing';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo, MarathonEventType } from '#protocols/marathon/types';
import type { BalancerSettings } from '#protocols/marathon-lb/settings';
import { coalesce } from '#support/async/coalesce';
import { sleep } from '#support/async/retry';
import { messageOf } from '#support/errors';
import { httpJson, httpStream } from '#support/http/client';
import { tryInTurn } from '#support/http/failover';
import type { Workloads } from '../proxies/backend-tasks.ts';

const eventTypes: readonly MarathonEventType[] = [
  'api_post_event',
  'status_update_event',
  'instance_changed_event',
  'health_status_changed_event',
  'instance_health_changed_event',
  'app_terminated_event',
  'deployment_info',
  'deployment_success',
];

/** After this time without a response, the next Marathon is tried. */
const timeoutMs = { leader: 2_000, apps: 30_000 };
const reconnectMs = 100;
/** A shorter outage, such as an election in development timing, isn't worth a warning. */
const staleAfterMs = 5_000;
/**
 * The minimum pause between two reads of the apps. After a slow read, the pause is as long as the read took, up to a
 * second, so that Marathon has time for its own work.
 */
const pauseMs = 10;

interface MarathonWatch {
  settings: Pick<BalancerSettings, 'marathon' | 'servesVips'>;
  context: Pick<ServiceContext, 'network' | 'clock' | 'log'>;
  signal: AbortSignal;
  onChange(workloads: Workloads): void;
  /** Is called with the reason while the routes are out of date, and with undefined when they are current. */
  onStale(reason: string | undefined): void;
}

/** Reads all apps after each event that may change a route, until the signal is aborted. Never rejects. */
export async function watchMarathon(watch: MarathonWatch): Promise<void> {
  const { settings, context, signal } = watch;
  let failingSince = 0;
  for (let attempt = 0, failures = 0; !signal.aborted; attempt++) {
    const url = settings.marathon[attempt % settings.marathon.length]!;
    try {
      await followEvents(watch, url, () => (failures = 0));
    } catch (error) {
      if (failures++ === 0 && !signal.aborted) {
        failingSince = context.clock.monotonic();
        context.log.info('waiting for Marathon; the routes stay as they are', { url, error: messageOf(error) });
      }
      if (context.clock.monotonic() - failingSince > staleAfterMs)
        watch.onStale(`Marathon can't be read (${messageOf(error)})`);
    }
    await sleep(reconnectMs * Math.min(failures + 1, 5), signal).catch(() => {});
  }
}

/** An error here is the balancer's own, so it isn't treated as an outage, and the next event is another chance. */
function applyWorkloads(watch: MarathonWatch, workloads: Workloads): void {
  try {
    watch.onChange(workloads);
    watch.onStale(undefined);
  } catch (error) {
    watch.context.log.error('building the routes failed; they stay as they are', { error });
    watch.onStale(`building them failed (${messageOf(error)})`);
  }
}

/** Subscribes before the first read of the apps, so that no change is missed. A failed read ends the subscription. */
async function followEvents(watch: MarathonWatch, url: string, onRead: () => void): Promise<void> {
  const { network, clock } = watch.context;
  const { signal } = watch;
  const call = { agent: network.httpAgent, maxRedirects: 3 };
  const fetchJson = async <T>(path: string, limitMs: number): Promise<T> => {
    const { status, json } = await httpJson<T>(url + path, {
      ...call,
      signal,
      timeoutMs: limitMs + clock.lagAllowanceMs(),
    });
    if (status !== 200 || !json) throw new Error(`${path} answered ${status}`);
    return json;
  };
  const findLeader = async () => (await fetchJson<{ leader: string }>('/v2/leader', timeoutMs.leader)).leader;
  const leader = await findLeader();
  const streamCall = { ...call, signal, timeoutMs: timeoutMs.leader + clock.lagAllowanceMs() };
  const stream = await openMarathonEvents((path, own) => httpStream(url + path, { ...streamCall, ...own }), eventTypes);
  const refresh = coalesce(async () => {
    const startedAt = clock.monotonic();
    try {
      const [{ apps }, pods] = await Promise.all([
        fetchJson<{ apps: AppInfo[] }>(`/v2/apps?embed=apps.tasks&${showKillingParameter}`, timeoutMs.apps),
        watch.settings.servesVips
          ? fetchJson<PodStatus[]>(`/v2/pods/::status?${showKillingParameter}`, timeoutMs.apps)
          : [],
      ]);
      if (stream.destroyed) return;
      applyWorkloads(watch, { apps, pods });
      onRead();
      await sleep(Math.max(pauseMs, Math.min(clock.monotonic() - startedAt, 1_000)), signal);
    } catch (error) {
      stream.destroy(error as Error);
    }
  });
  // A Marathon that doesn't respond may be paused with its node, and would never close its stream.
  destroyOnLeaderChange(stream, leader, () => findLeader().catch(() => undefined), clock);
  void refresh();
  for await (const _ of readEventData(stream)) void refresh();
}

/** Reads a route of the first Marathon that responds. @throws unless the status is 200 */
export async function fetchFromAnyMarathon<T>(
  { settings, context, signal }: Pick<MarathonWatch, 'settings' | 'context' | 'signal'>,
  path: string,
): Promise<T> {
  const request = (url: string) =>
    httpJson<T>(url + path, { agent: context.network.httpAgent, maxRedirects: 3, signal });
  const outcome = await tryInTurn(settings.marathon, request, () => !signal.aborted);
  const { status, json } = 'result' in outcome ? outcome.result : {};
  if (status !== 200 || !json) throw new Error(`${path} can't be read`);
  return json;
}
