// Undoes a deployment in Marathon's place. Marathon forgets a deployment once one of its apps is stopped for the trash.
import type { IncomingMessage } from 'node:http';
import { omitResponseFields } from '#protocols/marathon/app-fields';
import type { DeploymentInfo } from '#protocols/marathon/types';
import { isPodStatus, type Workload } from '#protocols/marathon/workload';
import { fetchUndoPlan, listGroupRequests, type UndoPlan } from '#protocols/operations/undo-plan';
import { buildWorkloadPath, fetchJson, type MarathonRelay, sendChange } from './marathon-relay.ts';

export function planUndo(relay: MarathonRelay, deployment: DeploymentInfo): Promise<UndoPlan> {
  return fetchUndoPlan((path) => fetchJson(relay, path), deployment);
}

/** @returns Marathon's response to the last change */
export async function sendUndo(
  relay: MarathonRelay,
  plan: UndoPlan,
  added: readonly Workload[],
  query: string,
): Promise<IncomingMessage> {
  let lastResponse: IncomingMessage | undefined;
  const send = async (method: 'PUT' | 'DELETE', path: string, json?: object) => {
    lastResponse?.resume();
    lastResponse = await sendChange(relay, method, path, json);
  };
  // Added apps go first, since they may hold ports that the earlier ones need.
  for (const workload of added) await send('DELETE', buildWorkloadPath(workload) + query);
  for (const { method, path, body } of await listGroupRequests((each) => fetchJson(relay, each), plan))
    await send(method, path, body);
  for (const pod of plan.earlierWorkloads.filter(isPodStatus))
    await send('PUT', buildWorkloadPath(pod) + query, pod.spec);
  const apps = plan.earlierWorkloads.filter((each) => !isPodStatus(each)).map(omitResponseFields);
  if (apps.length > 0) await send('PUT', `/v2/apps${query}&partialUpdate=false`, apps);
  return lastResponse!;
}
