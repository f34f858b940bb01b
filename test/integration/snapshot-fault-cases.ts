// Chooses at which steps of `snapshot save` and `restore` the tests cause which faults.
// DEVCLUSTER_TEST_SEED chooses other combinations, and DEVCLUSTER_TEST_FAULTS=all runs all of them.
import { seededRandom } from '#support/values/random';
import { shuffle } from '#support/values/shuffle';

export type Operation = 'save' | 'restore';

const faults = ['Ctrl-C', 'kill -9', 'a lost node', 'a lost leader', 'a full disk'] as const;
export type Fault = (typeof faults)[number];

export interface FaultCase {
  operation: Operation;
  step: string;
  fault: Fault;
}

const numberSteps = (kind: string, count: number) => Array.from({ length: count }, (_, i) => `${kind} ${i + 1}`);

/** The steps that pause-at-step.cjs reports for two apps with four volumes. A test keeps these lists complete. */
export const steps: Record<Operation, string[]> = {
  save: [
    ...[...numberSteps('journal', 3), ...numberSteps('stop', 2), 'journal 4', ...numberSteps('download', 4)],
    ...[...numberSteps('start', 2), 'publish 1', 'close 1', 'wait 1'],
  ],
  restore: [
    ...['journal 1', ...numberSteps('upload', 4), 'journal 2', ...numberSteps('stop', 2), 'journal 3', 'journal 4'],
    ...[...numberSteps('swap', 4), 'discard 1', ...numberSteps('start', 2), 'close 1', 'wait 1'],
  ],
};

/** A cluster needs many seconds to recover from these faults, so each operation only gets these few by default. */
const slowFaults: Fault[] = ['a lost node', 'a lost leader', 'a full disk'];

/** By default, each step gets one fault, and each operation gets every fault. */
function listCases(operation: Operation, random: () => number): FaultCase[] {
  if (process.env.DEVCLUSTER_TEST_FAULTS === 'all')
    return steps[operation].flatMap((step) => faults.map((fault) => ({ operation, step, fault })));
  return shuffle(steps[operation], random).map((step, i) => ({
    operation,
    step,
    fault: slowFaults[i] ?? (i % 2 === 0 ? 'Ctrl-C' : 'kill -9'),
  }));
}

/** Saves and restores are mixed, so that restores use the snapshots that interrupted saves have left. */
export function selectCases(...selected: Fault[]): FaultCase[] {
  const random = seededRandom(process.env.DEVCLUSTER_TEST_SEED ?? '1');
  const cases = [...listCases('save', random), ...listCases('restore', random)];
  return shuffle(cases, random).filter(({ fault }) => selected.includes(fault));
}
