import type { ClusterContext } from '../../cluster/context.ts';
import type { LifecycleOptions, LifecycleResult } from '../../cluster/lifecycle.ts';
import { inspectCluster } from '../../cluster/status.ts';
import { createDiagnoser } from '../../features/app-state/observe.ts';
import { openEntryPorts } from '../../features/catalog/local-ports.ts';
import { finishInterruptedCommand } from '../../features/recovery/interrupted.ts';
import { resolveClusterName, toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import type { CommandContext } from '../table/spec.ts';
import { withAppUrls } from './app-urls.ts';
import { noteLiveAddresses } from './live-addresses.ts';

/** Runs `stop`, `start` or `restart` and prints the result; with --json, the status. */
export async function runLifecycle(
  context: Context<'start'>,
  finalState: 'stopped' | 'ready',
  operation: (clusters: ClusterContext, name: string, options: LifecycleOptions) => Promise<LifecycleResult>,
  { waitsForApps = false } = {},
): Promise<void> {
  const name = await resolveClusterName(context);
  const [part] = context.arguments.parts;
  const { timeout: timeoutSeconds, wait = false } = context.options;
  const result = await operation(toClusterContext(context), name, { part, timeoutSeconds, wait });
  let { seconds } = result;
  if (waitsForApps) {
    if (part === undefined) {
      await finishInterruptedCommand(context, result);
      await openEntryPorts(context, result.record);
    }
    const { waitForApps } = await import('../../features/rollout/wait-for-apps.ts');
    seconds += await waitForApps(context, result, timeoutSeconds);
  }
  const text = `${part ?? `The cluster '${name}'`} is ${finalState} (${seconds.toFixed(1)} s).`;
  await printLifecycleResult(context, result, text);
  if (part !== undefined && finalState === 'stopped') await noteLiveAddresses(context, result, part);
}

/** Prints the text, or with --json the cluster's status, which is only fetched in that case. */
export async function printLifecycleResult(
  context: CommandContext,
  result: LifecycleResult,
  text: string,
): Promise<void> {
  const { record, runtime } = result;
  const status = context.output.json && (await inspectCluster(record, runtime, { troubles: createDiagnoser(context) }));
  context.output.result(status && (await withAppUrls(status, record.plan)), text);
}
