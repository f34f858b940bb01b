// Finds the apps and pods whose tasks a change will start, and pulls their missing images before it is sent.
import type { MarathonClient } from '../../../clients/marathon.ts';
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { parentOf } from '../../../protocols/marathon/definition/path-id.ts';
import { definitionOf, listInstances, type Workload } from '../../../protocols/marathon/workload.ts';
import { withDeadline } from '../../../support/async/deadline.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import { listForcePulledImages } from '../../builds/configured-builds.ts';
import type { OperationContext } from '../../context.ts';
import { isPod } from '../../definitions/definition.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import { type AppShape, imagesOf } from '../../definitions/shape.ts';
import { pullMissingImages } from '../../pulls/pull.ts';
import type { Destination } from '../../targets/destination.ts';
import { differencesOf } from '../../versions/differences.ts';
import { startsNewTasks } from '../../versions/up-labels.ts';
import type { ChangeRequest, MarathonChange } from '../change.ts';
import { listExpectations } from '../change-outcome.ts';
import { fetchDefinitionsWithin } from './change-state.ts';

/** @returns the ids of the apps and pods whose agents will pull nothing */
export async function pullImagesOfChange(
  context: OperationContext,
  destination: Destination,
  { change, apps: awaitedIds }: { change: MarathonChange; apps: readonly string[] },
  deadline: number,
): Promise<string[]> {
  // A function only knows its requests when it sends them.
  if (typeof change === 'function') return [];
  const { marathon } = destination;
  const requests = [change].flat();
  const listing = Promise.all(requests.map((request) => fetchDesiredApps(marathon, request, awaitedIds)));
  // If Marathon doesn't respond, the change itself reports that.
  const lists = await withDeadline(listing, deadline, () => new Error('no apps in time')).catch(fallBackTo([]));
  const selectStarting = async (apps: readonly AppShape[]) => {
    if (requests.some(isRestart)) return apps;
    const running = new Map((await fetchWorkloads(marathon)).map((workload) => [workload.id, workload]));
    return apps.filter((app) => startsTask(app, running.get(app.id)));
  };
  const apps = lists.flat().filter((app) => countInstances(app) > 0);
  const available = await pullMissingImages(context, destination, { apps, selectStarting, deadline });
  const needsNoPull = (app: AppShape) =>
    imagesOf(app).every((name) => available.has(name)) && listForcePulledImages(app).length === 0;
  return apps.filter((app) => imagesOf(app).length > 0 && needsNoPull(app)).map(({ id }) => id);
}

/** Lists the definitions that Marathon will have after a request, with absolute ids. */
async function fetchDesiredApps(
  marathon: MarathonClient,
  request: ChangeRequest,
  awaitedIds: readonly string[],
): Promise<AppShape[]> {
  if (request.kind === 'restoreVersion') return [toAppDefinition(await marathon.version(request.id, request.version))];
  // An empty change waits for stored apps, which may still lack their tasks.
  if (request.kind === 'putApps' && request.apps.length === 0)
    return [...(await fetchDefinitionsWithin(marathon, awaitedIds)).values()].map((app) => toAppDefinition(app));
  const isPartial = request.kind === 'patchApp' || request.kind === 'restartApp';
  const stored = await fetchDefinitionsWithin(marathon, isPartial ? [request.id] : []);
  return listExpectations(request, stored).flatMap(([id, definition]) => (definition ? { ...definition, id } : []));
}

/** Marathon restarts a pod that is put unchanged. */
const isRestart = (request: ChangeRequest): boolean =>
  request.kind === 'restartApp' || (request.kind === 'putPod' && !request.onlyIfChanged);

const countInstances = (app: AppShape): number => Number((isPod(app) ? app.scaling?.instances : app.instances) ?? 1);

/** An unchanged app also starts a task if it lacks one, as after a pull that has failed. */
function startsTask(app: AppShape, current: Workload | undefined): boolean {
  if (!current) return true;
  const running = listInstances(current).filter(({ state, isCurrent }) => isCurrent && state === 'TASK_RUNNING');
  if (running.length < countInstances(app)) return true;
  const differences = differencesOf(definitionOf(current), app, parentOf(app.id));
  return startsNewTasks({ id: app.id, change: 'update', differences });
}
