/** @module-tag extended */
// Interleaves saves, builds, jobs, requests and failures at random. The scheduler is real, and Marathon is a map.

import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { untilAborted } from '#support/async/promises';
import { DevclusterError } from '#support/errors';
import { folderContains } from '#support/files/links';
import { allApps, toDefinitions } from '../../../../src/features/definitions/definition.ts';
import type { WorkloadDefinition } from '../../../../src/features/definitions/shape.ts';
import type { PlannedDeployment } from '../../../../src/features/deploy/types.ts';
import { identifyInputs } from '../../../../src/features/planner/inputs.ts';
import type { Deployed } from '../../../../src/features/rollout/run-deployment.ts';
import type { AppFiles } from '../../../../src/features/watch/internal/app-files.ts';
import { decideSave } from '../../../../src/features/watch/internal/decide-save.ts';
import { planMembers } from '../../../../src/features/watch/internal/member-plans.ts';
import { createSchedule, listAttempts, type Rollout } from '../../../../src/features/watch/internal/schedule.ts';
import { createScheduler, type Scheduler } from '../../../../src/features/watch/internal/scheduler.ts';
import { listSeeds } from '../../../support/deployment-steps/steps.ts';
import { buildRequest } from '../../../support/planned-batches.ts';
import { createPicker } from '../../../support/repository-steps.ts';

const files = [['/db'], ['/api', '/mail'], ['/shop/cart', '/shop/web']];
const ids = files.flat();
const dependencies: Record<string, string[]> = { '/api': ['/db'], '/shop/web': ['/api'] };
const prepare = ['/api', '/shop/cart'].map((app) => ({ app, run: 'migrate' }));
const soundCommands = ['one', 'two', 'three'];
const commands = [...soundCommands, ...soundCommands, 'bad build', 'bad job', 'crash', 'hang'];

interface Version {
  cmd: string;
  source: number;
}

interface World {
  pick: ReturnType<typeof createPicker>;
  scheduler: Scheduler;
  onDisk: Map<string, Version>;
  running: Map<string, Version>;
  /** The files that were saved since the last plan. */
  saved: string[];
  planning: AbortController;
  /** What is under way for each app. */
  activities: Map<string, 'job' | 'deployment'>;
  /** Each function lets one piece of work go on. */
  pending: Set<() => void>;
  log: string[];
  faults: string[];
}

const findDefinition = (id: string) => `/definitions/${files.findIndex((file) => file.includes(id))}`;
const toAppFiles = (id: string): AppFiles => ({
  definitionFile: findDefinition(id),
  sourceFolders: [`/sources${id}`],
  isSource: (file) => folderContains(`/sources${id}`, file),
  isBuildInput: () => false,
  isBuildFile: () => false,
  mayBuildFromAnyFile: false,
});
const decide = (paths: readonly string[]) =>
  decideSave(
    paths.map((path) => ({ path, name: path, isSettings: false, liveIds: [], isIgnored: false })),
    new Map(files.flat().map((id) => [id, toAppFiles(id)])),
  );
const listMembers = ({ scheduler }: World, { keys }: Rollout) => listAttempts(scheduler.schedule, keys);
const waitForAbort = (signal: AbortSignal) => untilAborted(new Promise<void>(() => {}), signal);

function createWorld(seed: number): World {
  const world: World = {
    pick: createPicker(seed),
    onDisk: new Map(ids.map((id) => [id, { cmd: 'one', source: 0 }])),
    running: new Map(),
    saved: [],
    planning: new AbortController(),
    activities: new Map(),
    pending: new Set(),
    log: [`seed ${seed}`],
    faults: [],
    scheduler: createScheduler(createSchedule(), {
      signal: new AbortController().signal,
      deploy: (rollout, signal) => deploy(world, rollout, signal),
      waitForRecovery: (_, signal) => waitForAbort(signal),
      reportError: (error) => error instanceof DevclusterError || world.faults.push(String(error)),
      onChange() {},
    }),
  };
  return world;
}

