// Lists and clones an app's volumes through the sidecars of upstream agents.
import { fromSafePath } from '../../protocols/marathon/definition/path-id.ts';
import { unsupportedAgentStatus } from '../../protocols/sidecar.ts';
import { clonesPath, type RemovalNote } from '../../protocols/trash.ts';
import { type ListedVolume, type VolumeList, volumesPath } from '../../protocols/volumes.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { readJsonResponse, readResponseText } from './service-client.ts';
import type { MarathonRelay } from './time-to-stop.ts';

export type AgentVolume = ListedVolume & { agentId: string };

/** The sidecars of release 0.9.0 clone volumes only for commands. */
export class OlderSidecarError extends Error {}

/** All agents are queried, since an upstream Marathon may not list the volumes of stopped instances. */
export async function fetchVolumes(relay: MarathonRelay, appId: string): Promise<AgentVolume[]> {
  const lists = (await relay.services.agents(relay.signal)).map(({ id, active }) => {
    const listing = fetchAgentVolumes(relay, id);
    // The page has only warned of lost nodes, so the failure of a connected agent's sidecar must not pass for having no data.
    return active === false ? listing.catch(fallBackTo([])) : listing;
  });
  return (await Promise.all(lists)).flat().filter(({ id }) => fromSafePath(id.split('#')[0]!) === appId);
}

export async function isAnyInUse(relay: MarathonRelay, volumes: readonly AgentVolume[]): Promise<boolean> {
  const agentIds = [...new Set(volumes.map(({ agentId }) => agentId))];
  const lists = await Promise.all(agentIds.map((id) => fetchAgentVolumes(relay, id)));
  return lists.flat().some(({ id, isInUse }) => isInUse && volumes.some((volume) => volume.id === id));
}

export async function cloneVolume(
  { services, signal }: MarathonRelay,
  { id, agentId }: AgentVolume,
  note: RemovalNote,
): Promise<void> {
  const body = JSON.stringify({ volume: id, note });
  const response = await services.agent(agentId, clonesPath, { method: 'POST', body, signal });
  const text = await readResponseText(response);
  if (response.statusCode === 200) return;
  // A sidecar that has the route names the volume that it lacks.
  if (response.statusCode === 404 && !text.includes(id))
    throw new OlderSidecarError('its node runs an older devcluster');
  throw new Error(text);
}

async function fetchAgentVolumes({ services, signal }: MarathonRelay, agentId: string): Promise<AgentVolume[]> {
  const response = await services.agent(agentId, volumesPath, { signal });
  if (response.statusCode === unsupportedAgentStatus) {
    response.resume();
    return [];
  }
  const { volumes } = await readJsonResponse<VolumeList>(response);
  return volumes.map((volume) => ({ ...volume, agentId }));
}
