/** @module-tag release */
import * as fc from 'fast-check';
import { test } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { goingThrough, laptopConditions } from './conditions.ts';
import { playDay } from './day.ts';
import { intercept } from './interceptions.ts';
import type { Step } from './known.ts';
import { repairBy, stopAndStart } from './nodes.ts';
import { canCreateSandbox } from './sandbox.ts';
import { slowSteps, steps } from './steps.ts';
import { trashSteps } from './trash.ts';
import type { Machine } from './user.ts';

const seconds = Number(process.env.DEVCLUSTER_CHAOS_SECONDS ?? 0);
const firstSeed = Number(process.env.DEVCLUSTER_CHAOS_SEED ?? 1);
const inDocker = process.env.DEVCLUSTER_CHAOS_RUNTIME === 'docker';

const needs = 'they need nodes as processes, root on Linux, util-linux and iproute2';
const noLaptop = skipped(!inDocker && canCreateSandbox(), 'a lost network and a full disk', needs);

/** For finding the shortest list of steps that still fails. */
const shrinkMs = 1200_000;

async function playAtRandom(machine: Machine, seed: number, choice: fc.Arbitrary<Step>[], maxCommands: number) {
  // Damage to what the nodes have stored only shows when they start again.
  const last = seconds > 0 ? [repairBy('restart')] : [];
  const commands = fc.commands(choice, { maxCommands, size: 'max' });
  const endOfShrinking = performance.now() + shrinkMs;
  const day = fc.property(commands, (all) => {
    // Later days are skipped, since an interrupted day would count as passed, and leave its cluster running.
    fc.pre(performance.now() < endOfShrinking);
    return playDay(machine, [...all, ...last]);
  });
  await fc.assert(day, { seed, numRuns: 1, plugins: [fc.unbiased()] });
}

const title = 'whatever a user does, and whichever node is lost meanwhile, the cluster has all that it was given';

if (seconds > 0)
  test(title, { timeout: 0 }, async () => {
    const machine = inDocker ? 'docker' : noLaptop ? 'process' : 'laptop';
    const choice = [...steps, ...slowSteps, ...trashSteps, ...(noLaptop ? [] : Array(12).fill(laptopConditions))];
    const end = performance.now() + seconds * 1000;
    for (let seed = firstSeed; performance.now() < end; seed++) {
      process.stdout.write(`seed ${seed}\n`);
      await playAtRandom(machine, seed, choice, 24);
    }
  });
else {
  // These short days lose nodes during a deployment and during a job.
  test.each([24, 86])(`${title}: seed %i`, { timeout: 0 }, (seed) => playAtRandom('process', seed, steps, 8));

  test('apps and pods return after a missed node, killed interceptions and a restart', { timeout: 0 }, () =>
    playDay('process', [
      stopAndStart('nothing', 'when it is missed'),
      intercept({ kind: 'data', loss: undefined, signal: 'SIGKILL' }),
      intercept({ kind: 'checked', loss: { fault: 'pause', leader: 'marathon' }, signal: 'SIGKILL' }),
      repairBy('start'),
      repairBy('restart'),
    ]),
  );

  test.skipIf(noLaptop)('a cluster recovers by itself from a lost network and a full disk', { timeout: 0 }, () =>
    playDay('laptop', [
      goingThrough('no network, then another one', 'the leaders stay'),
      goingThrough('no inodes', 'Marathon abdicates'),
    ]),
  );
}
