// Draws projects, plans them, and runs their batches in a random interleaving. The planner of batches and the scheduler
// are real, and Marathon is a map.
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { seededRandom } from '#support/values/random';
import { allApps, toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { runBatches } from '../../../../src/features/deploy/internal/run-batches.ts';
import type { BatchRun } from '../../../../src/features/deploy/types.ts';
import { buildRequest } from '../../../support/planned-batches.ts';
import { createScriptedMarathon } from '../scripted-marathon.ts';

const firstSeed = Number(process.env.DEVCLUSTER_TEST_SEED ?? 1);
const seedCount = 300;

/** One file, with an app, a pod, or a group of two apps. */
interface DrawnFile {
  root: string;
  kind: 'app' | 'pod' | 'group';
  ids: string[];
  dependencies: DrawnFile[];
  named: DrawnFile[];
  job?: 'due' | 'done' | 'failing' | undefined;
  isUnchanged: boolean;
  fails: boolean;
}

function drawProject(random: () => number): DrawnFile[] {
  const pick = <const T>(...choices: T[]) => choices[Math.floor(random() * choices.length)]!;
  const mayFail = random() < 0.5;
  const files = Array.from({ length: pick(2, 4, 8, 12) }, (_, i): DrawnFile => {
    const [root, kind] = [`/f${i}`, pick('app', 'app', 'pod', 'group')];
    const job = kind !== 'pod' && random() < 0.25 ? pick('due', 'due', 'done', mayFail ? 'failing' : 'due') : undefined;
    const ids = kind === 'group' ? [`${root}/x`, `${root}/y`] : [root];
    const isUnchanged = random() < 0.3;
    return {
      root,
      kind,
      ids,
      dependencies: [],
      named: [],
      job,
      isUnchanged,
      fails: mayFail && !isUnchanged && random() < 0.2,
    };
  });
  // Dependencies have no cycle, since they follow the numbers. Addresses may have any.
  for (const [i, file] of files.entries()) {
    if (file.kind !== 'pod') file.dependencies = files.slice(0, i).filter(() => random() < 0.15);
    file.named = files.filter((other) => other !== file && random() < 0.1);
  }
  return files
    .map((file) => ({ file, key: random() }))
    .sort((a, b) => a.key - b.key)
    .map(({ file }) => file);
}

function planProject(files: readonly DrawnFile[], isInTurn: boolean) {
  const definitions = files.map(({ root: id, kind, dependencies: needed }) => {
    const dependencies = needed.map(({ root }) => root);
    if (kind === 'pod') return toDefinitions(id, { id, containers: [] });
    return toDefinitions(id, { id, dependencies, ...(kind === 'group' && { apps: [{ id: 'x' }, { id: 'y' }] }) });
  });
  const namedIds = new Map(files.map(({ ids, named }) => [ids[0]!, named.map((other) => other.ids.at(-1)!)]));
  return buildRequest(definitions, {
    steps: files.flatMap(({ ids, isUnchanged }) =>
      ids.map((id) => ({ id, change: isUnchanged ? 'none' : 'update' }) as const),
    ),
    prepare: files.flatMap(({ ids, job }) => (job ? { app: ids[0]!, run: 'migrate' } : [])),
    facts: isInTurn ? undefined : { namedIds },
  });
}

/** Deploys the project, and notes each time that a batch or a job starts too early. */
async function deployProject(files: readonly DrawnFile[], isInTurn: boolean, random: () => number) {
  const request = planProject(files, isInTurn);
  const order = request.batches.map(({ roots }) => files.find(({ root }) => root === roots[0])!);
  const listEarlier = (file: DrawnFile) => order.slice(0, order.indexOf(file));
  const [up, prepared] = [new Set<DrawnFile>(), new Set<DrawnFile>()];
  const tasks = new Map(files.flatMap(({ ids }) => ids.map((id) => [id, 'old'])));
  const faults: string[] = [];
  const pending: (() => void)[] = [];
  const takeTime = () => new Promise<void>((resolve) => pending.push(resolve));
  const expectUp = (what: string, needed: readonly DrawnFile[]) => {
    // An unchanged app runs already.
    for (const other of needed) if (!up.has(other) && !other.isUnchanged) faults.push(`${what} before ${other.root}`);
  };
  const runJob = async (file: DrawnFile, { turn }: BatchRun) => {
    await takeTime();
    if (file.job === 'done') return;
    if (!turn.mayRunJobs()) await turn.waitToRunJobs();
    expectUp(`the job of ${file.root}`, listEarlier(file));
    await takeTime();
    if (file.job === 'failing') throw new Error(`the job of ${file.root} fails`);
  };
  const deployBatch = async (run: BatchRun) => {
    const own = files.filter(({ root }) => run.roots.includes(root));
    for (const file of own) {
      const earlier = listEarlier(file);
      expectUp(file.root, [...file.dependencies, ...file.named.filter((other) => earlier.includes(other))]);
      for (const other of earlier)
        if (other.job && !prepared.has(other)) faults.push(`${file.root} before the job of ${other.root}`);
      if (file.job) await runJob(file, run);
      prepared.add(file);
    }
    run.turn.reach('prepared');
    await takeTime();
    run.turn.reach('stored');
    await takeTime();
    if (own.some(({ fails }) => fails)) throw new Error(`${run.roots} fails`);
    const changed = own.some(({ isUnchanged }) => isUnchanged) ? [] : allApps(run.batch).map(({ id }) => id);
    for (const id of changed) tasks.set(id, 'new');
    for (const file of own) up.add(file);
    return { id: 'd', version: 'v', seconds: 1, state: 'success' as const, apps: changed };
  };
  const apps = files.flatMap(({ root: id, kind }) => (kind === 'app' ? { id, instances: 0, tasks: [] } : []));
  const context = { progress: noProgress, signal: new AbortController().signal };
  const destination = { marathon: createScriptedMarathon({ apps }).client };
  let result: Awaited<ReturnType<typeof runBatches>> | undefined;
  const running = runBatches({ context, destination, request, options: {} } as never, deployBatch).then(
    (end) => (result = end),
  );
  let mostAtOnce = 0;
  for (await setImmediate(); !result; await setImmediate()) {
    if (pending.length === 0) throw new Error('a deadlock');
    mostAtOnce = Math.max(mostAtOnce, pending.length);
    pending.splice(Math.floor(random() * pending.length), 1)[0]!();
  }
  return { ...(await running), order, up, tasks, faults, mostAtOnce };
}

it('no batch starts before one that it waits for, and the tasks in the end are those of `parallel: false`', async () => {
  const seen = { failures: 0, moves: 0, overlaps: 0 };
  for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
    const random = seededRandom(String(seed));
    const files = drawProject(random);
    const [inTurn, together] = [await deployProject(files, true, random), await deployProject(files, false, random)];
    const label = `seed ${seed}`;
    expect([...inTurn.faults, ...together.faults], label).toEqual([]);
    expect(inTurn.mostAtOnce, label).toBe(1);
    expect(together.errors.length > 0, label).toBe(inTurn.errors.length > 0);
    if (inTurn.errors.length === 0) expect(together.tasks, label).toEqual(inTurn.tasks);
    for (const [i, file] of together.order.entries()) {
      const earlier = together.order.slice(0, i);
      // What follows a job in the list follows it in the plan.
      const jobsBefore = inTurn.order.slice(0, inTurn.order.indexOf(file)).filter(({ job }) => job);
      expect(earlier, label).toEqual(expect.arrayContaining(jobsBefore));
      const isFree = !file.job && !earlier.some(({ job }) => job);
      const needsRun = [...file.dependencies, ...file.named].every((other) => together.up.has(other));
      if (isFree && needsRun && !file.fails) expect(together.up.has(file), `${label}: ${file.root}`).toBe(true);
    }
    if (together.errors.length > 0) seen.failures++;
    if (together.order.some((file, i) => file !== inTurn.order[i])) seen.moves++;
    if (together.mostAtOnce > 1) seen.overlaps++;
  }
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(seedCount / 10);
});

it("runs no more batches at once than Marathon's limit of 100 allows", async () => {
  const files = Array.from({ length: 120 }, (_, i): DrawnFile => {
    return {
      root: `/f${i}`,
      kind: 'app',
      ids: [`/f${i}`],
      dependencies: [],
      named: [],
      isUnchanged: false,
      fails: false,
    };
  });
  const { mostAtOnce, up } = await deployProject(files, false, seededRandom('limit'));
  expect([mostAtOnce, up.size]).toEqual([64, 120]);
});
