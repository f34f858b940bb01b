// Which apps `deploy --watch` deploys while others are broken. The tests supply the plans, and end the deployments themselves.
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { allApps, toDefinitions } from '../../../../src/features/definitions/definition.ts';
import type { PlannedDeployment } from '../../../../src/features/deploy/types.ts';
import type { Deployed } from '../../../../src/features/deployments/run-deployment.ts';
import type { SaveReport } from '../../../../src/features/watch/front.ts';
import { attributeSavedFiles, listAppFiles } from '../../../../src/features/watch/internal/app-files.ts';
import { updateSaveState } from '../../../../src/features/watch/internal/app-states.ts';
import { planRollouts } from '../../../../src/features/watch/internal/rollout-plans.ts';
import {
  addSave,
  createRolloutReporter,
  reportRollouts,
} from '../../../../src/features/watch/internal/rollout-reports.ts';
import { applyPlan, beginSave, createSchedule } from '../../../../src/features/watch/internal/schedule.ts';
import { advance, createScheduler } from '../../../../src/features/watch/internal/scheduler.ts';
import type { SaveState } from '../../../../src/features/watch/save-state.ts';
import { type Resolvers, untilAborted, withResolvers } from '../../../../src/support/async/promises.ts';
import { DevclusterError } from '../../../../src/support/errors.ts';
import type { Json } from '../../../../src/support/values/map-strings.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The content of each folder's marathon.json. An app whose command names its folder runs from it. */
type Project = Record<string, object>;

const app = (name: string, fields = {}) => ({ id: `/${name}`, cmd: `/p/${name}/run`, ...fields });
const crash = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'crashed', {
  details: { deployment: 'd', version: '2020-01-01' },
});
const builds = { context: { cwd: '/p' }, images: [], names: new Map() } as unknown as Parameters<
  typeof listAppFiles
>[1];

/** Each action returns the deployments that it has started or stopped, and what it has printed. */
function startWatch(project: Project) {
  const log: string[] = [];
  const stored = new Map<string, string>();
  const [deployments, recoveries] = [new Map<string, Resolvers<Deployed>>(), new Map<string, Resolvers<void>>()];
  const schedule = createSchedule();
  const reporter = createRolloutReporter(schedule, (text) => log.push(text));
  let shownState = {};
  const state: SaveState = { apps: new Map(), onChange: () => void (shownState = Object.fromEntries(state.apps)) };
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const scheduler = createScheduler(schedule, {
    signal: stop.signal,
    async deploy(rollout, signal) {
      const { id, kind, definition } = rollout.plan;
      if (kind === 'group') return { id: 'd', version: '', state: 'success', apps: [], seconds: 0 };
      log.push(`${rollout.needsRestart ? 'restart' : 'send'} ${id}`);
      stored.set(id, JSON.stringify(definition));
      rollout.isSubmitted = true;
      deployments.set(id, withResolvers());
      return untilAborted(deployments.get(id)!.promise, signal).finally(() => signal.aborted && log.push(`stop ${id}`));
    },
    waitForRecovery: ({ id }, signal) => untilAborted(recoveries.set(id, withResolvers()).get(id)!.promise, signal),
    reportError: (error) => log.push(`error: ${(error as Error).message}`),
    onChange() {
      updateSaveState(state, schedule, {});
      reportRollouts(reporter);
    },
  });
  const report = {
    onDeployed: (_: unknown, roots: string[]) => log.push(`✔ ${roots.join(', ')}`),
    onRunning() {},
    onFinished: (outcomes: { apps: string[] }[]) => events.push(...outcomes.map(({ apps }) => apps)),
  } as unknown as SaveReport;
  const events: string[][] = [];
  const wait = (ms = 0) => vi.advanceTimersByTimeAsync(ms).then(() => log.splice(0));
  const read = () =>
    Object.entries(project).map(([folder, document]) => ({
      ...toDefinitions(`${folder}/marathon.json`, document as Json),
      sources: `/p/${folder}`,
    }));
  /** @param unplanned the apps whose definitions or builds fail, each in a file of its own */
  const save = (files: string[], changed: Project = {}, unplanned: string[] = []) => {
    const saved = attributeSavedFiles(
      listAppFiles(read(), builds),
      files.map((file) => `/p/${file}`),
      new Set(),
    );
    Object.assign(project, changed);
    beginSave(schedule, saved);
    advance(scheduler);
    const definitions = read().filter((file) => !allApps(file).some(({ id }) => unplanned.includes(id)));
    const changes = definitions.flatMap(allApps).map(({ id, definition }) => ({
      id,
      change: stored.get(id) === JSON.stringify({ ...definition, id }) ? 'none' : 'update',
    }));
    const planned = { definitions, changes, images: [] } as unknown as PlannedDeployment;
    const plans = planRollouts(planned, { missingIds: unplanned, hasAllFiles: true });
    applyPlan(schedule, {
      plans,
      saved,
      planErrors: new Map(unplanned.map((id) => [id, 'invalid'])),
      unknownIds: new Set(),
    });
    addSave(reporter, { number: schedule.save, report, retries: new Set() });
    advance(scheduler);
    return wait();
  };
  const succeed = (id: string) => {
    deployments.get(id)!.resolve({ id: 'd', version: '', state: 'success', apps: [id], seconds: 1 });
    return wait();
  };
  const fail = (id: string) => {
    deployments.get(id)!.reject(crash);
    return wait();
  };
  const recover = (id: string) => {
    recoveries.get(id)!.resolve();
    return wait();
  };
  return { save, succeed, fail, recover, wait, events, readState: () => shownState };
}

