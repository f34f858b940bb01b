// `stop`, `start` and `restart` of apps, pods and groups.

import { adaptCommands } from '#support/command-lines';
import { restartApps, startApps } from '../../features/app-lifecycle/start.ts';
import { stopApps } from '../../features/app-lifecycle/stop.ts';
import type { AppOutcome } from '../../features/app-lifecycle/types.ts';
import { watchVips } from '../../features/deploy/moved-vips.ts';
import { recordBaselines } from '../../features/outdated/find.ts';
import { retryWhenUnlocked } from '../../features/rollout/retry-when-unlocked.ts';
import { createClusterDestination } from '../../features/targets/destination.ts';
import { assertNoTargetForIds } from '../cluster/ids-on-targets.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { readDeployOptions } from './change-apps.ts';
import { readSecretSources } from './destination.ts';

const operations = { stop: stopApps, start: startApps, restart: restartApps };

export type LifecycleCommand = keyof typeof operations;

export async function runAppLifecycle(
  context: Context<'start'>,
  command: LifecycleCommand,
  ids: readonly string[],
): Promise<void> {
  await assertNoTargetForIds(context, command, ids);
  const cluster = await openCluster(context);
  const destination = createClusterDestination(context, cluster, () => readSecretSources(context, cluster));
  // Here `--wait` is about other commands, whereas a deployment's `wait` is about its end.
  const { timeoutSeconds, logsInstanceChanges = false } = await readDeployOptions(context, destination);
  const timeoutSetting = command === 'stop' ? '`timeouts.deployment` in devcluster.yml' : '--timeout';
  const options = { timeoutSeconds, timeoutSetting, logsInstanceChanges };
  const request = { context, destination, ids, options, waitsForLock: context.options.wait ?? false };
  const warnOfMovedVips = await watchVips(context, destination);
  const operate = () => operations[command](request);
  try {
    const outcomes = request.waitsForLock ? retryWhenUnlocked(context, destination.marathon, operate) : operate();
    printOutcomes(context, command, await outcomes.finally(warnOfMovedVips));
    if (command !== 'stop') await recordBaselines(context, cluster);
  } catch (error) {
    const finishingCommand = command === 'stop' ? 'stop' : 'start';
    if (context.signal.aborted)
      context.progress.warn(
        adaptCommands`Marathon goes on with what it has been sent. \`devcluster ${finishingCommand} ${ids.join(' ')}\` ${finishingCommand}s the rest, and waits for it.`,
      );
    throw error;
  }
}

function printOutcomes({ output }: Context<'start'>, command: LifecycleCommand, outcomes: readonly AppOutcome[]): void {
  const apps = outcomes.map(({ id, change, instances }) => ({ id, change, instances }));
  const deployments = outcomes.flatMap(({ deployment }) => deployment ?? []);
  output.result({ apps, deployments }, outcomes.map((each) => describeOutcome(command, each)).join('\n'));
}

function describeOutcome(command: LifecycleCommand, { id, change, instances }: AppOutcome): string {
  if (change !== 'none') return `${change}: ${id}`;
  if (instances > 0) return `already running: ${id}`;
  return command === 'stop' ? `already stopped: ${id}` : `left at 0 instances: ${id} (\`stop\` didn't stop it)`;
}
