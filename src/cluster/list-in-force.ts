// Keeps tasks from starting on a cluster that lacks the isolation that their file asks for, as after a `git pull`.
import { DevclusterError } from '#support/errors';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { valueAt } from '#support/values/value-at';
import { readNamedFile } from '../config/find.ts';
import { describeIsolationDifference, isOpenedByVariable } from '../config/isolation.ts';
import type { ClusterContext } from './context.ts';
import type { ClusterRecord } from './state/record.ts';
import { adviseOnRuntime } from './up/runtime-advice.ts';
import { findProjectRuntimeOverride } from './up/stored-overrides.ts';

interface ConfigText {
  path: string;
  text: string;
}

/** A cluster's record, of whose plan only the router's list counts. */
export type GuardedCluster = Omit<ClusterRecord, 'plan'> & {
  plan?: { router?: { allowed: readonly string[] } | undefined } | undefined;
};

/** What a file says about isolation, as it is written. */
interface IsolationSettings {
  path: string;
  runtime: unknown;
  allowed: unknown;
}

/**
 * Reads only `runtime` and `network.allowed` from the file, so that its other errors stop nothing.
 * @param upCommand the command line that applies this file to the cluster
 * @throws DevclusterError ISOLATION_DIFFERS
 */
export async function assertListIsInForce(
  record: GuardedCluster,
  file: ConfigText | undefined,
  upCommand: string,
  env: Variables,
): Promise<void> {
  const { name, plan, runtime } = record;
  if (!plan) return;
  const settings = await readIsolationSettings(file);
  const refuse = (message: string, hint: string) =>
    new DevclusterError('conflict', 'ISOLATION_DIFFERS', message, { hint });
  if (settings && runsProcessesWithoutConsent(record, env.DEVCLUSTER_RUNTIME, settings.runtime))
    throw refuse(
      `'${name}' runs local processes, but ${env.DEVCLUSTER_RUNTIME ? 'DEVCLUSTER_RUNTIME' : settings.path} asks for Docker`,
      adviseOnRuntime('process'),
    );
  if (isOpenedByVariable(env)) return;
  const isOpen = runtime === 'docker' && !plan.router;
  if (isOpen && settings?.allowed === undefined && (settings || isOpenWithoutConsent(record)))
    throw refuse(
      `'${name}' isn't isolated yet, so its apps can reach production`,
      `Run \`${upCommand}\` first, which isolates it with its data. To keep it open, set \`network.allowed: all\` in devcluster.yml.`,
    );
  if (!settings) return;
  const configured = runtime === 'docker' ? (settings.allowed ?? []) : settings.allowed;
  const difference = describeIsolationDifference(configured, plan.router?.allowed);
  if (difference)
    throw refuse(
      `'${name}' lacks a change of network.allowed: ${settings.path} ${difference}`,
      `Run \`${upCommand}\` first, which applies it.`,
    );
}

/** An option or a variable of the project's earlier `up` counts as consent, and so does a test that has started the cluster. */
function runsProcessesWithoutConsent(
  record: GuardedCluster,
  variable: string | undefined,
  configured: unknown,
): boolean {
  const requested = variable || (findProjectRuntimeOverride(record) ?? configured ?? 'docker');
  return record.runtime === 'process' && requested === 'docker' && !record.owner && !record.wasTemporary;
}

/** Whether a cluster in Docker has no router, although no file has set `allowed: all` for it. */
export function isOpenWithoutConsent({ runtime, plan, config, isOpenedByVariable }: GuardedCluster): boolean {
  return runtime === 'docker' && !plan?.router && (config.network.allowed !== 'all' || isOpenedByVariable === true);
}

/** @returns undefined without a file, or if a syntax error hides what it says */
async function readIsolationSettings(file: ConfigText | undefined): Promise<IsolationSettings | undefined> {
  if (!file) return undefined;
  const { readYaml } = await import('../config/yaml.ts');
  const { asSpelled, errors } = readYaml(file.text);
  const [runtime, allowed] = [valueAt(asSpelled, ['runtime']), valueAt(asSpelled, ['network', 'allowed'])];
  return errors.length > 0 && allowed === undefined ? undefined : { path: file.path, runtime, allowed };
}

/**
 * Asks the router for its list. The checks before a task's start rely on the recorded one, which an interrupted `up` may not
 * have stored.
 * @throws DevclusterError ISOLATION_DIFFERS
 */
export async function assertRouterHasRecordedList(
  context: Pick<ClusterContext, 'runtime'>,
  { name, plan }: ClusterRecord,
  upCommand: string,
): Promise<void> {
  if (!plan?.router) return;
  const inForce = await (await context.runtime(plan.runtime)).docker?.fetchListInForce(plan.router);
  const difference = describeIsolationDifference(inForce, plan.router.allowed);
  if (!difference) return;
  const message = `An \`up\` of '${name}' hasn't finished its change of network.allowed, which ${difference}`;
  throw new DevclusterError('conflict', 'ISOLATION_DIFFERS', message, { hint: `Run \`${upCommand}\` first.` });
}

/** Reads the file that the cluster has got its settings from. @returns undefined if there is none, or it is unreadable */
export async function readRecordedFile({ configFile }: GuardedCluster): Promise<ConfigText | undefined> {
  if (configFile === undefined || isOpenPipe(configFile)) return undefined;
  return readNamedFile(configFile).catch(fallBackTo(undefined));
}