describe('apps in files of their own', () => {
  it("deploys the next file after a failure, and leaves the broken app alone at that file's saves", async () => {
    const { save, succeed, fail, readState } = startWatch({ api: app('api'), web: app('web') });
    expect(await save([])).toEqual(['send /api']);
    expect(await fail('/api')).toEqual(['error: crashed', 'send /web']);
    await succeed('/web');
    expect(await save(['web/run'])).toEqual(['restart /web']);
    expect(readState()).toEqual({ '/api': { phase: 'failed', error: crash }, '/web': { phase: 'deploying' } });
    expect(await succeed('/web')).toEqual(['✔ /web']);
  });

  it('neither waits for a hanging app nor restarts it, and reports its failure in the end', async () => {
    const { save, succeed, fail, wait } = startWatch({ api: app('api'), web: app('web') });
    await save([]);
    expect(await wait(10_000)).toEqual(['send /web']);
    expect(await succeed('/web')).toEqual(['✔ /web']);
    expect(await save(['web/run'])).toEqual(['restart /web']);
    expect(await succeed('/web')).toEqual(['✔ /web']);
    expect(await fail('/api')).toEqual(['error: crashed']);
  });

  it.each(['api/marathon.json', 'api/run'])('restarts a broken app when %s is saved unchanged', async (file) => {
    const { save, succeed, fail, readState } = startWatch({ api: app('api') });
    await save([]);
    await fail('/api');
    expect(await save([file])).toEqual(['restart /api']);
    await succeed('/api');
    expect(readState()).toEqual({});
  });

  it('retries an app that has failed while a slow file before it was starting', async () => {
    const { save, succeed, fail, wait } = startWatch({ db: app('db'), web: app('web') });
    await save([]);
    await wait(10_000);
    await fail('/web');
    expect(await succeed('/db')).toEqual(['✔ /db', 'restart /web']);
  });

  it('holds the events back until a slow app of the same save runs', async () => {
    const { save, succeed, wait, events } = startWatch({ db: app('db'), web: app('web') });
    await save([]);
    await wait(10_000);
    await succeed('/web');
    expect(events).toEqual([]);
    await succeed('/db');
    expect(events).toEqual([['/db'], ['/web']]);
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
    expect(await save(['api/marathon.json'])).toEqual(['restart /web']);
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
  const define = (cmd: string) => ({
    shop: combine([
      { id: '/shop/api', cmd: 'api' },
      { id: '/shop/web', cmd },
    ]),
  });

  it('have one line and one event while all of them run', async () => {
    const { save, succeed, events } = startWatch(define('one'));
    expect(await save([])).toEqual(['send /shop/api', 'send /shop/web']);
    expect(await succeed('/shop/web')).toEqual([]);
    expect(await succeed('/shop/api')).toEqual([`✔ ${roots}`]);
    expect(events).toEqual([['/shop/api', '/shop/web']]);
  });

  it('retry the broken one only at a save that changes no other', async () => {
    const { save, succeed, fail } = startWatch(define('one'));
    await save([]);
    await fail('/shop/api');
    expect(await succeed('/shop/web')).toEqual(['✔ /shop/web']);
    expect(await save(['shop/marathon.json'], define('two'))).toEqual(['send /shop/web']);
    await succeed('/shop/web');
    expect(await save(['shop/marathon.json'])).toEqual(['restart /shop/api']);
  });
});
