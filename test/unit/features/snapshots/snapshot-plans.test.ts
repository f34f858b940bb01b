import { describe, expect, it } from 'vitest';
import { takeInventory, type VolumeApp } from '../../../../src/features/recovery/inventory.ts';
import type { SavedApp } from '../../../../src/features/snapshots/internal/manifest.ts';
import { planReplacements } from '../../../../src/features/snapshots/internal/restore-plan.ts';
import { buildAppInfo } from '../../../support/builders.ts';

const dataVolume = { containerPath: 'data', mode: 'RW', persistent: { size: 5 } };
const idOf = (instance: number, name = 'data') => `shop_db#${name}#${String(instance).repeat(36)}`;

describe('the inventory', () => {
  const createApp = (instances: number[], volumes: object[] = [dataVolume]) =>
    buildAppInfo({
      id: '/shop/db',
      instances: 1,
      container: { volumes },
      tasks: instances.map((instance) => ({ localVolumes: [{ persistenceId: idOf(instance) }] })),
    });
  const volume = (id: string, isInUse = false) => ({ id, isInUse, isOnRootDisk: true });
  const ready = (...volumes: ReturnType<typeof volume>[]) => ({ node: 'node-1', state: 'ready' as const, volumes });

  it('orders instances as Marathon would start them, whether their tasks run or have crashed', () => {
    const node = ready(...[1, 2, 3].map((instance) => volume(idOf(instance))));
    const { apps } = takeInventory([createApp([1, 2, 3])], [node], { [idOf(1)]: 10, [idOf(2)]: 20 });
    expect(apps[0]?.holders.map(({ volumes }) => volumes[0]?.id)).toEqual([idOf(3), idOf(2), idOf(1)]);
  });

  it("lists the running instances first if Marathon doesn't tell which are stopped", () => {
    const { apps } = takeInventory([createApp([1, 2])], [ready(volume(idOf(1)), volume(idOf(2), true))]);
    expect(apps[0]?.holders.map(({ volumes }) => volumes[0]?.id)).toEqual([idOf(2), idOf(1)]);
  });

  it("doesn't take an app for complete while a node is unreachable", () => {
    const nodes = [ready(volume(idOf(1))), { node: 'node-2', state: 'unreachable' as const, volumes: [] }];
    expect(takeInventory([createApp([1, 2])], nodes)).toMatchObject({ apps: [], unavailable: ['/shop/db'] });
    expect(takeInventory([createApp([1])], nodes).unavailable).toEqual([]);
  });

  it('names the volumes on upstream agents, even those that Marathon has stopped listing', () => {
    for (const instances of [[1], []])
      expect(takeInventory([createApp(instances)], [{ node: 'node-1', state: 'upstream', volumes: [] }])).toEqual({
        apps: [],
        unavailable: [],
        uncovered: [{ app: '/shop/db', kind: 'upstream', source: 'data' }],
      });
  });

  it("names other disks, Docker's volumes and other frameworks' volumes, and covers the rest of their apps", () => {
    const onDisk = { containerPath: 'big', mode: 'RW', persistent: { size: 5, type: 'mount' } };
    const app = createApp([1], [dataVolume, onDisk]);
    const docker = { image: 'db', parameters: [{ key: 'volume', value: 'uploads:/uploads' }] };
    const inDocker = buildAppInfo({ ...app, container: { ...app.container, type: 'DOCKER', docker } });
    const { apps, uncovered } = takeInventory([inDocker], [ready(volume(idOf(1)), volume('cassandra-0'))]);
    expect(apps).toHaveLength(1);
    expect(uncovered.map(({ kind, source }) => `${kind} ${source}`)).toEqual([
      'dockerVolume uploads',
      'disk big',
      'framework cassandra-0',
    ]);
  });
});

describe('a restore', () => {
  const createSaved = (running: number, instances: number[]): SavedApp => ({
    id: '/shop/db',
    running,
    instances: instances.map((instance) => ({
      volumes: [{ name: 'data', id: idOf(instance), member: String(instance), crc32: 0, bytes: 0 }],
    })),
  });
  const createCurrent = (running: number, instances: number[]) =>
    ({
      id: '/shop/db',
      definition: { container: { volumes: [dataVolume] } },
      instances: running,
      holders: instances.map((instance) => ({
        node: 'node-1',
        volumes: [{ id: idOf(instance), name: 'data', bytes: 0 }],
      })),
    }) as unknown as VolumeApp;
  const listSources = (saved: SavedApp, current: VolumeApp) =>
    planReplacements(saved, current).replacements.map((each) => each.saved?.member);

  it('returns data to the instance that it came from', () => {
    expect(listSources(createSaved(3, [1, 2, 3]), createCurrent(3, [3, 9, 1]))).toEqual(['3', '2', '1']);
  });

  it('gives the running instance the data that ran, even if another one ran then', () => {
    expect(listSources(createSaved(1, [1, 2]), createCurrent(1, [2, 1]))).toEqual(['1', '2']);
  });

  it("doesn't exchange the data of instances that both ran, if only one runs now", () => {
    expect(listSources(createSaved(2, [1, 2]), createCurrent(1, [2, 1]))).toEqual(['2', '1']);
  });

  it('empties the volumes of further instances, and says so', () => {
    const [saved, current] = [createSaved(1, [1]), createCurrent(2, [2, 1])];
    expect(listSources(saved, current)).toEqual([undefined, '1']);
    expect(planReplacements(saved, current).warnings).toEqual([expect.stringContaining('will be empty')]);
  });

  it('needs a volume for each instance that ran, but only warns of those that were scaled down', () => {
    expect(() => planReplacements(createSaved(2, [1, 2]), createCurrent(1, [3]))).toThrow(
      expect.objectContaining({ code: 'VOLUMES_DIFFER', hint: expect.stringContaining('scale /shop/db 2') }),
    );
    expect(planReplacements(createSaved(1, [1, 2]), createCurrent(1, [3])).warnings).toHaveLength(1);
  });
});
