import { describe, expect, it } from 'vitest';
import { describeMissingGate, findMissingProtections } from '../../../../src/cluster/access/protections.ts';
import { checkProtections, predictMissingProtections } from '../../../../src/cluster/doctor/protections.ts';
import { accessNotesOf } from '../../../../src/cluster/status.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { listDockerAccessNotes } from '../../../../src/runtime/docker/access-notes.ts';
import type { AccessProblems } from '../../../../src/runtime/types.ts';
import { makePlan, type PlanInput } from '../../../../src/topology/plan.ts';
import { fakeDockerRuntime, makeAllocation } from '../fakes.ts';

interface Setup extends Partial<Pick<PlanInput, 'runtime' | 'engine' | 'gate'>> {
  raw?: RawConfig;
  forwarded?: boolean;
  isTunneled?: true;
  problems?: AccessProblems;
}

const upstreamZooKeeper: RawConfig = { components: { zookeeper: { engine: 'mesos' } } };

/** Returns the notes of `up` and `status`, and the lines of `doctor`. */
async function report({ raw = {}, forwarded = true, isTunneled, problems = {}, ...input }: Setup) {
  const config = applyDefaults(raw, 'test');
  const allocation = { ...makeAllocation(config), subnet: '10.1.0.0/24', forwarded, ...(isTunneled && { isTunneled }) };
  const plan = makePlan({ config, allocation, runtime: 'docker', engine: 'mesos', ...input });
  const record = { config, plan };
  const runtime = fakeDockerRuntime({
    inspectPorts: async () => ({ name: 'forwarder', state: 'running', problems: [], ...problems }),
  });
  const checks = await checkProtections({ cluster: { record, runtime }, env: {} });
  return { record, plan, notes: accessNotesOf(record, runtime, problems), checks };
}

describe('an existing cluster', () => {
  it.each<[string, Setup]>([
    ['this Docker publishes their ports', { gate: {}, forwarded: false }],
    ['web pages yet', {}],
    ['network.publish', { raw: { network: { share: false, publish: '192.0.2.1' } } }],
    ['outside Docker', { raw: upstreamZooKeeper, runtime: 'process', engine: 'embedded', forwarded: false }],
    ['the kernel refuses', { gate: {}, problems: { gateProblem: 'the kernel refuses' } }],
    ['Install Perl', { engine: 'embedded', problems: { natLookupLacks: 'perl' } }],
    ['nf_conntrack_netlink', { engine: 'embedded', problems: { natLookupLacks: 'conntrack' } }],
  ])('gets a warning that says "%s"', async (words, setup) => {
    const { notes, checks } = await report(setup);
    expect(notes).toEqual([expect.stringContaining(words)]);
    expect(checks.map(({ state, title, hint }) => [state, `${title}. ${hint}`])).toEqual([['warning', notes[0]]]);
  });

  it.each<[string, Setup]>([
    ['its gate runs', { gate: {} }],
    ['its servers are embedded', { engine: 'embedded', forwarded: false }],
    ['it is shared', { raw: { network: { share: true } }, gate: {}, forwarded: false }],
  ])('gets no warning if %s', async (_, setup) => {
    expect((await report(setup)).checks).toEqual([]);
  });

  it("gets a warning about its tunnel only if the machine can't check its other users", async () => {
    const { record } = await report({ engine: 'embedded', isTunneled: true });
    expect(findMissingProtections(record, {}, () => true)).toMatchObject([{ name: 'user-check' }]);
    expect(findMissingProtections(record, {}, () => false)).toEqual([]);
  });

  it.each<[string | undefined, Setup]>([
    ['publishes their ports', { gate: {}, forwarded: false }],
    ['the kernel refuses', { gate: {}, problems: { gateProblem: 'the kernel refuses' } }],
    [undefined, { gate: {}, problems: { natLookupLacks: 'perl' } }],
  ])('has this warning about its gate for `run` and the library: %s', async (words, setup) => {
    const { record } = await report(setup);
    expect(describeMissingGate(record, setup.problems)).toEqual(words && expect.stringContaining(words));
  });

  it('is called open if its gate has failed', async () => {
    const { plan } = await report({ gate: {} });
    expect(listDockerAccessNotes(plan, 'the kernel refuses')).toEqual([expect.stringContaining('answer everybody')]);
  });
});

describe('a cluster that is yet to be created', () => {
  it.each([
    ['embedded', 'forwarder', true, []],
    ['embedded', 'forwarder', false, ['user-check']],
    ['embedded', 'tunnel', false, []],
    ['embedded', 'published', false, []],
    ['mesos', 'forwarder', true, []],
    ['mesos', 'forwarder', false, ['gate', 'user-check']],
    ['mesos', 'tunnel', false, ['gate']],
    ['mesos', 'published', true, ['gate']],
  ] as const)('with engine %s, route %s and Perl %s lacks %j', (engine, route, hasPerl, expected) => {
    const missing = predictMissingProtections(applyDefaults({ engine }, 'test'), { route, hasPerl });
    expect(missing.map(({ name }) => name)).toEqual(expected);
  });
});
