// Which apps `deploy --watch` deploys while others are broken. The tests supply the plans, and end the deployments themselves.

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { untilAborted } from '#support/async/promises';
import { DevclusterError } from '#support/errors';
import type { Json } from '#support/values/map-strings';
import { allApps, toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { noProjectPaths } from '../../../../src/features/definitions/file-scope.ts';
import type { PlannedDeployment } from '../../../../src/features/deploy/types.ts';
import type { AppProgress } from '../../../../src/features/rollout/app-progress.ts';
import type { Deployed } from '../../../../src/features/rollout/run-deployment.ts';
import type { SaveReport } from '../../../../src/features/watch/front.ts';
import { listAppFiles } from '../../../../src/features/watch/internal/app-files.ts';
import { updateSaveState } from '../../../../src/features/watch/internal/app-states.ts';
import { decideSave } from '../../../../src/features/watch/internal/decide-save.ts';
import { planMembers } from '../../../../src/features/watch/internal/member-plans.ts';
import {
  addSave,
  createRolloutReporter,
  reportRollouts,
} from '../../../../src/features/watch/internal/rollout-reports.ts';
import { createSchedule, listAttempts, type Rollout } from '../../../../src/features/watch/internal/schedule.ts';
import { createScheduler } from '../../../../src/features/watch/internal/scheduler.ts';
import { mayRunJobs } from '../../../../src/features/watch/internal/turns.ts';
import type { SaveState } from '../../../../src/features/watch/save-state.ts';
import { buildRequest } from '../../../support/planned-batches.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The content of each folder's marathon.json. An app whose command names its folder runs from it. */
type Project = Record<string, object>;

const app = (name: string, fields = {}) => ({ id: `/${name}`, cmd: `/p/${name}/run`, ...fields });
const createCrash = (app: string, code = 'DEPLOYMENT_FAILED') =>
  new DevclusterError('deployment', code as 'DEPLOYMENT_FAILED', 'crashed', {
    details: { deployment: 'd', version: '2020-01-01', troubles: [{ app, kind: 'ended' }] },
  });
const builds = { context: { cwd: '/p' }, images: [], names: new Map() } as unknown as Parameters<
  typeof listAppFiles
>[1];

/** Each action returns the deployments that it has started or stopped, and what it has printed. */
function startWatch(project: Project, { local = {}, jobOf = '' } = {}) {
  const log: string[] = [];
  const stored = new Map<string, string>();
  const deployments = new Map<string, PromiseWithResolvers<void> & { rollout: Rollout }>();
  const recoveries = new Map<string, PromiseWithResolvers<void>>();
  const reporter = createRolloutReporter((text) => log.push(text));
  let shownState = {};
  const state: SaveState = { apps: new Map(), onChange: () => void (shownState = Object.fromEntries(state.apps)) };
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const scheduler = createScheduler(createSchedule(), {
    signal: stop.signal,
    async deploy(rollout, signal): Promise<Deployed> {
      const deployment = { ...Promise.withResolvers<void>(), rollout };
      const ids: string[] = [];
      const members = listAttempts(scheduler.schedule, rollout.keys);
      // With `jobOf`, a rollout gets no further than that app's job.
      scheduler.dispatch({
        rollout: rollout.id,
        ...(jobOf ? { kind: 'preparing', app: jobOf } : { kind: 'sending', now: new Date() }),
      });
      const actions = members.flatMap(({ plan, goal }) => {
        if (plan.kind === 'group') return plan.changes.map(({ id }) => `remove ${id}`);
        ids.push(plan.id);
        if (!jobOf) stored.set(plan.id, JSON.stringify(plan.definition));
        deployments.set(plan.id, deployment);
        return `${goal === 'deploy' ? 'send' : goal} ${plan.id}`;
      });
      for (const { plan } of members) if (plan.kind === 'group') for (const { id } of plan.changes) stored.delete(id);
      if (actions.length > 0) log.push(actions.join(' + '));
      if (ids.length > 0)
        await untilAborted(deployment.promise, signal).finally(() => signal.aborted && log.push(`stop ${ids}`));
      return { id: 'd', version: '', state: 'success', apps: ids, seconds: 1 };
    },
    waitForRecovery: ({ plan: { id } }, signal) =>
      untilAborted(recoveries.set(id, Promise.withResolvers<void>()).get(id)!.promise, signal),
    reportError: (error) => log.push(`error: ${(error as Error).message}`),
    onChange(schedule) {
      updateSaveState(state, schedule);
      reportRollouts(reporter, schedule);
    },
  });
  const report = {
    onDeployed(_: unknown, roots: string[], changes: { id: string; change: string }[]) {
      log.push(`✔ ${roots.join(', ')}`);
      reportedChanges.push(...changes.map(({ id, change }) => `${change} ${id}`));
    },
    listsUnchanged: true,
    onRunning() {},
    onFinished: (outcomes: { apps: string[] }[]) => events.push(...outcomes.map(({ apps }) => apps)),
  } as unknown as SaveReport;
  const events: string[][] = [];
  const reportedChanges: string[] = [];
  const wait = (ms = 0) => vi.advanceTimersByTimeAsync(ms).then(() => log.splice(0));
  const read = () =>
    Object.entries(project).map(([folder, document]) => ({
      ...toDefinitions(`${folder}/marathon.json`, document as Json),
      sources: `/p/${folder}`,
    }));
  /** @param unplanned the apps whose definitions or builds fail, each in a file of its own */
  const save = (files: string[], changed: Project = {}, unplanned: string[] = []) => {
    const saved = decideSave(
      files.map((name) => ({ path: `/p/${name}`, name, isSettings: false, liveIds: [], isIgnored: false })),
      listAppFiles(read(), builds, noProjectPaths),
    );
    Object.assign(project, changed);
    scheduler.dispatch({ kind: 'saved', saved });
    const definitions = read().filter((file) => !allApps(file).some(({ id }) => unplanned.includes(id)));
    const changes = definitions.flatMap(allApps).map(({ id, definition }) => ({
      id,
      change: stored.get(id) === JSON.stringify({ ...definition, id }) ? 'none' : 'update',
    }));
    // The planner replaces the apps whose tasks run a saved file.
    const outdatedIds = [...scheduler.schedule.outdatedIds];
    for (const each of changes) if (outdatedIds.includes(each.id)) each.change = 'update';
    const definedIds = [...changes.map(({ id }) => id), ...unplanned];
    const removals = [...stored.keys()]
      .filter((id) => !definedIds.includes(id))
      .map((id) => ({ id, change: 'remove' }));
    const all = [...changes, ...removals] as PlannedDeployment['changes'];
    const steps = all.map((each) => ({ ...each, isForSave: outdatedIds.includes(each.id) }));
    const request = buildRequest(definitions, {
      steps,
      prepare: local?.prepare,
      facts: local?.parallel ? {} : undefined,
    });
    const planned = { ...request, definitions, changes: all, images: [] };
    const errors = { files: new Map(), apps: new Map(unplanned.map((id) => [id, 'invalid'])) };
    const plans = planMembers(planned, unplanned);
    const { schedule } = scheduler;
    const confirmUnchanged = async () => ({ apps: [] }) as unknown as Deployed;
    addSave(reporter, schedule, { number: schedule.save, report, hasErrors: false, confirmUnchanged });
    scheduler.dispatch({ kind: 'planned', plan: { plans, saved, errors, unknownIds: new Set() } });
    return wait();
  };
  /** Ends the deployment that has this app. */
  const succeed = (id: string) => {
    deployments.get(id)!.resolve();
    return wait();
  };
  const fail = (id: string, error: Error = createCrash(id)) => {
    deployments.get(id)!.reject(error);
    return wait();
  };
  const failJob = (id: string) => fail(id, new Error('the job has failed'));
  const observe = (apps: Record<string, AppProgress>) => {
    const { rollout } = deployments.get(Object.keys(apps)[0]!)!;
    scheduler.dispatch({ kind: 'progressed', rollout: rollout.id, apps: new Map(Object.entries(apps)) });
    return wait();
  };
  const recover = (id: string) => {
    recoveries.get(id)!.resolve();
    return wait();
  };
  return {
    save,
    succeed,
    fail,
    failJob,
    observe,
    recover,
    wait,
    events,
    reportedChanges,
    stored,
    readState: () => shownState,
    mayRunJobs: (id: string) => mayRunJobs(scheduler.schedule, deployments.get(id)!.rollout),
  };
}

describe('apps in files of their own', () => {
  it("deploys the next file after a failure, and leaves the broken app alone at that file's saves", async () => {
    const { save, succeed, fail, readState } = startWatch({ api: app('api'), web: app('web') });
    expect(await save([])).toEqual(['send /api']);
    expect(await fail('/api')).toEqual(['error: crashed', 'send /web']);
    await succeed('/web');
    expect(await save(['web/run'])).toEqual(['restart /web']);
    expect(readState()).toEqual({
      '/api': { phase: 'failed', error: createCrash('/api') },
      '/web': { phase: 'deploying' },
    });
    expect(await succeed('/web')).toEqual(['✔ /web']);
  });

  it('neither waits for a hanging app nor restarts it, and reports its failure in the end', async () => {
    const { save, succeed, fail } = startWatch({ api: app('api'), web: app('web') });
    await save([]);
    expect(await save(['web/run'])).toEqual(['restart /web']);
    expect(await succeed('/web')).toEqual(['✔ /web']);
    expect(await fail('/api')).toEqual(['error: crashed']);
  });

  it('waits again for a slow app after a timeout, and keeps its task', async () => {
    const { save, observe, fail } = startWatch({ api: app('api') });
    await save([]);
    await observe({ '/api': 'starting' });
    await fail('/api', createCrash('/api', 'DEPLOYMENT_TIMEOUT'));
    expect(await save(['api/marathon.json'])).toEqual(['send /api']);
  });

  it.each(['api/marathon.json', 'api/run'])('restarts a broken app when %s is saved unchanged', async (file) => {
    const { save, succeed, fail, readState } = startWatch({ api: app('api') });
    await save([]);
    await fail('/api');
    expect(await save([file])).toEqual(['restart /api']);
    await succeed('/api');
    expect(readState()).toEqual({});
  });

  it('keeps the order of the files however slow an app is, and says whose turn it is', async () => {
    const { save, succeed, observe, wait, events, readState } = startWatch({ db: app('db'), web: app('web') });
    await save([]);
    await observe({ '/db': 'starting' });
    expect(await wait(600_000)).toEqual([]);
    expect(readState()).toEqual({ '/db': { phase: 'deploying' }, '/web': { phase: 'held', waitsFor: '/db' } });
    expect(await succeed('/db')).toEqual(['✔ /db', 'send /web']);
    expect(events).toEqual([]);
    await succeed('/web');
    expect(events).toEqual([['/db'], ['/web']]);
  });

  it('keeps the order when the earlier file is saved again', async () => {
    const { save, succeed, events } = startWatch({ db: app('db'), web: app('web') });
    await save([]);
    expect(await save(['db/run'])).toEqual(['stop /db', 'restart /db']);
    await succeed('/db');
    expect(events).toEqual([]);
    await succeed('/web');
    expect(events).toEqual([['/db'], ['/web']]);
  });

  it('goes on at the first crash, and has no event for that save', async () => {
    const { save, succeed, fail, observe, events } = startWatch({ api: app('api'), web: app('web') });
    await save([]);
    expect(await observe({ '/api': 'broken' })).toEqual(['send /web']);
    expect(await succeed('/web')).toEqual(['✔ /web']);
    await fail('/api');
    expect(events).toEqual([]);
  });

  it('has an event for each file, in their order, if only one has changed', async () => {
    const { save, succeed, events } = startWatch({ api: app('api'), web: app('web') });
    await save([]);
    await succeed('/api');
    await succeed('/web');
    await save(['web/run']);
    await succeed('/web');
    expect(events.slice(2)).toEqual([[], ['/web']]);
  });

  it('fails a save without changes if its app has begun to crash', async () => {
    const { save, succeed, fail, events } = startWatch({ api: app('api') });
    await save([]);
    await succeed('/api');
    expect(await save(['api/marathon.json'])).toEqual(['confirm /api']);
    expect(await fail('/api')).toEqual(['error: crashed']);
    expect(events).toHaveLength(1);
  });

  it("doesn't show an app that already runs as deploying at the start", async () => {
    const { save, succeed, stored, readState } = startWatch({ api: app('api') });
    stored.set('/api', JSON.stringify(app('api')));
    await save([]);
    expect(readState()).toEqual({});
    expect(await succeed('/api')).toEqual(['✔ /api']);
  });

  it('stops following an app that has left the definitions', async () => {
    const { save, readState } = startWatch({ api: app('api') });
    await save([]);
    expect(await save(['api/marathon.json'], { api: app('other') })).toEqual(['stop /api', 'send /other']);
    expect(readState()).toEqual({ '/other': { phase: 'deploying' } });
  });
});

describe('an app that depends on a broken one', () => {
  const createProject = () => ({ api: app('api'), web: app('web', { dependencies: ['/api'] }) });
  const heldNote = '/web waits for /api, and is deployed once that runs';

  it('waits until that one is fixed', async () => {
    const { save, succeed, fail, readState } = startWatch(createProject());
    await save([]);
    expect(await fail('/api')).toEqual(['error: crashed', heldNote]);
    expect(readState()).toMatchObject({ '/web': { phase: 'held', waitsFor: '/api' } });
    await save(['api/run']);
    expect(await succeed('/api')).toEqual(['✔ /api', 'send /web']);
  });

  it('is deployed when that one recovers by itself', async () => {
    const { save, fail, recover, readState } = startWatch(createProject());
    await save([]);
    await fail('/api');
    expect(await recover('/api')).toEqual(['✔ /api', 'send /web']);
    expect(readState()).toEqual({ '/web': { phase: 'deploying' } });
  });

  it("keeps a save of its sources while that one's definition is invalid", async () => {
    const { save, succeed } = startWatch(createProject());
    await save([]);
    await succeed('/api');
    await succeed('/web');
    await save(['api/marathon.json'], {}, ['/api']);
    expect(await save(['web/run'], {}, ['/api'])).toEqual([heldNote]);
    await save(['api/marathon.json']);
    expect(await succeed('/api')).toEqual(['restart /web']);
  });

  it('waits for an indirect dependency too', async () => {
    const { save, succeed, fail } = startWatch({ ...createProject(), front: app('front', { dependencies: ['/web'] }) });
    await save([]);
    for (const id of ['/api', '/web', '/front']) await succeed(id);
    await save(['api/run', 'front/run']);
    expect(await fail('/api')).toContain('/front waits for /api, and is deployed once that runs');
  });

  it('is retried when its dependency has been deployed anew', async () => {
    const { save, succeed, fail } = startWatch(createProject());
    await save([]);
    await succeed('/api');
    await fail('/web');
    await save(['api/run']);
    expect(await succeed('/api')).toEqual(['✔ /api', 'restart /web']);
  });
});

describe.each([
  ['file', (apps: object[]) => apps, '/shop/api, /shop/web'],
  ['group', (apps: object[]) => ({ id: '/shop', apps }), '/shop'],
])('apps that share a %s', (_, combine, roots) => {
  const define = (cmd: string, fields = {}) => ({
    shop: combine([
      { id: '/shop/api', cmd: 'api' },
      { id: '/shop/web', cmd, ...fields },
    ]),
  });
  const file = ['shop/marathon.json'];

  it('have one deployment, one line and one event, even if one is slow or depends on the other', async () => {
    const { save, succeed, observe, wait, events } = startWatch(define('one', { dependencies: ['/shop/api'] }));
    expect(await save([])).toEqual(['send /shop/api + send /shop/web']);
    await observe({ '/shop/api': 'up', '/shop/web': 'starting' });
    expect(await wait(600_000)).toEqual([]);
    expect(await succeed('/shop/api')).toEqual([`✔ ${roots}`]);
    expect(events).toEqual([['/shop/api', '/shop/web']]);
  });

  it('retry the broken one only at a save that changes no other', async () => {
    const { save, succeed, fail, events } = startWatch(define('one'));
    await save([]);
    expect(await fail('/shop/api')).toEqual(['error: crashed', 'follow /shop/web']);
    expect(await succeed('/shop/web')).toEqual(['✔ /shop/web']);
    expect(events).toEqual([]);
    expect(await save(file, define('two'))).toEqual(['send /shop/web']);
    await succeed('/shop/web');
    expect(await save(file)).toEqual(['restart /shop/api + confirm /shop/web']);
  });

  it("don't wait for one that hangs, whose failure is still reported", async () => {
    const { save, succeed, fail } = startWatch(define('one'));
    await save([]);
    expect(await save(file, define('two'))).toEqual(['stop /shop/api,/shop/web', 'follow /shop/api', 'send /shop/web']);
    expect(await succeed('/shop/web')).toEqual(['✔ /shop/web']);
    expect(await fail('/shop/api')).toEqual(['error: crashed']);
  });

  it("don't hold up a later save that depends on the one that runs", async () => {
    const { save, observe } = startWatch({ ...define('one'), front: app('front', { dependencies: ['/shop/web'] }) });
    await save([]);
    expect(await observe({ '/shop/api': 'starting', '/shop/web': 'up' })).toEqual([]);
    expect(await save(['front/run'])).toEqual(['restart /front']);
  });

  it('start one anew that Marathon has queued behind the broken one', async () => {
    const { save, fail, observe } = startWatch(define('one'));
    await save([]);
    await observe({ '/shop/api': 'broken', '/shop/web': 'queued' });
    expect(await fail('/shop/api')).toEqual(['error: crashed', 'restart /shop/web']);
  });

  it('stay rolled back together, until the next save leaves the broken one out', async () => {
    const { save, fail, events, readState } = startWatch(define('one'));
    await save([]);
    expect(await fail('/shop/api', createCrash('/shop/api', 'ROLLED_BACK'))).toEqual(['error: crashed']);
    expect(readState()).toMatchObject({ '/shop/web': { phase: 'held', waitsFor: '/shop/api' } });
    expect(events).toEqual([]);
    expect(await save(file, define('two'))).toEqual(['send /shop/web']);
  });

  it("aren't deployed without another's failed job", async () => {
    const local = { prepare: [{ app: '/shop/api', run: 'migrate' }] };
    const { save, failJob } = startWatch(define('one'), { local, jobOf: '/shop/api' });
    await save([]);
    await failJob('/shop/api');
    expect(await save(file, define('two'))).toEqual(['send /shop/api + send /shop/web']);
  });

  it('have an event that names the app of the latest save, if an earlier one ends with it', async () => {
    const { save, succeed, events } = startWatch({ ...define('one'), last: app('last') });
    await save([]);
    await save([...file, 'last/run'], define('two'));
    for (const id of ['/shop/web', '/shop/api', '/last']) await succeed(id);
    expect(events[0]).toEqual(['/shop/web']);
  });

  it("are held back by one's job, and deployed together when that is retried", async () => {
    const { save, failJob } = startWatch(define('one'), { jobOf: '/shop/web' });
    await save([]);
    expect(await failJob('/shop/web')).toEqual(['error: the job has failed']);
    expect(await save(file, define('two'))).toEqual(['send /shop/api + send /shop/web']);
  });
});

describe('an app that has left its group', () => {
  const define = (...names: string[]) => ({ shop: { id: '/shop', apps: names.map((id) => ({ id, cmd: 'serve' })) } });
  const file = ['shop/marathon.json'];
  const keptNote = 'not removed while a definition or an app is broken: /shop/old';

  it("is removed by the deployment of the group's other changes", async () => {
    const { save, succeed } = startWatch(define('old'));
    await save([]);
    await succeed('/shop/old');
    expect(await save(file, define('new'))).toEqual(['remove /shop/old + send /shop/new']);
  });

  it('stays while another app is refused, since that may be its new name', async () => {
    const { save, succeed } = startWatch({ ...define('api', 'old'), other: app('other') });
    await save([]);
    await succeed('/shop/api');
    await succeed('/other');
    expect(await save(file, define('api'), ['/other'])).toEqual([keptNote]);
    expect(await save(['other/marathon.json'])).toContain('remove /shop/old');
  });

  it("isn't removed if it has returned meanwhile", async () => {
    const { save, succeed, fail, recover, reportedChanges } = startWatch(define('api', 'old'));
    await save([]);
    await fail('/shop/api');
    await succeed('/shop/old');
    await save(file, define('api'));
    await save([], define('api', 'old'));
    await recover('/shop/api');
    await succeed('/shop/old');
    expect(reportedChanges).not.toContain('remove /shop/old');
  });

  it('stays until a failed member runs', async () => {
    const { save, succeed, fail, recover } = startWatch(define('api', 'old'));
    await save([]);
    await fail('/shop/api');
    await succeed('/shop/old');
    expect(await save(file, define('api'))).toEqual([keptNote]);
    expect(await recover('/shop/api')).toContain('remove /shop/old');
  });
});

describe('apps that start together', () => {
  const local = { parallel: true, prepare: [{ app: '/web', run: 'migrate' }] };

  it('keeps a later file back while a job may be due, and that job until the earlier files run', async () => {
    const project = { db: app('db'), web: app('web'), worker: app('worker') };
    const { save, succeed, mayRunJobs } = startWatch(project, { local, jobOf: '/web' });
    expect(await save([])).toEqual(['send /db', 'send /web']);
    expect(mayRunJobs('/web')).toBe(false);
    await succeed('/db');
    expect(mayRunJobs('/web')).toBe(true);
  });

  it("starts a later file once the job's app is sent", async () => {
    const { save } = startWatch({ web: app('web'), worker: app('worker') }, { local });
    expect(await save([])).toEqual(['send /web', 'send /worker']);
  });

  it('keeps a job behind a slow earlier app, also if its own app has waited for a later save', async () => {
    const project = { cache: app('cache'), db: app('db'), web: app('web', { dependencies: ['/cache'] }) };
    const { save, succeed, mayRunJobs } = startWatch(project, { local });
    await save([]);
    await save(['cache/run']);
    expect(await succeed('/cache')).toContain('send /web');
    expect(mayRunJobs('/web')).toBe(false);
  });
});
