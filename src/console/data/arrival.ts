// Checks in the server's state whether a change has arrived, for each kind of change that the page makes.

import type { ConsoleCluster, ConsoleNode } from '#protocols/devcluster/console';
import { type ComparableChange, decideChangeOutcome } from '../../features/rollout/change-outcome.ts';
import type { ChangeState } from '../../features/rollout/change-types.ts';
import { readDeployments, readPods, readQueue, readSomeApps } from './marathon.ts';
import { getJson } from './requests.ts';
import type { Arrival, CheckArrival } from './submit-once.ts';

const toArrival = (hasArrived: boolean): Arrival => (hasArrived ? 'arrived' : 'missing');

export async function readDefinitions(ids: readonly string[]): Promise<ChangeState['apps']> {
  const apps = [...(await readSomeApps(ids)).values()].filter((app) => app !== undefined);
  const pods = apps.length < ids.length ? [...(await readPods()).values()].filter(({ id }) => ids.includes(id)) : [];
  return new Map([...apps, ...pods.map(({ spec }) => spec)].map((each) => [each.id, each]));
}

/** Deployments are read last, so that a changed app without a deployment proves that the deployment has ended. */
async function readChangeState(ids: readonly string[]): Promise<ChangeState> {
  return { apps: await readDefinitions(ids), deployments: await readDeployments() };
}

/** Prepares the check of the commands, for a change of these apps and pods. */
export async function prepareChangeCheck(ids: readonly string[], change: ComparableChange): Promise<CheckArrival> {
  const before = await readChangeState(ids);
  return async () => {
    const { kind } = decideChangeOutcome(change, before, await readChangeState(ids));
    return kind === 'running' || kind === 'finished' ? 'arrived' : kind;
  };
}

/** A deployment may also end by itself, but only an undo gives its apps other versions. */
export async function prepareUndoCheck(deploymentId: string, ids: readonly string[]): Promise<CheckArrival> {
  const before = await readDefinitions(ids);
  return async () => {
    if ((await checkDeploymentEnded(deploymentId)) === 'missing') return 'missing';
    const now = await readDefinitions(ids);
    return toArrival(ids.some((id) => before.get(id)?.version !== now.get(id)?.version));
  };
}

export async function checkDeploymentEnded(deploymentId: string): Promise<Arrival> {
  return toArrival((await readDeployments()).every(({ id }) => id !== deploymentId));
}

export async function checkTaskKilled(appId: string, taskId: string): Promise<Arrival> {
  const app = (await readSomeApps([appId])).get(appId);
  const task = app?.tasks?.find(({ id }) => id === taskId);
  return toArrival(!task || task.state === 'TASK_KILLING');
}

export async function checkDelayReset(id: string): Promise<Arrival> {
  const item = (await readQueue()).find((each) => ('app' in each ? each.app : each.pod).id === id);
  return toArrival(!item?.delay || item.delay.overdue);
}

export async function checkNodeState(name: string, states: readonly ConsoleNode['state'][]): Promise<Arrival> {
  const { nodes } = await getJson<ConsoleCluster>('cluster');
  return toArrival(nodes.some((node) => node.name === name && states.includes(node.state)));
}
