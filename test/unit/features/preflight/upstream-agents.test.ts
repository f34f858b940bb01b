import { expect, it } from 'vitest';
import { messageOf } from '#support/errors';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { Engine, RawConfig } from '../../../../src/config/types.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { assertAgentsReplaceVolumes, assertAgentsSupport } from '../../../../src/features/preflight/upstream-agents.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

const docker = { image: 'nginx' };
const persistent = { containerPath: 'data', persistent: { size: 1 } };
const definitions = toDefinitions('apps.json', [
  { id: '/docker', container: { type: 'DOCKER', docker, volumes: [{ hostPath: '/etc' }] } },
  { id: '/command', container: { type: 'MESOS', volumes: [persistent] } },
  { id: '/image', container: { type: 'MESOS', docker } },
  { id: '/folder', container: { type: 'MESOS', volumes: [{ hostPath: '/etc' }] } },
  { id: '/plain-pod', containers: [{}] },
  { id: '/data-pod', containers: [{}], volumes: [persistent] },
  { id: '/shop', pods: [{ id: 'pod', containers: [{}, { image: { id: 'nginx' } }] }] },
]);

function listRejected(engine: Engine, raw: RawConfig = {}): string[] {
  const config = applyDefaults(raw, 'test');
  const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine });
  try {
    assertAgentsSupport(plan, [definitions]);
    return [];
  } catch (error) {
    return messageOf(error).split('\n  ').slice(1);
  }
}

it('rejects what upstream agents lack the flags for, and names those', () => {
  expect(listRejected('mesos')).toEqual([
    expect.stringMatching(/^\/image: .*image_providers/),
    expect.stringMatching(/^\/folder: .*filesystem\/linux/),
    expect.stringMatching(/^\/data-pod: .*volume\/sandbox_path/),
    expect.stringMatching(/^\/shop\/pod: .*image_providers/),
  ]);
});

it('accepts everything if the user has set these flags, also as variables', () => {
  const agent = { flags: { isolation: 'filesystem/linux,docker/runtime' }, env: { MESOS_IMAGE_PROVIDERS: 'docker' } };
  expect(listRejected('mesos', { components: { 'mesos-agent': agent } })).toEqual([]);
});

it('accepts everything for embedded agents', () => {
  expect(listRejected('embedded')).toEqual([]);
});

it('rejects a named volume only if the cluster has its own, and its upstream agents have no sidecar', () => {
  const parameters = [{ key: 'volume', value: 'rows:/rows' }];
  const db = toDefinitions('db.json', { id: '/db', container: { type: 'DOCKER', docker: { ...docker, parameters } } });
  const check = (fields: object, flags: Record<string, string>) => () => {
    const config = applyDefaults({ components: { 'mesos-agent': { flags } } }, 'test');
    const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine: 'mesos' });
    assertAgentsReplaceVolumes({ ...fields, plan } as PlannedRecord, [db]);
  };
  expect(check({ hasOwnMounts: true }, { work_dir: '/var/lib/agent' })).toThrow(
    "can't give /db its own Docker volumes",
  );
  expect(check({ hasOwnMounts: true }, {})).not.toThrow();
  expect(check({}, { work_dir: '/var/lib/agent' })).not.toThrow();
});
