import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { ClusterContext } from '../../../../src/cluster/context.ts';
import { type ClusterRecord, newRecord } from '../../../../src/cluster/state/record.ts';
import {
  assertClusterCanChange,
  assertKeptDataIsUsable,
  assertRuntimeIsKept,
} from '../../../../src/cluster/up/config-changes.ts';
import { prepareRun } from '../../../../src/cluster/up/prepare.ts';
import { applyStoredOverrides } from '../../../../src/cluster/up/stored-overrides.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { LoadedConfig } from '../../../../src/config/load.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { fakeDockerRuntime, makeAllocation } from '../fakes.ts';

const configOf = (raw: RawConfig) => applyDefaults(raw, 'test');

function recordOf(raw: RawConfig, fields: Partial<ClusterRecord> = {}): ClusterRecord {
  const config = configOf(raw);
  const record = newRecord({ name: 'test', runtime: 'process', engine: 'embedded', config });
  return { ...record, allocation: makeAllocation(config), readyInSeconds: 1, ...fields };
}

it.each([
  [assertRuntimeIsKept, { runtime: 'docker' }, "the runtime 'process'"],
  [assertClusterCanChange, { engine: 'mesos' }, "the engine 'embedded'"],
] as const)('%O rejects %j', (assert, raw, message) => {
  expect(() => assert(recordOf({}), configOf(raw))).toThrow(message);
});

describe("ZooKeeper's kept data", () => {
  const controlNodes = (names: string) => ({ nodes: [...names].map((name) => ({ name, control: true })) });

  it.each(['acb', 'a', 'abcde'])('of the nodes a, b and c is rejected for %s', (names) => {
    expect(() => assertKeptDataIsUsable(recordOf(controlNodes('abc')), configOf(controlNodes(names)))).toThrow(
      new RegExp(`the control nodes a, b, c.*the configuration has ${[...names].join(', ')}`),
    );
  });

  const withZooKeeper = (zookeeper: object | false) => ({ components: { zookeeper } }) as RawConfig;
  const upstream = withZooKeeper({ engine: 'mesos' });

  it.each<[string, RawConfig, RawConfig, Partial<ClusterRecord>]>([
    ['a node is replaced in its position', {}, controlNodes('abd'), {}],
    ['the last `up` failed', {}, controlNodes('a'), { readyInSeconds: undefined as never }],
    ['the upstream program wrote it', upstream, { ...upstream, ...controlNodes('a') }, {}],
  ])('is accepted if %s', (_, before, after, fields) => {
    const record = recordOf({ ...controlNodes('abc'), ...before }, fields);
    expect(() => assertKeptDataIsUsable(record, configOf(after))).not.toThrow();
  });

  it('does not matter if the new cluster has no ZooKeeper', () => {
    const config = configOf(controlNodes('a'));
    Object.assign(config.components.zookeeper, { leftOut: 'asked' });
    expect(() => assertKeptDataIsUsable(recordOf(controlNodes('abc')), config)).not.toThrow();
  });
});

it.each([
  ['/shop/devcluster.yml', '/shop/devcluster.yml', 'process'],
  [undefined, undefined, 'process'],
  [undefined, '/shop/devcluster.yml', 'docker'],
])('after `up --runtime process` with the file %s, an `up` with %s asks for %s', (configFile, file, runtime) => {
  const stored = recordOf({}, { overrides: { runtime: 'process' }, configFile });
  const loaded = { raw: {}, config: configOf({}), overrides: {}, file } as LoadedConfig;
  expect(applyStoredOverrides(loaded, stored).runtime).toBe(runtime);
});

describe('a new cluster', () => {
  async function prepare(raw: RawConfig, stored: ClusterRecord | undefined, parts: object = {}) {
    const notes: string[] = [];
    const context = {
      records: { read: async () => stored, write: async () => {}, paths: statePaths({ XDG_STATE_HOME: '/nowhere' }) },
      progress: { ...noProgress, note: (text: string) => notes.push(text) },
      signal: new AbortController().signal,
      detectDocker: async () => undefined,
      ...parts,
    } as unknown as ClusterContext;
    const loaded = { raw, config: configOf(raw), overrides: {}, file: '/shop/devcluster.yml' } as LoadedConfig;
    const { record } = await prepareRun(context, { loaded, keepFailed: false, wait: false });
    return { record, notes };
  }

  it.each<[RawConfig['network'], Partial<ClusterRecord>, true | undefined]>([
    [{}, {}, undefined],
    [{}, { needsNewAddresses: true }, true],
    [{ addresses: 'port-blocks' }, {}, true],
    [{ publish: '0.0.0.0' }, {}, true],
  ])('with the network %j around kept data with %j needs new addresses: %s', async (network, fields, expected) => {
    const { record } = await prepare({ network }, recordOf({}, { phase: 'kept', ...fields }));
    expect(record.needsNewAddresses).toBe(expected);
  });

  it.each<[string, ClusterRecord | undefined, string]>([
    ['no record', undefined, 'embedded'],
    ['kept upstream data', recordOf({}, { phase: 'kept', runtime: 'docker', engine: 'mesos' }), 'mesos'],
    ['an upstream cluster', recordOf({}, { runtime: 'docker', engine: 'mesos' }), 'mesos'],
  ])('with `engine: auto` and %s gets the right engine', async (_, stored, engine) => {
    const docker = { available: true, version: '27.1.0', traits: { arch: 'amd64', cgroups: 'v2' } };
    const parts = { detectDocker: async () => docker, runtime: async () => fakeDockerRuntime() };
    expect((await prepare({ engine: 'auto' }, stored, parts)).record.engine).toBe(engine);
  });
});
