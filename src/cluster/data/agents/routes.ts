// Reads an agent's data over HTTP. An embedded agent serves the routes itself, and an upstream one has a sidecar for them.

import { type TrashContent, trashPath } from '#protocols/devcluster/trash';
import { type VolumeList, volumesPath } from '#protocols/devcluster/volumes';
import { type AgentState, fetchFromAgent, findAgentRoute } from '../agent-requests.ts';
import { createListing, createUnknownListing, type Listing } from '../listing.ts';
import { downloadVolume } from '../volumes.ts';
import type { Agent, AgentContent, AgentNode, StoredVolume } from './types.ts';

const reasons: Record<AgentState, string> = {
  ready: "its agent's response is incomplete",
  unreachable: 'its agent is unreachable',
  upstream: "its upstream agent can't list its volumes",
};

export function connectToRoutes(agent: AgentNode): Pick<Agent, 'node' | 'list' | 'packVolume'> {
  const { node, signal } = agent;
  return {
    node,
    list: () => fetchContent(agent),
    packVolume: (id) => downloadVolume(findAgentRoute(agent, node, volumesPath)!, id, signal),
  };
}

export async function fetchVolumes(agent: AgentNode): Promise<Listing<StoredVolume>> {
  const route = { path: volumesPath };
  const { state, volumes } = (await fetchFromAgent<VolumeList>(agent, agent.node, route, agent.signal))!;
  return volumes ? createListing(volumes) : createUnknownListing(reasons[state]);
}

async function fetchContent(agent: AgentNode): Promise<AgentContent> {
  // The trash is read second, so that a volume which moves there meanwhile isn't missed.
  const volumes = await fetchVolumes(agent);
  if (!volumes.isKnown) return { volumes, trash: createUnknownListing(volumes.reason) };
  const trash = (await fetchFromAgent<TrashContent>(agent, agent.node, { path: trashPath }, agent.signal))!;
  // Only the trash's route lists the destroyed volumes that couldn't be moved there yet.
  const destroyed = (trash.volumes ?? []).filter((id) => !volumes.items.some((volume) => volume.id === id));
  return {
    volumes: createListing([...volumes.items, ...destroyed.map((id) => ({ id, isOnRootDisk: true, isInUse: false }))]),
    trash: trash.entries ? createListing(trash.entries) : createUnknownListing(reasons[trash.state]),
  };
}
