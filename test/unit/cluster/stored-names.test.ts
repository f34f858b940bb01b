// Released versions read and write the same cluster.json, so its keys never change. They only appear in strings here,
// which keeps a rename in the code from changing these tests.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { ClusterContext } from '../../../src/cluster/context.ts';
import { createRecordStore } from '../../../src/cluster/state/record.ts';
import { up } from '../../../src/cluster/up.ts';
import { loadConfig } from '../../../src/config/load.ts';
import type { ClusterPlan } from '../../../src/topology/types.ts';
import { releases } from '../../support/released.ts';
import { fakeProbe, fakeRuntime } from './fakes.ts';

let folder: string;
let context: ClusterContext;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-stored-'));
  const records = createRecordStore({ XDG_STATE_HOME: folder });
  const runtime = fakeRuntime();
  let plan: ClusterPlan | undefined;
  context = {
    records: {
      ...records,
      write(record) {
        plan = record.plan ?? plan;
        return records.write(record);
      },
    },
    progress: noProgress,
    signal: new AbortController().signal,
    runtime: async () => runtime,
    env: {},
    detectDocker: async () => undefined,
    probe: fakeProbe(() => plan!, new Map()),
  };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const recordFile = (name: string) => join(folder, 'devcluster', name, 'cluster.json');

async function upWith(configuration: string): Promise<void> {
  await writeFile(join(folder, 'devcluster.yml'), `runtime: process\n${configuration}`);
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test' } });
  await up(context, { loaded, keepFailed: false, wait: false });
}

/** The sorted keys of the stored object at a path such as `plan.nodes.0`, separated by spaces. */
async function storedKeysAt(path: string): Promise<string> {
  let value = JSON.parse(await readFile(recordFile('test'), 'utf8'));
  for (const key of path.split('.').filter(Boolean)) value = value[key];
  return Object.keys(value).sort().join(' ');
}

async function writeRecord(name: string, text: string): Promise<void> {
  await mkdir(join(folder, 'devcluster', name), { recursive: true });
  await writeFile(recordFile(name), text);
}

describe('the keys of cluster.json', () => {
  it('are written as released versions expect them', async () => {
    await upWith('nodes: [{ control: true }, { control: false }]');
    await upWith('nodes: [{ control: true }]');
    const nodeKeys = 'address dataDir name ports published taskPorts';
    const expected: [path: string, keys: string][] = [
      [
        '',
        'config configFile configFolder configFolders createdAt engine format id isNameOverridden leftPlaces name overrides phase plan readyInSeconds registeredAgents removedNodeVolumes runtime site writtenBy',
      ],
      ['site', 'nodeBinary nodes remarks samplesDir'],
      ['site.nodes.0', nodeKeys],
      ['leftPlaces.0', nodeKeys],
      ['plan', 'domain endpoints engine name nodes runtime'],
      ['plan.nodes.0', 'agentDir attributes control name resources site units'],
      ['plan.nodes.0.site', nodeKeys],
      ['plan.nodes.0.units.0', 'id node services'],
    ];
    for (const [path, keys] of expected) expect(await storedKeysAt(path), path).toBe(keys);
  });

  it.each([
    ['0.7.0', undefined],
    ['0.8.0', { 'node-2': [] }],
    ['0.10.0', { 'node-2': [] }],
  ])('about removed nodes are trusted only after a release that updates them: %s', async (version, expected) => {
    const fields = { writtenBy: { version }, removedNodeVolumes: { 'node-2': [] } };
    await writeRecord(
      'test',
      JSON.stringify({ format: 1, name: 'test', phase: 'up', config: { components: {} }, ...fields }),
    );
    expect((await createRecordStore({ XDG_STATE_HOME: folder }).read('test'))?.removedNodeVolumes).toEqual(expected);
  });

  it('are read into the fields that the code uses', async () => {
    await writeRecord(
      'test',
      `{"format":1,"name":"test","phase":"up","config":{"components":{}},
        "site":{"nodes":[],"remarks":["a port has moved"]},
        "leftPlaces":[{"name":"node-2"}],
        "plan":{"endpoints":{},"nodes":[{"site":{"address":"127.9.9.1","dataDir":"/data","published":{}},"units":[]}]}}`,
    );
    const record = await context.records.read('test');
    expect(record?.allocation?.warnings).toEqual(['a port has moved']);
    expect(record?.removedNodeAllocations).toEqual([{ name: 'node-2' }]);
    expect(record?.plan?.nodes[0]?.allocation.address).toBe('127.9.9.1');
  });

  it("don't affect names that the user chose", async () => {
    await upWith('nodes: [{ control: true, attributes: { site: a, allocation: b } }]');
    expect(await storedKeysAt('plan.nodes.0.attributes')).toBe('allocation node site');
    const { attributes = {} } = (await context.records.read('test'))?.plan?.nodes[0] ?? {};
    expect(JSON.stringify(attributes)).toBe('{"node":"node-1","site":"a","allocation":"b"}');
  });

  it.each(releases)('of release %s are all kept when the record is written again', async (release) => {
    const text = await readFile(new URL(`../../fixtures/released/${release}/cluster.json`, import.meta.url), 'utf8');
    // The recorded plans have no nodes.
    const { plan: _, writtenBy: __, ...stored } = JSON.parse(text);
    await writeRecord(stored.name, JSON.stringify(stored));
    await context.records.write((await context.records.read(stored.name))!);
    expect(JSON.parse(await readFile(recordFile(stored.name), 'utf8'))).toMatchObject(stored);
  });
});
