// Reads what a cluster holds: for each node its volumes and its trash, or why they are unknown.
// stored-data.ts has the pure functions that answer questions with it.

import { defaultAgentFolder } from '#protocols/mesos/agent-folder';
import { messageOf } from '#support/errors';
import { listFolderIfExists } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import { locateAgentFolder } from '../../components/agent-folder.ts';
import { agentVolumeName, volumeName } from '../../components/docker-names.ts';
import { nodeNamePattern } from '../../config/names.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { StatePaths } from '../../runtime/paths.ts';
import { findAgentFolders, openLocalFolder } from '../../runtime/process/agent-folder.ts';
import type { AgentFolder } from '../../runtime/types.ts';
import type { OpenCluster } from '../context.ts';
import type { PlannedRecord } from '../state/record.ts';
import { listAgents } from './agents/choose.ts';
import { readAgentFolder } from './agents/disk.ts';
import type { Agent, ListOptions } from './agents/types.ts';
import { createListing, createUnknownListing, listFound, mayInclude } from './listing.ts';
import {
  type ClusterData,
  listDataIds,
  mayGetFiles,
  mayHaveFiles,
  mayHaveVolumes,
  type NodeData,
  type RemovedNodeData,
} from './stored-data.ts';

interface ReadOptions extends ListOptions {
  paths: StatePaths;
  signal: AbortSignal;
}

export async function readClusterData(cluster: OpenCluster, options: ReadOptions): Promise<ClusterData> {
  const { record } = cluster;
  const [nodes, removedNodes] = await Promise.all([readNodes(cluster, options), readRemovedNodes(record, options)]);
  options.signal.throwIfAborted();
  return { nodes, removedNodes };
}

/** Reads every place that the cluster's removal deletes. */
export async function readDataToDelete(cluster: OpenCluster, options: ReadOptions): Promise<ClusterData> {
  const [data, unrecordedNodes] = await Promise.all([
    readClusterData(cluster, { ...options, searchesFolders: true }),
    readUnrecordedNodes(cluster, options),
  ]);
  return { ...data, unrecordedNodes };
}

/** The removal deletes the folders of all local nodes, and in Docker every volume with the cluster's name. */
async function readUnrecordedNodes({ record, runtime }: OpenCluster, options: ReadOptions): Promise<RemovedNodeData[]> {
  const isUnrecordedFolder = (node: string, agentDir: string) =>
    record.runtime !== 'process' || agentDir !== locateLocalFolder(record, options.paths, node);
  const isUnrecordedVolume = (name: string, volume: string) => {
    const node = record.plan.nodes.find((each) => each.name === name);
    if (!node) return !listRemovedNames(record).includes(name);
    if (volume === volumeName(record.name, name)) return node.agentDir !== defaultAgentFolder(node.allocation.dataDir);
    return volume !== agentVolumeName(record.name, name, node.agentDir);
  };
  const [localNodes, dockerNodes = []] = await Promise.all([
    readLocalNodes({ name: record.name }, options, isUnrecordedFolder),
    runtime.docker
      ?.readAgentVolumes(record.name, readDockerNode, options.signal, isUnrecordedVolume)
      .catch((error: unknown) => [createUnreadableNodes(error)]),
  ]);
  const nodes = [...localNodes, ...dockerNodes].map((data) => ({ node: data.node, ids: listDataIds(data) }));
  return nodes.filter(({ ids }) => mayInclude(ids));
}

function locateLocalFolder(
  { name, config }: { name: string; config: ClusterConfig },
  paths: StatePaths,
  node: string,
): string {
  return locateAgentFolder(config, 'process', paths.cluster(name).node(node).dataDir);
}

/** Reads the agent's folder in a node's Docker volume, without knowing its engine. */
export async function readDockerNode(node: string, folder: AgentFolder): Promise<NodeData> {
  const hasJournal = (await folder.readFile('meta/journal')) !== undefined;
  return { node, ...(await readAgentFolder(folder, { hasJournal, isLocal: false })) };
}