async function takeTime({ pending, log }: World, work: string): Promise<void> {
  await new Promise<void>((resolve) => pending.add(resolve));
  log.push(work);
}

async function continueAnyWork({ pending, pick }: World): Promise<void> {
  const resume = pick([...pending]);
  if (pending.delete(resume)) resume();
  await setImmediate();
}

/** Saves an app's definition with this command, or else its source. */
function edit(world: World, id: string, cmd?: string): void {
  const { onDisk, saved, log } = world;
  const version = onDisk.get(id)!;
  log.push(`save ${id}: ${cmd ?? 'source'}`);
  onDisk.set(id, cmd ? { ...version, cmd } : { ...version, source: version.source + 1 });
  world.saved = [...saved, cmd ? findDefinition(id) : `/sources${id}/main`];
  void planSave(world);
}

async function planSave(world: World): Promise<void> {
  const { scheduler, onDisk, running } = world;
  const saved = decide(world.saved);
  world.planning.abort();
  world.planning = new AbortController();
  const { signal } = world.planning;
  scheduler.dispatch({ kind: 'saved', saved });
  const unbuilt = ids.filter((id) => onDisk.get(id)!.cmd === 'bad build');
  const definitions = files.flatMap((file, i) => {
    const apps = file
      .filter((id) => !unbuilt.includes(id))
      .map((id) => ({ id, cmd: onDisk.get(id)!.cmd, dependencies: dependencies[id] ?? [] }));
    return apps.length === 0 ? [] : toDefinitions(`${i}.json`, i === 2 ? { id: '/shop', apps } : apps);
  });
  await takeTime(world, 'built');
  const outdatedIds = [...scheduler.schedule.outdatedIds];
  const changes = definitions.flatMap(allApps).map(({ id, definition }) => {
    const isSame = running.get(id)?.cmd === definition.cmd && !outdatedIds.includes(id);
    return { id, change: isSame ? 'none' : 'update' };
  });
  if (!signal.aborted) await takeTime(world, 'planned');
  if (signal.aborted) return;
  world.saved = [];
  const inputs = new Map(
    definitions.flatMap(allApps).map(({ id, definition }) => {
      const labels = { 'devcluster.files': String(onDisk.get(id)!.source) };
      return [id, identifyInputs({ id, definition: { ...definition, labels }, runsFromFolder: true })];
    }),
  );
  const steps = changes.map((each) => ({
    ...each,
    inputs: inputs.get(each.id),
    isForSave: outdatedIds.includes(each.id),
  }));
  const request = buildRequest(definitions, { steps: steps as never, prepare, facts: {} });
  const planned = { ...request, definitions, changes, images: [] } as unknown as PlannedDeployment;
  const plans = planMembers(planned, unbuilt);
  const appErrors = new Map(unbuilt.map((id) => [id, createFailure(id)]));
  const errors = { files: new Map(), apps: appErrors };
  scheduler.dispatch({ kind: 'planned', plan: { plans, saved, errors, unknownIds: new Set() } });
}

function createFailure(app: string, code: 'DEPLOYMENT_FAILED' | 'PREPARE_FAILED' = 'DEPLOYMENT_FAILED'): Error {
  return new DevclusterError('deployment', code, `${app} failed`, { details: { troubles: [{ app, kind: 'ended' }] } });
}

async function deploy(world: World, rollout: Rollout, signal: AbortSignal): Promise<Deployed> {
  const { activities, faults, log } = world;
  const apps = listMembers(world, rollout).flatMap(({ plan }) => (plan.kind === 'app' ? plan.id : []));
  log.push(`start ${listMembers(world, rollout).map(({ plan, goal }) => `${goal} ${plan.id}`)}`);
  for (const id of apps) {
    if (activities.has(id)) faults.push(`${id} is deployed during its ${activities.get(id)}`);
    activities.set(id, 'deployment');
  }
  try {
    await runJobs(world, rollout, signal);
    await followApps(world, rollout, await sendApps(world, rollout), signal);
    return { id: 'd', version: '', state: 'success', apps, seconds: 1 };
  } finally {
    for (const id of apps) activities.delete(id);
  }
}

