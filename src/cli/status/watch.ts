import type { QueueItem } from '#protocols/marathon/types';
import { createAutoResetEvent } from '#support/async/promises';
import { sleep } from '#support/async/retry';
import { exitCodes } from '#support/errors';
import { fetchClusterStatus } from '../../cluster/status.ts';
import { followChanges, observeApps, readDiagnoses, toStatusSource } from '../../features/app-state/observe.ts';
import type { PodVersionCache } from '../../features/diagnosis/pod-versions.ts';
import { fetchIncidents } from '../../features/incidents/follow.ts';
import { clusterRemovedError } from '../../features/targets/removed-cluster.ts';
import { openCluster, toClusterContext } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';
import { sanitizeFor } from '../terminal/style.ts';
import { describeStateChanges, describeStatusChanges } from './changes.ts';
import { type StatusWithDisk, withDisk } from './disk.ts';
import { readOpenNote } from './open-note.ts';
import { withRefusals } from './refusals.ts';
import { formatStatus } from './text.ts';
import { renderStatusScreen, type StatusView } from './watch-screen.ts';

/** A change causes several events in quick succession; they need only one update. */
const debounceMs = 60;
/** Changes without an event (a service that hangs, a cluster that is recreated) are found by checking again. */
const pollIntervalMs = 2000;

/** Countdowns are rounded up to multiples of this: constant changes would distract from what matters. */
const countdownStepSeconds = 10;

/**
 * `status --watch`: shows the status whenever it changes, until Ctrl-C. A terminal is redrawn, a pipe gets a line for
 * each change, and --json gets a document for each change. A cluster that doesn't exist yet is waited for.
 * @throws DevclusterError notFound / CLUSTER_REMOVED if the cluster is removed meanwhile
 */
export async function watchStatus(context: CommandContext, name: string): Promise<number> {
  const waitForChange = watchForChanges(context);
  const isScreen = process.stdout.isTTY && !context.output.json;
  const show = isScreen ? createScreenPrinter(context) : createLinePrinter(context);
  const podVersions: PodVersionCache = new Map();
  let hasExisted = false;
  while (!context.signal.aborted) {
    const { status, apps } = await fetchStatusAndApps(context, name, podVersions);
    if (hasExisted && status.state === 'absent') {
      if (isScreen) process.stdout.write('\n');
      throw clusterRemovedError(name);
    }
    hasExisted = status.state !== 'absent';
    show({
      status: await withDisk(context, await withRefusals(context, status)),
      apps,
      openNote: await readOpenNote(context, name),
    });
    await waitForChange();
  }
  return exitCodes.interrupted;
}

/** Fetches the status, and the apps and pods that the screen lists. `apps` is undefined unless Marathon has responded. */
async function fetchStatusAndApps(
  context: CommandContext,
  name: string,
  podVersions: PodVersionCache,
): Promise<StatusView> {
  let apps: StatusView['apps'];
  // The status calls this function for its diagnoses. They need the apps too, so keeping those saves a request.
  const status = await fetchClusterStatus(toClusterContext(context), name, async (marathon, ...found) => {
    // Diagnoses quote the launch delays, which would otherwise change with every update.
    const queue = async () => (await marathon.queue()).map((item) => ({ ...item, delay: roundDelay(item.delay) }));
    const source = toStatusSource(context, { ...marathon, queue }, ...found);
    if (context.output.json) return readDiagnoses(source, { podVersions });
    apps = await observeApps(source, {
      podVersions,
      incidents: fetchIncidents(source, { needsInspection: () => false }),
    });
    return apps.flatMap(({ diagnosis }) => diagnosis ?? []);
  });
  return { status, apps };
}

function roundDelay(delay: QueueItem['delay']): QueueItem['delay'] {
  return { ...delay, timeLeftSeconds: Math.ceil(delay.timeLeftSeconds / countdownStepSeconds) * countdownStepSeconds };
}

/** Prints a line for each change, or a document. */
function createLinePrinter({ output }: CommandContext): (view: StatusView) => void {
  let lastStatus: StatusWithDisk | undefined;
  let lastApps: StatusView['apps'];
  return ({ status, apps, openNote }) => {
    if (output.json) {
      if (JSON.stringify(lastStatus) !== JSON.stringify(status)) output.event(status, '');
    } else if (!lastStatus) output.event(status, formatStatus(status, output.style, openNote));
    else
      for (const change of [
        ...describeStatusChanges(lastStatus, status),
        ...describeStateChanges(lastApps ?? [], apps ?? []),
      ])
        output.event(status, `${new Date().toTimeString().slice(0, 8)} ${change}`);
    [lastStatus, lastApps] = [status, apps ?? lastApps];
  };
}

/** Redraws the screen line by line, and only when something has changed, so that it doesn't flicker. */
function createScreenPrinter({ output }: CommandContext): (view: StatusView) => void {
  const { stdout } = process;
  let lastFrame = '';
  process.once('exit', () => stdout.write(showCursor));
  return (view) => {
    const { columns = 80, rows = 24 } = stdout;
    const clean = (text: string) => sanitizeFor(stdout, text, output.color);
    const lines = renderStatusScreen(view, { columns, rows, clean }, output.style);
    const text = lines.map((line) => `${line}${clearRest}`).join('\n');
    // Resizing a terminal moves its text, so it has to be drawn again.
    const frame = `${columns} ${rows} ${text}`;
    if (frame === lastFrame) return;
    stdout.write(`${lastFrame === '' ? hideCursor + clearAll : ''}${home}${text}${clearBelow}`);
    lastFrame = frame;
  };
}

/** Control sequences of ECMA-48 and of DEC's terminals. */
const [home, clearAll, clearRest, clearBelow] = ['\u001b[H', '\u001b[2J', '\u001b[K', '\u001b[J'];
const [hideCursor, showCursor] = ['\u001b[?25l', '\u001b[?25h\n'];

/** @returns a function that resolves soon after something happened to the cluster, or after a while */
function watchForChanges(context: CommandContext): () => Promise<void> {
  const changeEvent = createAutoResetEvent();
  process.stdout.on('resize', changeEvent.set);
  void openCluster(context, { allowsIncompatibleNodes: true }).then(
    (cluster) => {
      cluster.runtime.watch(cluster.plan, changeEvent.set, context.signal);
      void followChanges(cluster.marathon, changeEvent.set, context.signal);
    },
    // The cluster doesn't exist yet. Polling will find it.
    () => {},
  );
  return async () => {
    if (await changeEvent.wait(pollIntervalMs)) await sleep(debounceMs, context.signal).catch(() => {});
    changeEvent.reset();
  };
}
