// Plans the requests for apps' time to stop, and words the warnings about that time.

import {
  describeForcedKill,
  type GracefulStopRequest,
  nameGracePeriodField,
  selectGraceMs,
  type VolumeStop,
} from '#protocols/devcluster/graceful-stops';
import { isObject } from '#support/values/is-object';
import type { AgentRoute } from '../../cluster/data/agent-requests.ts';
import { isPod } from '../definitions/definition.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import type { VolumeHolder } from './nodes.ts';

export interface StoppingApp {
  id: string;
  definition: WorkloadDefinition;
  holders: readonly VolumeHolder[];
}

const isSidecar = ({ connections }: AgentRoute): boolean => connections !== undefined;

/** A sidecar raises the time of `docker stop`, so it can do nothing for commands and pods. */
export function canGrantTime(agent: AgentRoute, { definition }: StoppingApp): boolean {
  if (agent.state === 'upstream') return false;
  return !isSidecar(agent) || (isObject(definition.container) && definition.container.type === 'DOCKER');
}

/** Returns the request for a node's agent. The agent itself knows whether a task's own grace period is longer. */
export function planGracefulStop(apps: readonly StoppingApp[], node: string): GracefulStopRequest {
  return {
    volumes: apps.flatMap((app) =>
      listVolumeIds(app, node).map((id) => ({ id, graceMs: selectGraceMs(app.definition) })),
    ),
  };
}

export function listVolumeIds({ holders }: StoppingApp, node: string): string[] {
  return holders.flatMap((holder) => (holder.node === node ? holder.volumes.map(({ id }) => id) : []));
}

function hasOwnGracePeriod(definition: WorkloadDefinition): boolean {
  if (!isPod(definition)) return typeof definition.taskKillGracePeriodSeconds === 'number';
  return [definition.containers]
    .flat()
    .some((each) => isObject(each) && isObject(each.lifecycle) && 'killGracePeriodSeconds' in each.lifecycle);
}

/** Returns no warning for an app that has set its own time. */
export function describeUpstreamAgent({ id, definition }: StoppingApp): string[] {
  if (hasOwnGracePeriod(definition)) return [];
  return [
    `${id} gets only Mesos' default time to write its data, since its volumes are on an upstream agent. To give it more, set its \`${nameGracePeriodField(isPod(definition))}\`.`,
  ];
}

export function describeUnreachableAgent({ id }: StoppingApp, agent: AgentRoute): string {
  const server = isSidecar(agent) ? 'sidecar' : 'agent';
  return `${id} may be killed before it has written its data, since the ${server} of ${agent.node} is unreachable.`;
}

/** Returns a warning for each app on a node that was killed, or of which the node's agent can't tell. */
export function describeForcedKills(
  apps: readonly StoppingApp[],
  node: string,
  stops: readonly VolumeStop[],
): string[] {
  return apps.flatMap((app) => {
    const outcomes = listVolumeIds(app, node).map((id) => stops.find((stop) => stop.id === id));
    if (outcomes.includes(undefined))
      return `${app.id} may have been killed before it had written its data: the agent of ${node} was interrupted meanwhile.`;
    const periods = outcomes.flatMap((outcome) => outcome?.killedAfterMs ?? []);
    if (periods.length === 0) return [];
    return describeForcedKill({ id: app.id, isPod: isPod(app.definition) }, node, Math.max(...periods));
  });
}
