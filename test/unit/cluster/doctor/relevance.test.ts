import { describe, expect, it } from 'vitest';
import type { DoctorCheck } from '../../../../src/cluster/doctor/check.ts';
import { selectRelevantChecks } from '../../../../src/cluster/doctor/relevance.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { Engine, RawConfig } from '../../../../src/config/types.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../fakes.ts';

const names = ['node', 'zookeeper', 'docker', 'docker-memory', 'limits', 'images-apache', 'registry'];
const notes = names.map((name): DoctorCheck => ({ name, state: 'note', title: name }));
const configure = (raw: RawConfig) => applyDefaults(raw, 'test');

function planInDocker(engine: Engine) {
  const config = configure({});
  const allocation = { ...makeAllocation(config), subnet: '10.210.0.0/24' };
  return makePlan({ config, allocation, runtime: 'docker', engine });
}

describe('the checks that doctor shows by default', () => {
  it.each([{}, { config: configure({}) }, { plan: planInDocker('embedded') }])(
    'leave out the upstream programs and their need of memory (%#)',
    (setup) => {
      expect(selectRelevantChecks(notes, setup).map(({ name, state }) => `${name} ${state}`)).toEqual([
        'node note',
        'docker note',
        'docker-memory ok',
        'limits note',
        'registry note',
      ]);
    },
  );

  it("leave out Docker's details for local processes", () => {
    const shown = selectRelevantChecks(notes, { config: configure({ runtime: 'process' }) });
    expect(shown.map(({ name }) => name)).toEqual(['node', 'docker', 'registry']);
  });

  it.each(['warning', 'failure'] as const)('include every %s', (state) => {
    const problems = notes.map((check) => ({ ...check, state }));
    expect(selectRelevantChecks(problems, { config: configure({ runtime: 'process' }) })).toEqual(problems);
  });

  it.each([
    ['the configuration', { config: configure({ engine: 'mesos' }) }],
    ['one component', { config: configure({ components: { zookeeper: { engine: 'mesos' } } }) }],
    ['the existing cluster', { config: configure({}), plan: planInDocker('mesos') }],
  ])('are all checks if %s uses upstream programs', (_, setup) => {
    expect(selectRelevantChecks(notes, setup)).toEqual(notes);
  });
});