/** A local disk is quicker than its agent, and shows more. In Docker, a running agent is asked first. */
export async function readNodes(
  { record: { plan, phase }, runtime }: OpenCluster,
  options: Omit<ReadOptions, 'paths'>,
): Promise<NodeData[]> {
  const asksAgents = plan.runtime === 'docker' && phase !== 'kept';
  const units = asksAgents ? await runtime.inspect(plan, { servicesOn: [] }).catch(fallBackTo([])) : [];
  const readNode = async (agent: Agent): Promise<NodeData> => {
    const node = agent.node.name;
    const isRunning = units.some((unit) => unit.node === node && unit.state === 'running' && !unit.partitioned);
    const content = isRunning ? await agent.list(options) : undefined;
    const listed = content?.volumes.isKnown && content.trash.isKnown ? { node, ...content } : undefined;
    // A node that is known to have data needs no search.
    if (listed && (!options.searchesFolders || mayHaveVolumes([listed], mayGetFiles))) return listed;
    const disk = agent.openDisk();
    const found = { node, ...(await disk.list(options).finally(disk.close)) };
    return !listed || listFound(found.volumes).some(mayHaveFiles) ? found : listed;
  };
  return Promise.all(listAgents({ plan, runtime }, options.signal).map(readNode));
}

/** The record has what a container held when it left. */
export async function readRemovedNodes(record: PlannedRecord, options: ReadOptions): Promise<RemovedNodeData[]> {
  const { plan, removedNodeVolumes = {} } = record;
  const hasLeft = (node: string) => !plan.nodes.some(({ name }) => name === node);
  const readRecorded = (node: string): RemovedNodeData => {
    const ids = removedNodeVolumes[node];
    return { node, ids: ids ? createListing(ids) : createUnknownListing('it was not listed when it left') };
  };
  const nodes =
    plan.runtime === 'process'
      ? (await readLocalNodes(record, options, hasLeft)).map((data) => ({ node: data.node, ids: listDataIds(data) }))
      : listRemovedNames(record).filter(hasLeft).map(readRecorded);
  return nodes.filter(({ ids }) => mayInclude(ids));
}

function listRemovedNames({ removedNodeAllocations = [], removedNodeVolumes = {} }: PlannedRecord): string[] {
  return [...new Set([...removedNodeAllocations.map(({ name }) => name), ...Object.keys(removedNodeVolumes)])];
}

/**
 * Reads the nodes in a cluster's folder, which needs no plan. Only local processes keep their data there. Without a
 * configuration, the result has an entry for each agent's folder that is found in a node.
 */
export async function readLocalNodes(
  { name, config }: { name: string; config?: ClusterConfig | undefined },
  { paths }: ReadOptions,
  isSelected: (node: string, agentDir: string) => boolean = () => true,
): Promise<NodeData[]> {
  const cluster = paths.cluster(name);
  const readNode = (node: string): Promise<NodeData>[] => {
    const agentDirs = config
      ? [locateLocalFolder({ name, config }, paths, node)]
      : findAgentFolders(cluster.node(node));
    return agentDirs
      .filter((agentDir) => isSelected(node, agentDir))
      .map(async (agentDir) => ({
        node,
        ...(await readAgentFolder(openLocalFolder(agentDir), { hasJournal: true, isLocal: true })),
      }));
  };
  try {
    const names = listFolderIfExists(cluster.nodesDir).filter((node) => nodeNamePattern.test(node));
    return await Promise.all(names.flatMap(readNode));
  } catch (error) {
    return [createUnreadableNodes(error)];
  }
}

function createUnreadableNodes(error: unknown): NodeData {
  const unknown = createUnknownListing(messageOf(error));
  return { node: 'nodes', volumes: unknown, trash: unknown };
}
