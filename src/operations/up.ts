import { dirname } from 'node:path';
import type { Force } from '../clients/marathon.ts';
import { createSharedTimeout, withSharedTimeout } from '../clients/timeout.ts';
import { chooseRuntimeAndEngine } from '../cluster/choose.ts';
import { createClusterContext } from '../cluster/context.ts';
import { undoUp } from '../cluster/undo-up.ts';
import { type UpOptions, type UpResult, up } from '../cluster/up.ts';
import type { LoadedConfig } from '../config/load.ts';
import type { ClusterConfig } from '../config/types.ts';
import { componentsIn } from '../plan/services.ts';
import { componentTable, forApps } from '../protocols/components.ts';
import { trace } from '../support/trace.ts';
import type { OperationContext } from './context.ts';
import { type Deployed, type DeployOptions, runDeployment } from './deploy/deploy.ts';
import { clusterApps, type Destination } from './destination.ts';
import { repairOfSamples, samplesFor } from './samples.ts';

/**
 * Creates or repairs the cluster of a configuration, with its secrets, samples, catalog entries and apps. Mistakes in
 * definitions are reported before anything is started, and an interrupt removes what is new. Code is only loaded for
 * what the configuration has.
 * @throws DevclusterError
 */
export async function bringUp(
  context: OperationContext,
  { notesInstances = false, ...options }: UpOptions & Pick<DeployOptions, 'notesInstances'>,
): Promise<UpResult & { deployed: Deployed[] }> {
  const { config } = options.loaded;
  const clusters = createClusterContext(context);
  const projects = config.apps.length + config.catalog.length > 0 ? await import('./project.ts') : undefined;
  const project = await projects?.loadProject(context, config, {
    apps: config.apps,
    configFile: options.loaded.file,
    containers:
      config.apps.length > 0 && chooseRuntimeAndEngine(config, await clusters.survey(config)).runtime !== 'process',
  });
  const result = await up(clusters, options);
  try {
    for (const problem of await storeSecretsOf(context, result, options.loaded)) context.progress.warn(problem);
    const destination = clusterApps(context, result, async () => secretSourcesOf(context, options.loaded));
    const deployed: Deployed[] = [];
    const onChecked = async () => void deployed.push(...(await deploySamples(context, destination, result)));
    const how = { ...configuredTimeout(config), notesInstances, onChecked };
    const own =
      projects && project ? await projects.deployProject(context, destination, project, how) : await onChecked();
    const seconds = result.seconds + (await waitForEarlierApps(context, result, options.loaded));
    context.signal.throwIfAborted();
    return { ...result, seconds, deployed: [...deployed, ...(own ?? [])] };
  } catch (error) {
    if (context.signal.aborted && !options.keepFailed)
      await undoUp(createClusterContext({ ...context, signal: new AbortController().signal }), result);
    throw error;
  }
}

/** Waits for the apps that a repaired or changed cluster had before. @returns the seconds that it has waited */
async function waitForEarlierApps(
  context: OperationContext,
  result: UpResult,
  { givenTimeout }: LoadedConfig,
): Promise<number> {
  if (result.existing === 'nothing' || result.outcome === 'unchanged') return 0;
  const { waitForApps } = await import('./wait-for-apps.ts');
  return waitForApps(context, result, givenTimeout);
}

export function configuredTimeout({ timeouts }: ClusterConfig): DeployOptions {
  return { timeoutSeconds: timeouts.deployment, timeoutSetting: 'a larger `timeouts.deployment` in devcluster.yml' };
}

function secretSourcesOf({ cwd }: OperationContext, { config, file }: LoadedConfig) {
  return { sources: config.secrets, folder: file === undefined ? cwd : dirname(file) };
}

/** Copies the configuration's secrets to where apps find them. @returns why some can't be read */
export async function storeSecretsOf(
  context: OperationContext,
  cluster: UpResult,
  loaded: LoadedConfig,
): Promise<string[]> {
  if (Object.keys(loaded.config.secrets).length === 0) return [];
  const { storeSecrets } = await import('./secrets.ts');
  return (await storeSecrets(context, cluster, secretSourcesOf(context, loaded))).problems;
}

/** Repairs the samples that a cluster has from before, and deploys them on a new one. */
async function deploySamples(
  context: OperationContext,
  destination: Destination,
  result: UpResult,
): Promise<Deployed[]> {
  const { marathon } = destination;
  const { record, existing, outcome } = result;
  // The samples are known to stay up, and the user is waiting for `up`.
  const options = { ...configuredTimeout(record.config), stayUpMs: 0 };
  const timeout = createSharedTimeout((record.config.timeouts.up - result.seconds) * 1000);
  const repair =
    existing === 'nothing' ? undefined : await repairOfSamples(withSharedTimeout(marathon, timeout), record);
  const deployed = repair ? [await runDeployment(context, destination, repair, options)] : [];
  if (!record.config.samples || outcome !== 'created') return deployed;
  const missing = forApps.filter((component) => !componentsIn(record.plan).includes(component));
  if (missing.length > 0) {
    const titles = missing.map((component) => componentTable[component].title);
    context.progress.note(`no sample apps: the cluster has no ${titles.join(' and no ')}`);
    return deployed;
  }
  const group = await samplesFor(result);
  const samples = { title: 'Sample apps', apps: [group.id], change: (force: Force) => marathon.putGroup(group, force) };
  deployed.push(await runDeployment(context, destination, samples, options));
  trace('samples deployed');
  return deployed;
}
