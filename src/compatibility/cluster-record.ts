import { type Budgets, defaultBudgets } from '#protocols/devcluster/budgets';
import { type Component, components, portNames, portTable } from '#protocols/devcluster/components';
import { resolveAgentFolder } from '#protocols/mesos/agent-folder';
import { readMesosFlag, type ServerInvocation } from '#protocols/mesos/read-flag';
import { toRealPath } from '#support/files/checkout';
import { folderContains } from '#support/files/links';
import { isOpenPipe } from '#support/files/text-file';
import { chooseOwner, type StoredCheckouts } from './project-folder.ts';

/** The parts of a cluster's record, as any release wrote it, that have changed since. */
export interface StoredRecord extends Omit<StoredCheckouts, 'latest' | 'configFolder'> {
  config: {
    components: Partial<Record<Component, object>>;
    network: object;
    catalog?: readonly unknown[];
    budgets?: Budgets;
  };
  writtenBy?: { version: string } | undefined;
  allowedHosts?: readonly string[] | undefined;
  removedNodeVolumes?: object | undefined;
  configFolder?: string | undefined;
  configFile?: string | undefined;
  projectFolder?: string | undefined;
  nestedWorktree?: string | undefined;
  worktreeOf?: string;
  allocation?: { imageSet?: string; clusterdTag?: string | undefined };
  plan?: { runtime: string; endpoints: Readonly<Record<string, unknown>>; nodes: readonly StoredNode[] };
}

interface StoredNode {
  agentDir?: string;
  allocation: { dataDir: string };
  units: readonly { services: readonly ({ component: string } & ServerInvocation)[] }[];
}

/**
 * Brings a record to today's form. All releases so far write `format: 1`, so each step looks at the content, and leaves
 * a record alone that doesn't need the step.
 *
 * The result may still lack ports for components that are newer than the cluster. The next `up` reserves them, in
 * `findNewPorts`.
 */
export function upgradeClusterRecord<R extends StoredRecord>(stored: R): R {
  const steps = [
    addSettings,
    addBudgets,
    addComponents,
    addAgentFolders,
    dropStaleFields,
    restoreAllowedHosts,
    addClusterdTag,
    addConfigFolders,
    addNestedWorktree,
    addOwner,
  ];
  return steps.reduce((record, step) => step(record), stored);
}

/** Adds the settings that 0.1.0 (57d14b0) didn't have, with values that match how its clusters ran. */
function addSettings<R extends StoredRecord>(record: R): R {
  const network = { share: false, credentials: false, pages: [], ...record.config.network };
  return { ...record, config: { catalog: [], ...record.config, network } };
}

/** Releases before 0.2.0 had no budgets. */
function addBudgets<R extends StoredRecord>(record: R): R {
  return { ...record, config: { ...record.config, budgets: { ...defaultBudgets, ...record.config.budgets } } };
}

/** Marks components that are newer than the cluster as left out. The next `up` adds them. */
function addComponents<R extends StoredRecord>(record: R): R {
  const newComponents = components.filter((component) => !record.config.components[component]);
  if (newComponents.length === 0) return record;
  const leftOutSettings = Object.fromEntries(
    newComponents.map((component) => [component, { leftOut: 'newer', env: {}, flags: {} }]),
  );
  const config = { ...record.config, components: { ...record.config.components, ...leftOutSettings } };
  if (!record.plan) return { ...record, config };
  const emptyEndpoints = Object.fromEntries(
    portNames.flatMap((port) => (portTable[port].endpoint ? [[portTable[port].endpoint, []]] : [])),
  );
  return { ...record, config, plan: { ...record.plan, endpoints: { ...emptyEndpoints, ...record.plan.endpoints } } };
}

/** The plans of releases up to 0.10.0 have an agent's folder only among its flags. */
function addAgentFolders<R extends StoredRecord>(record: R): R {
  const { plan } = record;
  if (!plan) return record;
  const locateFolder = ({ units, allocation }: StoredNode) => {
    const agent = units.flatMap(({ services }) => services).find(({ component }) => component === 'mesos-agent');
    return resolveAgentFolder(agent && readMesosFlag(agent, 'work_dir'), plan.runtime, allocation.dataDir);
  };
  const nodes = plan.nodes.map((node) => ({ ...node, agentDir: node.agentDir ?? locateFolder(node) }));
  return { ...record, plan: { ...plan, nodes } };
}

/** Releases up to 0.7.0 copy these fields when they change the nodes or the checkout, which makes them wrong. */
function dropStaleFields<R extends StoredRecord>(record: R): R {
  if (!/^0\.[0-7]\./.test(record.writtenBy?.version ?? '0.1.0')) return record;
  const { removedNodeVolumes: _, nestedWorktree: __, ...lastingFields } = record;
  return lastingFields as R;
}

/**
 * 0.13.0 stored a second copy of `network.allowed`, since the `up` of releases up to 0.12.0 drops the first. Nothing
 * renews the copy, so it must not stay in the record.
 */
function restoreAllowedHosts<R extends StoredRecord>(stored: R): R {
  const { allowedHosts: allowed, ...record } = stored;
  const { config } = record;
  return (allowed ? { ...record, config: { ...config, network: { allowed, ...config.network } } } : record) as R;
}

/** Releases up to 0.4.0 always took clusterd's image with the tag `latest`. */
function addClusterdTag<R extends StoredRecord>(record: R): R {
  const { allocation } = record;
  if (!allocation?.imageSet || allocation.clusterdTag) return record;
  return { ...record, allocation: { ...allocation, clusterdTag: 'latest' } };
}

/** Releases up to 0.6.0 record only the latest folder from which the cluster was set up. */
function addConfigFolders<R extends StoredRecord>(record: R): R {
  const { configFolder, configFile = '', configFolders = [], worktreeOf, nestedWorktree } = record;
  if (!configFolder || isOpenPipe(configFile) || (worktreeOf && nestedWorktree)) return record;
  return { ...record, configFolders: [...new Set([...configFolders, configFolder])] };
}

/** For a worktree without a file of its own, 0.7.0 recorded only the folder of the file above it. */
function addNestedWorktree<R extends StoredRecord>(record: R): R {
  const { worktree, configFolders = [] } = record;
  if (!worktree || configFolders.some((folder) => folderContains(worktree.folder, folder))) return record;
  const ownFolders = configFolders.filter((folder) => !folderContains(toRealPath(folder), worktree.folder));
  if (ownFolders.length === configFolders.length) return record;
  return { ...record, nestedWorktree: worktree.folder, configFolders: [...ownFolders, worktree.folder] };
}

/** Releases up to 0.15.0 name no owner. They copy that of a later release, even if their `up` hands the cluster over. */
function addOwner<R extends StoredRecord>(stored: R): R {
  if (!/^0\.(\d|1[0-5])\./.test(stored.writtenBy?.version ?? '0.1.0')) return stored;
  const { sharingWorktrees: _, ...record } = stored;
  const configFolder = isOpenPipe(stored.configFile ?? '') ? undefined : stored.configFolder;
  const latest = stored.nestedWorktree ?? configFolder ?? stored.projectFolder;
  const worktree = stored.worktreeOf ? stored.worktree : undefined;
  return { ...record, ...chooseOwner({ ...stored, latest, configFolder, worktree }) } as unknown as R;
}
