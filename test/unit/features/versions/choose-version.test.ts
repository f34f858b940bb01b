import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { AppJson } from '#protocols/marathon/types';
import { findRestoredVersions } from '../../../../src/features/rollout/internal/rollback-plan.ts';
import {
  chooseVersion,
  type History,
  interimStopText,
  type RestoreGoal,
} from '../../../../src/features/versions/choose-version.ts';
import { findPreviousVersion } from '../../../../src/features/versions/history.ts';
import { buildAppInfo, buildDestination, buildMarathonClient } from '../../../support/builders.ts';

const toVersion = (index: number) => new Date(1000 * index).toISOString();

/**
 * @param words the versions, oldest first: a command, the number of instances, and `!` if a record says that it has failed
 * @param running the indexes of the versions whose tasks run and are healthy
 */
function createHistory(words: string, running: number[] = [], adapt = (app: AppJson, _index: number) => app): History {
  const list = words.split(' ');
  const versions = list.map((word, i) => {
    const app = { id: '/web', cmd: word[0], instances: Number(word[1]), version: toVersion(i) } as AppJson;
    return adapt(app, i);
  });
  const tasks = running.map((i) => ({ id: `task-${i}`, state: 'TASK_RUNNING', version: toVersion(i) }));
  return {
    workload: buildAppInfo({ ...versions.at(-1), tasks }),
    versions: versions.toReversed(),
    failureOf: ({ version }) => (list[Date.parse(version) / 1000]!.endsWith('!') ? 'crashed' : undefined),
  };
}

function choose(history: History, goal: RestoreGoal = { kind: 'rollback' }): string | undefined {
  const restored = chooseVersion(history, goal).restored as AppJson | undefined;
  return restored && `${restored.cmd}${restored.instances}`;
}

describe('a rollback', () => {
  it.each([
    ['takes the previous definition', 'a1 b1', 'a1'],
    ["passes over a scaling, and keeps today's number", 'a1 b1 b3', 'a3'],
    ['passes over a restart', 'a1 b1 b1', 'a1'],
    ['passes over a failed version', 'a1 b1! c1', 'a1'],
    ['passes over the scaling of a failed version', 'a1 b1! b0 c1', 'a1'],
    ['goes further back after a rollback', 'a1 b1 c1 b1', 'a1'],
    ['goes further back after a rollback and a scaling', 'a1 b1 c1 b1 b2', 'a2'],
    ['goes further back after an undone failure', 'a1 b1 c1! b1', 'a1'],
    ['stays near if the definition repeats one that has failed', 'a1 b1! a1 c1 b1', 'c1'],
    ['ends at the first definition', 'a1 b1 a1', undefined],
    ['finds nothing if all others have failed', 'a1! b1', undefined],
  ])('%s', (_, words, expected) => {
    expect(choose(createHistory(words))).toBe(expected);
  });

  it('takes the number of instances from before a stop that was meant for a moment', async () => {
    const { workload, versions } = createHistory('a2 b2 b0');
    const marathon = buildMarathonClient({
      versions: async () => versions.map(({ version }) => version),
      version: async (_, wanted) => versions.find(({ version }) => version === wanted),
      activity: async () => undefined,
      appsWithTasks: async () => [workload],
      pods: async () => [],
    });
    const listSeenFailures = () => [{ version: toVersion(2), failure: interimStopText }];
    const { restored } = await findPreviousVersion({ ...marathon, listSeenFailures }, workload);
    expect(restored).toMatchObject({ cmd: 'a', instances: 2 });

    const failedVersions = { list: () => listSeenFailures().map((each) => ({ ...each, app: '/web' })) };
    const destination = buildDestination({ marathon, failedVersions });
    const before = { definitions: new Map([['/web', versions[0]!]]), unfinishedIds: [] };
    const undone = await findRestoredVersions(destination, ['/web'], before);
    expect(undone.versions.get('/web')).toMatchObject({ cmd: 'b', instances: 2 });
  });

  it('passes over an upgrade that has left the tasks before it running', () => {
    expect(choose(createHistory('a1 b1 c1', [0]))).toBe('a1');
  });

  it('takes an upgrade that has a working task beside an older one', () => {
    expect(choose(createHistory('a2 b2 c2', [0, 1]))).toBe('b2');
  });

  it("goes on from a version that another client's cancellation has stamped as the oldest", () => {
    const history = createHistory('b1 a1 b1 c1');
    expect(choose({ ...history, workload: buildAppInfo(history.versions.at(-1) as AppJson) })).toBe('a1');
  });

  it.each([
    ['goes further back if the last one could only restore the definition', [1, 2, 3, 3], 'a1'],
    ['stays near if an earlier definition was deployed with other files', [1, 2, 3, 4], 'c1'],
  ])('of an app in a folder %s', (_, commits, expected) => {
    const addSource = (app: AppJson, i: number) => ({
      ...app,
      env: { DIR: '/src' },
      labels: { 'devcluster.folder': '/src', 'devcluster.commit': `c0ffee${commits[i]}` },
    });
    expect(choose(createHistory('a1 b1 c1 b1', [], addSource))).toBe(expected);
  });

  it('never returns to a definition, nor takes a failed one, however often it is repeated', async () => {
    const word = fc.tuple(fc.constantFrom(...'abcd'), fc.integer({ min: 1, max: 3 }), fc.constantFrom('', '', '!'));
    await fc.assert(
      fc.property(fc.array(word, { minLength: 1, maxLength: 8 }), (drawn) => {
        const words = drawn.map((parts) => parts.join(''));
        const visited: string[] = [];
        for (let next: string | undefined; (next = choose(createHistory(words.join(' ')))); words.push(next)) {
          expect(visited).not.toContain(next);
          expect(words.some((each) => each[0] === next![0] && !each.endsWith('!'))).toBe(true);
          expect(next[1]).toBe(words.at(-1)![1]);
          visited.push(next);
        }
      }),
    );
  });
});

describe('an undo', () => {
  it.each([
    ['restores the number of instances', 'a1 a3 b2', [], 'a3'],
    ['reverts a scaling', 'a1 a5', [], 'a1'],
    ['keeps the definition of a restart', 'a1 b1 b1', [], 'b1'],
    ['passes over a failed version', 'a2 b1! c1', [], 'a2'],
    ['passes over an upgrade that never finished', 'a2 b1 c1', [0], 'a2'],
    ['finds nothing if no version has worked', 'a1! b1', [], undefined],
  ])('%s', (_, words, running, expected) => {
    const history = createHistory(words, running);
    expect(choose(history, { kind: 'undo', replaced: history.versions[1]!.version })).toBe(expected);
  });

  it('names a failed version once, although it was scaled', () => {
    const { skipped } = chooseVersion(createHistory('a1 b1! b0 c1'), { kind: 'undo', replaced: toVersion(2) });
    expect(skipped).toEqual([{ version: toVersion(1), failure: 'crashed' }]);
  });
});
