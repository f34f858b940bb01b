// Keeps tasks from starting on a cluster that lacks the `network.allowed` of their file, as after a `git pull`.
import { DevclusterError } from '#support/errors';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { valueAt } from '#support/values/value-at';
import { readNamedFile } from '../config/find.ts';
import { describeIsolationDifference, isOpenedByVariable } from '../config/isolation.ts';
import type { ClusterContext } from './context.ts';
import type { ClusterRecord } from './state/record.ts';

interface ConfigText {
  path: string;
  text: string;
}

/**
 * Reads only `network.allowed` from the file, so that its other errors stop nothing.
 * @param upCommand the command line that applies this file to the cluster
 * @throws DevclusterError ISOLATION_DIFFERS
 */
export async function assertListIsInForce(
  record: ClusterRecord,
  file: ConfigText | undefined,
  upCommand: string,
  env: Variables,
): Promise<void> {
  const { name, plan } = record;
  if (!plan || isOpenedByVariable(env)) return;
  const configured = await readConfiguredList(file);
  if (configured === undefined && isOpenWithoutConsent(record))
    throw new DevclusterError(
      'conflict',
      'ISOLATION_DIFFERS',
      `'${name}' isn't isolated yet, so its apps can reach production`,
      {
        hint: `Run \`${upCommand}\` first, which isolates it with its data. To keep it open, set \`network.allowed: all\` in devcluster.yml.`,
      },
    );
  const difference = describeIsolationDifference(configured, plan.router?.allowed);
  if (!file || !difference) return;
  const message = `'${name}' lacks a change of network.allowed: ${file.path} ${difference}`;
  throw new DevclusterError('conflict', 'ISOLATION_DIFFERS', message, {
    hint: `Run \`${upCommand}\` first, which applies it.`,
  });
}

/** Whether a cluster in Docker has no router, although no file has set `allowed: all` for it. */
function isOpenWithoutConsent({ runtime, plan, config, isOpenedByVariable }: ClusterRecord): boolean {
  return runtime === 'docker' && !plan?.router && (config.network.allowed !== 'all' || isOpenedByVariable === true);
}

async function readConfiguredList(file: ConfigText | undefined): Promise<unknown> {
  if (!file?.text.includes('allowed')) return undefined;
  const { readYaml } = await import('../config/yaml.ts');
  return valueAt(readYaml(file.text).asSpelled, ['network', 'allowed']);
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
export async function readRecordedFile({ configFile }: ClusterRecord): Promise<ConfigText | undefined> {
  if (configFile === undefined || isOpenPipe(configFile)) return undefined;
  return readNamedFile(configFile).catch(fallBackTo(undefined));
}
