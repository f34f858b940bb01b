import { askMarathon, evidenceOf } from '../../apps/troubles/ask.ts';
import { findTroubles } from '../../apps/troubles/trouble.ts';
import { clusterStatus } from '../../cluster/status.ts';
import { removedError } from '../../operations/removed-cluster.ts';
import type { QueueItem } from '../../protocols/marathon/types.ts';
import { exitCodes } from '../../support/errors.ts';
import { sleep } from '../../support/retry.ts';
import { createAutoResetEvent } from '../../support/settle.ts';
import { type CliCluster, clusterContext, openCluster } from '../open-cluster.ts';
import type { CommandContext } from '../spec.ts';
import { textFor } from '../terminal/style.ts';
import { statusChanges } from './changes.ts';
import { type ShownStatus, withDisk } from './disk.ts';
import { formatStatus } from './text.ts';
import { screenOf, type View } from './watch-screen.ts';

/** A change causes several events in quick succession; they need only one update. */
const settleMs = 60;
/** Changes without an event (a service that hangs, a cluster that is recreated) are found by checking again. */
const lookAgainMs = 2000;

/** Countdowns are rounded up to multiples of this: constant changes would distract from what matters. */
const calmSeconds = 10;

/**
 * `status --watch`: shows the status whenever it changes, until Ctrl-C. A terminal is redrawn, a pipe gets a line for
 * each change, and --json gets a document for each change. A cluster that doesn't exist yet is waited for.
 * @throws DevclusterError notFound / CLUSTER_REMOVED if the cluster is removed meanwhile
 */
export async function watchStatus(context: CommandContext, name: string): Promise<number> {
  const clusters = clusterContext(context);
  const nextNews = watchForNews(context);
  const isScreen = process.stdout.isTTY && !context.output.json;
  const show = isScreen ? createScreen(context) : createLines(context);
  let existed = false;
  while (!context.signal.aborted) {
    let apps: View['apps'];
    const status = await clusterStatus(clusters, name, async (marathon, mesos, plan, lost) => {
      const answers = await askMarathon(marathon);
      apps = answers.apps;
      const queue = answers.queue.map((item) => ({ ...item, delay: calm(item.delay) }));
      return findTroubles(
        { ...answers, queue },
        evidenceOf(async () => mesos, plan, lost),
      );
    });
    if (existed && status.state === 'absent') {
      if (isScreen) process.stdout.write('\n');
      throw removedError(name);
    }
    existed = status.state !== 'absent';
    show({ status: await withDisk(context, status), apps });
    await nextNews();
  }
  return exitCodes.interrupted;
}

function calm(delay: QueueItem['delay']): QueueItem['delay'] {
  return { ...delay, timeLeftSeconds: Math.ceil(delay.timeLeftSeconds / calmSeconds) * calmSeconds };
}

/** Prints a line for each change, or a document. */
function createLines({ output }: CommandContext): (view: View) => void {
  let last: ShownStatus | undefined;
  return ({ status }) => {
    if (last && JSON.stringify(last) === JSON.stringify(status)) return;
    if (output.json) output.event(status, '');
    else if (!last) output.event(status, formatStatus(status, output.style));
    else
      for (const change of statusChanges(last, status))
        output.event(status, `${new Date().toTimeString().slice(0, 8)} ${change}`);
    last = status;
  };
}

/** Redraws the screen line by line, and only when something has changed, so that it doesn't flicker. */
function createScreen({ output }: CommandContext): (view: View) => void {
  const { stdout } = process;
  let last = '';
  process.once('exit', () => stdout.write(showCursor));
  return (view) => {
    const { columns = 80, rows = 24 } = stdout;
    const clean = (text: string) => textFor(stdout, text, output.color);
    const lines = screenOf(view, { columns, rows, clean }, output.style);
    const text = lines.map((line) => `${line}${clearRest}`).join('\n');
    // Resizing a terminal moves its text, so it has to be drawn again.
    const drawn = `${columns} ${rows} ${text}`;
    if (drawn === last) return;
    stdout.write(`${last === '' ? hideCursor + clearAll : ''}${home}${text}${clearBelow}`);
    last = drawn;
  };
}

/** Control sequences of ECMA-48 and of DEC's terminals. */
const [home, clearAll, clearRest, clearBelow] = ['\u001b[H', '\u001b[2J', '\u001b[K', '\u001b[J'];
const [hideCursor, showCursor] = ['\u001b[?25l', '\u001b[?25h\n'];

/** @returns a function that resolves soon after something happened to the cluster, or after a while */
function watchForNews(context: CommandContext): () => Promise<void> {
  const news = createAutoResetEvent();
  process.stdout.on('resize', news.set);
  void openCluster(context).then(
    (cluster) => {
      cluster.runtime.watch(cluster.plan, news.set, context.signal);
      void followMarathon(cluster, context.signal, news.set);
    },
    // The cluster doesn't exist yet. Polling will find it.
    () => {},
  );
  return async () => {
    if (await news.wait(lookAgainMs)) await sleep(settleMs, context.signal).catch(() => {});
    news.reset();
  };
}

async function followMarathon({ marathon }: CliCluster, signal: AbortSignal, onEvent: () => void): Promise<void> {
  while (!signal.aborted) {
    try {
      for await (const _ of marathon.events(signal)) onEvent();
    } catch {
      // There is no leader at the moment.
    }
    await sleep(lookAgainMs, signal).catch(() => {});
  }
}
