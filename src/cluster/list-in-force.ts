// Keeps tasks from starting on a cluster that lacks the `network.allowed` of their file, as after a `git pull`.
import { DevclusterError } from '#support/errors';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import { valueAt } from '#support/values/value-at';
import { readNamedFile } from '../config/find.ts';
import { describeIsolationDifference } from '../config/isolation.ts';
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
  { name, plan }: ClusterRecord,
  file: ConfigText | undefined,
  upCommand: string,
): Promise<void> {
  if (!plan || !file?.text.includes('allowed')) return;
  const { readYaml } = await import('../config/yaml.ts');
  const configured = valueAt(readYaml(file.text).asSpelled, ['network', 'allowed']);
  const difference = describeIsolationDifference(configured, plan.router?.allowed);
  if (!difference) return;
  const message = `'${name}' lacks a change of network.allowed: ${file.path} ${difference}`;
  throw new DevclusterError('conflict', 'ISOLATION_DIFFERS', message, {
    hint: `Run \`${upCommand}\` first, which applies it.`,
  });
}

/** Reads the file that the cluster has got its settings from. @returns undefined if there is none, or it is unreadable */
export async function readRecordedFile({ configFile }: ClusterRecord): Promise<ConfigText | undefined> {
  if (configFile === undefined || isOpenPipe(configFile)) return undefined;
  return readNamedFile(configFile).catch(fallBackTo(undefined));
}
