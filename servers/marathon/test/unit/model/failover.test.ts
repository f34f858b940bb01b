import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { okResult } from '#protocols/marathon/definition/problem';
import type { AppDefinition } from '#protocols/marathon/types';
import { replaceTasks } from '../../../src/core/kills.ts';
import { putApp, removeApp } from '../../../src/model/group.ts';
import { createRun } from './failovers.ts';
import { makeApp } from './make.ts';

type Run = Awaited<ReturnType<typeof createRun>>;

/** A request of a user, or an event of a task. */
type Action = (
  | { do: 'put'; app: AppDefinition }
  | { do: 'remove' }
  | { do: 'kill'; wipe: boolean }
  | { do: 'fail' }
) & {
  /** After how many steps the next action comes; by default when this one has come to its end. */
  steps?: number;
};

const app = (fields: Partial<AppDefinition> = {}) =>
  makeApp('/web', { cpus: 0.5, mem: 32, cmd: 'one', instances: 2, portDefinitions: [], ...fields });

const quietSteps = 10;

/**
 * Carries out the actions one after the other. The leader ends at these steps; a request that it has not answered is
 * made again to the next one.
 */
async function play(actions: readonly Action[], ends: readonly number[], seed = 1): Promise<Run> {
  const run = await createRun(seed);
  const left = [...ends];
  let desired: AppDefinition | undefined;
  const step = async () => {
    if (run.steps > 20_000) throw new Error('there is no end to it');
    if (left[0] === undefined || run.steps < left[0]) run.step();
    else {
      left.shift();
      await run.failOver();
      return true;
    }
    expectNoTwins(run);
    return false;
  };
  const isQuiet = () => {
    const instances = [...run.marathon.instances.values()];
    const count = desired?.instances ?? 0;
    return (
      run.isIdle() &&
      run.marathon.deployments.size === 0 &&
      instances.length === count &&
      run.running().length === count &&
      instances.every(({ condition, goal }) => condition === 'Running' && goal === 'Running')
    );
  };
  for (const action of actions) {
    if (action.do === 'put' || action.do === 'remove') {
      desired = action.do === 'put' ? action.app : undefined;
      const sendRequest = () =>
        run.change({
          id: '/web',
          force: true,
          apply: (root, now) => okResult(desired ? putApp(root, desired, now) : removeApp(root, '/web', now)),
        });
      for (let hasResponse = sendRequest(); !hasResponse();) if (await step()) hasResponse = sendRequest();
    } else if (action.do === 'kill') {
      const victims = [...run.marathon.instances.values()].slice(0, 1);
      run.act((marathon) => replaceTasks(marathon, victims, action.wipe));
    } else {
      const task = run.running()[0];
      if (task) run.report(task.info.task_id.value, 'TASK_FAILED');
    }
    for (let i = 0; !isQuiet() && i < (action.steps ?? Number.POSITIVE_INFINITY); i++) await step();
  }
  while (!isQuiet()) await step();
  // What time brings must not change anything any more.
  for (let i = 0; i < quietSteps; i++) await step();
  expectOrder(run, desired);
  return run;
}

/** No instance has two tasks that run. */
function expectNoTwins(run: Run): void {
  const running = run.running().map(({ info }) => info.task_id.value.replace(/\._app\.\d+$/, ''));
  expect(new Set(running).size).toBe(running.length);
}

/** As many tasks run as are wanted, all of the last definition, each known to the leader, and nothing is left to do. */
function expectOrder({ running, marathon, documents }: Run, desired: AppDefinition | undefined): void {
  const tasks = running();
  expect(tasks.map(({ info }) => info.command?.value)).toEqual(Array(desired?.instances ?? 0).fill(desired?.cmd));
  expect([...marathon.instances.values()].map(({ task }) => task?.id).sort()).toEqual(
    tasks.map(({ info }) => info.task_id.value).sort(),
  );
  expect([...documents.kept.keys()].filter((path) => path.startsWith('deployments/'))).toEqual([]);
}

/** Plays it with a leader that ends after the first step, then after the second, … */
async function endAtEveryStep(actions: readonly Action[], from: number, launches: number): Promise<void> {
  const { steps } = await play(actions, []);
  const before = (await play(actions.slice(0, from), [])).steps;
  for (let end = before - quietSteps; end < steps - quietSteps; end++) {
    const run = await play(actions, [end]);
    expect([end, run.tasks.size]).toEqual([end, launches]);
  }
}

const start: Action = { do: 'put', app: app() };
const careful = { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 };

describe('after a failover at any step, no instance is lost or launched twice', { tags: ['slow'] }, () => {
  test('first deployment', () => endAtEveryStep([start], 0, 2));
  test('scaling up', () => endAtEveryStep([start, { do: 'put', app: app({ instances: 3 }) }], 1, 3));
  test('scaling down', () => endAtEveryStep([start, { do: 'put', app: app({ instances: 1 }) }], 1, 2));
  test('rolling upgrade', () =>
    endAtEveryStep([start, { do: 'put', app: app({ cmd: 'two', upgradeStrategy: careful }) }], 1, 4));
  test('end of a task', () => endAtEveryStep([start, { do: 'fail' }], 1, 3));
  test('removal', () => endAtEveryStep([start, { do: 'remove' }], 1, 2));
});

test('random requests, failures and failovers converge to the desired state', async () => {
  const what: fc.Arbitrary<Action> = fc.oneof(
    fc.record({
      do: fc.constant('put' as const),
      app: fc
        .record({
          instances: fc.integer({ min: 0, max: 4 }),
          cmd: fc.constantFrom('one', 'two'),
          upgradeStrategy: fc.constantFrom(careful, { minimumHealthCapacity: 1, maximumOverCapacity: 1 }),
        })
        .map(app),
    }),
    fc.constant<Action>({ do: 'remove' }),
    fc.record({ do: fc.constant('kill' as const), wipe: fc.boolean() }),
    fc.constant<Action>({ do: 'fail' }),
  );
  const action = fc.tuple(what, fc.nat(60)).map(([one, steps]): Action => ({ ...one, steps }));
  const ends = fc.array(fc.integer({ min: 0, max: 300 }), { maxLength: 6 }).map((all) => all.sort((a, b) => a - b));
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 5 }), ends, fc.nat(), async (actions, at, seed) => {
      await play(actions, at, seed);
    }),
    { numRuns: 40 },
  );
});