async function runJobs(world: World, rollout: Rollout, signal: AbortSignal): Promise<void> {
  for (const { plan, sent } of listMembers(world, rollout)) {
    if (plan.kind === 'group' || plan.jobs.length === 0 || sent) continue;
    world.scheduler.dispatch({ kind: 'preparing', rollout: rollout.id, app: plan.id });
    world.activities.set(plan.id, 'job');
    await takeTime(world, `job of ${plan.id} ended`);
    world.activities.set(plan.id, 'deployment');
    if (plan.definition.cmd === 'bad job') throw createFailure(plan.id, 'PREPARE_FAILED');
    signal.throwIfAborted();
  }
}

/** A request arrives even after an abort. Tasks only get the present source if they are replaced. */
async function sendApps(world: World, rollout: Rollout): Promise<WorkloadDefinition[]> {
  world.scheduler.dispatch({ kind: 'sending', rollout: rollout.id, now: new Date(0) });
  const members = listMembers(world, rollout).filter(
    ({ plan }) => !world.scheduler.schedule.deployedInputs.has(plan.key),
  );
  const restarted = members.filter(({ goal }) => goal === 'restart').map(({ plan }) => plan.id);
  const apps = members.flatMap(({ sent }) => sent?.definition ?? []);
  await takeTime(world, `stored ${apps.map(({ id, cmd }) => `${id}: ${cmd}`)}`);
  for (const { id, cmd } of apps)
    if (restarted.includes(id) || world.running.get(id)?.cmd !== cmd)
      world.running.set(id, { cmd: String(cmd), source: world.onDisk.get(id)!.source });
  return apps;
}

async function followApps(
  world: World,
  rollout: Rollout,
  apps: WorkloadDefinition[],
  signal: AbortSignal,
): Promise<void> {
  await untilAborted(takeTime(world, 'observed'), signal);
  const progress = new Map(apps.map(({ id, cmd }) => [id, cmd === 'crash' ? 'broken' : 'starting'] as const));
  world.scheduler.dispatch({ kind: 'progressed', rollout: rollout.id, apps: progress });
  await untilAborted(takeTime(world, `judged ${apps.map(({ id }) => id)}`), signal);
  const crashed = apps.find(({ cmd }) => cmd === 'crash');
  if (crashed) throw createFailure(crashed.id);
  if (apps.some(({ cmd }) => cmd === 'hang')) await waitForAbort(signal);
}

async function simulate(seed: number): Promise<World> {
  const world = createWorld(seed);
  const { pick, onDisk, pending } = world;
  const passTime = async () => {
    for (let count = pick([0, 1, 2, 3, 5, 8, 20]); count > 0; count--) await continueAnyWork(world);
  };
  void planSave(world);
  for (let count = pick([2, 5, 12]); count > 0; count--) {
    await passTime();
    edit(world, pick(ids), pick([pick(commands), pick(commands), undefined]));
  }
  for (const id of ids.filter((each) => !soundCommands.includes(onDisk.get(each)!.cmd))) {
    await passTime();
    edit(world, id, pick(soundCommands));
  }
  for (let count = 0; pending.size > 0 && count < 1000; count++) await continueAnyWork(world);
  return world;
}

it('ends with the last save, and never deploys an app during its job or another deployment', async () => {
  for (const seed of listSeeds(200)) {
    const { running, onDisk, faults, activities, scheduler, log } = await simulate(seed);
    const unfinished = [...scheduler.schedule.attempts].flatMap(([key, { phase }]) =>
      phase === 'done' ? [] : `${key} ${phase}`,
    );
    expect({ faults, running, unfinished, activities }, log.join('\n')).toEqual({
      faults: [],
      running: onDisk,
      unfinished: [],
      activities: new Map(),
    });
  }
});
