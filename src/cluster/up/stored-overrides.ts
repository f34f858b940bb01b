import { applyDefaults, withProjectRuntime } from '../../config/defaults.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { ClusterConfig, RawConfig } from '../../config/types.ts';
import { omitExclusiveSettings } from '../../config/worktrees.ts';
import type { ClusterRecord } from '../state/record.ts';

/**
 * Settings that an earlier `up` got from flags or variables stay in effect until a flag, a variable or the file sets
 * them again. A plain `up` therefore changes nothing.
 */
export function applyStoredOverrides(loaded: LoadedConfig, stored: ClusterRecord | undefined): ClusterConfig {
  if (!stored) return loaded.config;
  const configured = Object.fromEntries(Object.entries(loaded.raw).filter(([, value]) => value !== undefined));
  const projectChoice = loaded.file !== undefined && { runtime: findProjectRuntimeOverride(stored) };
  const raw = withProjectRuntime({ ...stored.overrides, ...projectChoice, ...configured }, loaded.file);
  const merged = stored.overrides && applyDefaults(raw, loaded.config.name);
  const config = merged && stored.worktreeOf ? omitExclusiveSettings(merged) : (merged ?? loaded.config);
  return { ...config, network: { ...config.network, allowed: resolveAllowedHosts(loaded, stored) } };
}

/** Returns the runtime that an option or a variable has set for a project. One from an `up` without a file speaks for none. */
export function findProjectRuntimeOverride({
  overrides,
  configFile,
}: Pick<ClusterRecord, 'overrides' | 'configFile'>): RawConfig['runtime'] {
  return configFile === undefined ? undefined : overrides?.runtime;
}

/** In Docker, a missing key is an empty list. Only an `up` without any file keeps what the cluster has. */
function resolveAllowedHosts(loaded: LoadedConfig, stored: ClusterRecord): ClusterConfig['network']['allowed'] {
  const configured = loaded.isRecorded && !loaded.isOpenedByVariable ? undefined : loaded.config.network.allowed;
  if (configured !== undefined || stored.runtime === 'process') return configured;
  const hasFile = loaded.file !== undefined && !loaded.isRecorded;
  return (hasFile || stored.isOpenedByVariable ? undefined : stored.config.network.allowed) ?? [];
}
