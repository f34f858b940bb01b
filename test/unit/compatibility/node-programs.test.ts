import { expect, it } from 'vitest';
import { thisBuild } from '#support/package/build-info';
import {
  compareProgram,
  hasIncompatiblePlan,
  mayRunIncompatibleNode,
  programOfHostRecord,
  runsIncompatibleNode,
} from '../../../src/compatibility/node-programs.ts';

const ownBuild = { version: '0.15.0', time: 2, nodes: 'own' };

it.each([
  ['0.9.0', 1, 'incompatible'],
  ['0.13.0', 1, 'incompatible'],
  ['0.13.1', 3, 'incompatible'],
  ['0.14.0', 1, 'older'],
  ['1.0.0', 3, 'newer'],
])('a node of %s with the time %i is %s', (version, time, age) => {
  expect(compareProgram({ version, time, nodes: 'other' }, ownBuild)?.age).toBe(age);
});

it("a node that doesn't report its build is incompatible", () => {
  expect(compareProgram(undefined, ownBuild)?.age).toBe('incompatible');
});

it.each([
  [{}, 'incompatible'],
  [{ program: ['node'] }, undefined],
  [{ starting: true as const }, undefined],
])('a pid file with %j shows the age %s', (fields, age) => {
  expect(programOfHostRecord({ pid: 1, startTime: '', controlSocket: '', ...fields })?.age).toBe(age);
});

it.each([
  ['running', true],
  ['paused', true],
  ['stopped', false],
  ['failed', false],
])('an incompatible unit that is %s counts: %s', (state, counts) => {
  expect(runsIncompatibleNode([{ state, other: { age: 'incompatible' } }])).toBe(counts);
});

it.each([
  ['/data/mesos-agent', true],
  ['/elsewhere', false],
])('an upstream agent in %s without a sidecar makes its plan incompatible: %j', (agentDir, isIncompatible) => {
  const units = [{ services: [{ component: 'mesos-agent', container: {} }] }];
  expect(hasIncompatiblePlan({ nodes: [{ agentDir, allocation: { dataDir: '/data' }, units }] })).toBe(isIncompatible);
});

it.each([
  ['has no stamp', {}, true],
  ['is from another build', { writtenBy: { version: '0.13.0', time: 1, nodes: 'other' } }, true],
  ['is from an unfinished `up`', { writtenBy: thisBuild(), outdatedUnits: [] }, true],
  ['is from this build', { writtenBy: thisBuild() }, false],
])('the nodes of a record that %s need a look: %j', (_, record, needsLook) => {
  expect(mayRunIncompatibleNode(record)).toBe(needsLook);
});
