// Compares a configuration file with the cluster that `up` has set up from it. Everything in this file is pure.
import { isObject } from '#support/values/is-object';
import { valueAt } from '#support/values/value-at';
import { describeIsolationDifference, readAllowedHosts } from '../../config/isolation.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { listChangedSettings } from '../../config/recorded.ts';
import { settingRows, withSetting } from '../../config/settings.ts';
import type { ClusterConfig, RawConfig } from '../../config/types.ts';
import type { ClusterRecord } from '../state/record.ts';
import { applyStoredOverrides } from './stored-overrides.ts';

/** `deploy` reads these settings from the file itself. */
const deploymentSettings = ['apps', 'build', 'prepare', 'variables', 'patches', 'secrets'];
/** These settings steer a command, and leave nothing in the cluster that could be outdated. */
const commandSettings = ['name', 'worktrees', 'parallel', 'samples', 'timeouts'];

/**
 * Lists the settings that the file has changed since the last `up`, and that only `up` applies. A setting whose value in
 * the cluster comes from an option or a variable is left out.
 * @param loaded the file's settings, without variables and options
 */
export function listPendingSettings(loaded: LoadedConfig, record: ClusterRecord): string[] {
  // A temporary cluster has settings from its owner, which the record doesn't list as overrides.
  if (record.owner || record.wasTemporary) return [];
  const current = normalize(record.config);
  const listChanges = (config: ClusterConfig) => listChangedSettings(current, normalize(config));
  const desired = applyStoredOverrides(loaded, record);
  // The record also keeps overrides that the file has replaced since, so an override only explains a value that it equals.
  const unexplained = listChanges(applyStoredOverrides({ ...loaded, raw: withOverrides(loaded.raw, record) }, record));
  const pending = listChanges(desired).filter((path) => unexplained.includes(path) && needsUp(path, desired, record));
  // The comparison reports a component that is set to `false` as a change of `only`.
  return [...new Set(pending.map((path) => (path === 'only' && !loaded.raw.only ? 'components' : path)))];
}

function withOverrides(raw: RawConfig, { overrides }: ClusterRecord): RawConfig {
  return settingRows.reduce((result, [path, { isKept }]) => {
    const value = isKept && valueAt(overrides, path.split('.'));
    return value === undefined ? result : withSetting(result, path, value);
  }, raw);
}

function needsUp(path: string, desired: ClusterConfig, record: ClusterRecord): boolean {
  switch (path) {
    case 'runtime':
    case 'engine':
      return desired[path] !== 'auto' && desired[path] !== record[path];
    case 'network.allowed':
      if (record.isOpenedByVariable) return false;
      return describeIsolationDifference(desired.network.allowed, readAllowedHosts(record.config)) !== undefined;
    case 'strict':
      // A record without the setting differs from the default, although the file hasn't changed.
      return record.config.strict !== undefined;
    case 'seed':
      // The record doesn't say whether its seed came from --seed.
      return record.config.seed === undefined;
    default:
      return ![...deploymentSettings, ...commandSettings].includes(path.split('.')[0]!);
  }
}

/** Gives configurations that mean the same one form: keys and sets are sorted, and absent settings are spelled out. */
function normalize(config: ClusterConfig): ClusterConfig {
  const { platform = 'mesos', loadBalancer = false } = config;
  const { aliases = {}, blocked, fixedPorts, dockerNetworks, pages } = config.network;
  const network = {
    ...config.network,
    aliases,
    blocked: toSortedSet(blocked),
    fixedPorts: toSortedSet(fixedPorts),
    dockerNetworks: toSortedSet(dockerNetworks),
    pages: toSortedSet(pages),
  };
  const sortKeys = (_key: string, value: unknown) =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
  return JSON.parse(JSON.stringify({ ...config, platform, loadBalancer, network }, sortKeys));
}

const toSortedSet = <T>(items: readonly T[] = []): T[] => [...new Set(items)].sort();
