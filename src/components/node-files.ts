import { posix } from 'node:path';
import { nodeFiles, nodeFilesDirInContainers } from '#protocols/devcluster/node-files';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import type { ComponentContext } from './context.ts';

/** The path at which a node's services find one of the files that commands keep for them. */
export function locateNodeFile({ runtime, nodeAllocation }: ComponentContext, file: keyof typeof nodeFiles): string {
  // A local node's data is in `nodes/<name>/data` of the cluster's folder.
  const folder = runtime === 'process' ? posix.resolve(nodeAllocation.dataDir, '../../..') : nodeFilesDirInContainers;
  return posix.join(folder, nodeFiles[file]);
}

/** Tells an embedded server where `up` puts changed aliases. */
export function aliasFileVariables(context: ComponentContext): Record<string, string> {
  return context.engines['mesos-dns'] === 'embedded'
    ? encodeServerSettings({ aliasesFile: locateNodeFile(context, 'aliases') })
    : {};
}
