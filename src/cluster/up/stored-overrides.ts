import { applyDefaults } from '../../config/defaults.ts';
import { inheritAllowedHosts } from '../../config/isolation.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { omitExclusiveSettings } from '../../config/worktrees.ts';
import type { ClusterRecord } from '../state/record.ts';

/**
 * Settings that an earlier `up` got from flags or variables stay in effect until a flag, a variable or the file sets
 * them again. So does the list of an isolated cluster. A plain `up` therefore changes nothing.
 */
export function applyStoredOverrides(loaded: LoadedConfig, stored: ClusterRecord | undefined): ClusterConfig {
  if (!stored?.overrides) return inheritAllowedHosts(loaded.config, stored?.config);
  const configured = Object.fromEntries(Object.entries(loaded.raw).filter(([, value]) => value !== undefined));
  const config = applyDefaults({ ...stored.overrides, ...configured }, loaded.config.name);
  return inheritAllowedHosts(stored.worktreeOf ? omitExclusiveSettings(config) : config, stored.config);
}
