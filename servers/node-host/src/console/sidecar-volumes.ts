// Lists and clones an app's volumes through the sidecars of upstream agents.

import { unsupportedAgentStatus } from '#protocols/devcluster/sidecar';
import { clonesPath, type RemovalNote } from '#protocols/devcluster/trash';
import { type ListedVolume, type VolumeList, volumesPath } from '#protocols/devcluster/volumes';
import { fromSafePath } from '#protocols/marathon/definition/path-id';
import { poll } from '#support/async/poll';
import { fallBackTo } from '#support/ignored-errors';
import type { MarathonRelay } from './marathon-relay.ts';
import { readJsonResponse, readResponseText } from './service-client.ts';

export type AgentVolume = ListedVolume & { agentId: string };

/** All agents are queried, since an upstream Marathon may not list the volumes of stopped instances. */
export async function fetchVolumes(relay: MarathonRelay, appId: string): Promise<AgentVolume[]> {
  const lists = (await relay.services.agents(relay.signal)).map(({ id, active }) => {
    const listing = fetchAgentVolumes(relay, id);
    // The page has only warned of lost nodes, so the failure of a connected agent's sidecar must not pass for having no data.
    return active === false ? listing.catch(fallBackTo([])) : listing;
  });
  return (await Promise.all(lists)).flat().filter(({ id }) => fromSafePath(id.split('#')[0]!) === appId);
}

/** Waits for the end of the volume's task, during which the sidecar responds with 409. */
export async function cloneVolume(
  { services, signal }: MarathonRelay,
  { id, agentId }: AgentVolume,
  note: RemovalNote,
  timeoutMs: number,
): Promise<void> {
  const body = JSON.stringify({ volume: id, note });
  const post = async () => {
    const response = await services.agent(agentId, clonesPath, { method: 'POST', body, signal });
    return { status: response.statusCode, text: await readResponseText(response) };
  };
  const { status, text } = await poll(post, {
    until: ({ status }) => status !== 409,
    timeoutMs,
    intervalMs: 250,
    signal,
  });
  if (status !== 200) throw new Error(text);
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
