import { dirname } from 'node:path';
import { isOpenPipe } from '#support/files/text-file';
import type { ClusterConfig } from '../../config/types.ts';
import type { PatchUsage } from './patches.ts';

/** The settings that adapt definitions to the user's own cluster, and where the configuration's apps are defined. */
export interface LocalSettings
  extends Pick<ClusterConfig, 'patches' | 'build' | 'prepare' | 'variables' | 'apps' | 'parallel'> {
  timeouts?: Pick<ClusterConfig['timeouts'], 'command'> | undefined;
  /** The configuration file; the library has none. */
  file?: string | undefined;
  /** The matches so far in definitions that aren't files. */
  usage?: PatchUsage;
}

export function toLocalSettings(config: ClusterConfig, file: string | undefined): LocalSettings {
  const { patches, build, prepare, variables, apps, parallel, timeouts } = config;
  return { patches, build, prepare, variables, apps, parallel, timeouts, file };
}

/** Returns the folder in which commands run, and to which build contexts are relative. */
export function folderOf({ cwd }: { cwd: string }, { file }: Pick<LocalSettings, 'file'> = {}): string {
  return file === undefined || isOpenPipe(file) ? cwd : dirname(file);
}
