import { describe, expect, it } from 'vitest';
import {
  describeMount,
  haveCommonFiles,
  listMounts,
  listWritableMounts,
  type MountSource,
  replaceHostPaths,
} from '../../../../src/features/definitions/mounts.ts';

const hostPath = (source: string): MountSource => ({ kind: 'hostPath', source });
const dockerVolume = (source: string): MountSource => ({ kind: 'dockerVolume', source });
const withParameter = (key: string, value: string) => ({ container: { docker: { parameters: [{ key, value }] } } });

describe('listWritableMounts', () => {
  it.each([
    ['volume', 'pgdata:/data', dockerVolume('pgdata')],
    ['v', '/srv/db/:/data:z', hostPath('/srv/db')],
    ['--volume', 'pgdata:/data:rw', dockerVolume('pgdata')],
    ['mount', 'source=pgdata,target=/data', dockerVolume('pgdata')],
    ['mount', 'type=bind,src=/srv/db,dst=/data,readonly=false', hostPath('/srv/db')],
    ['volumes-from', 'store', dockerVolume('container:store')],
  ])('finds the parameter %s=%s', (key, value, mount) => {
    expect(listWritableMounts(withParameter(key, value))).toEqual([mount]);
  });

  it.each([
    ['volume', 'pgdata:/data:z,ro'],
    ['mount', 'type=bind,src=/srv/db,dst=/data,readonly'],
    ['volumes-from', 'store:ro'],
  ])('leaves the read-only %s=%s to listMounts', (key, value) => {
    expect(listWritableMounts(withParameter(key, value))).toEqual([]);
    expect(listMounts(withParameter(key, value))).toHaveLength(1);
  });

  it.each([
    ['volume', '/data'],
    ['mount', 'type=volume,target=/data'],
    ['mount', 'type=tmpfs,source=tmpfs,target=/data'],
    ['mount', 'source=pgdata'],
  ])('ignores %s=%s, which no other cluster can mount', (key, value) => {
    expect(listMounts(withParameter(key, value))).toEqual([]);
  });

  it("finds an app's host paths and external volumes once, and not its persistent volumes", () => {
    const volumes = [
      { containerPath: '/a', hostPath: '/srv/a', mode: 'RW' },
      { containerPath: '/again', hostPath: '/srv/./a', mode: 'RW' },
      { containerPath: '/b', hostPath: '/srv/b', mode: 'RO' },
      { containerPath: '/c', external: { name: 'ebs', provider: 'dvdi' }, mode: 'RW' },
      { containerPath: 'data', persistent: { size: 1 }, mode: 'RW' },
      { containerPath: '/data', hostPath: 'data', mode: 'RW' },
    ];
    expect(listWritableMounts({ container: { volumes } })).toEqual([hostPath('/srv/a'), dockerVolume('ebs')]);
  });

  it("finds a pod's host volumes that some container can write to", () => {
    const volumes = ['written', 'read', 'unused'].map((name) => ({ name, host: `/srv/${name}` }));
    const containers = [
      { volumeMounts: ['written', 'read'].map((name) => ({ name, mountPath: name, readOnly: true })) },
      { volumeMounts: [{ name: 'written', mountPath: 'written' }] },
    ];
    expect(listWritableMounts({ volumes, containers })).toEqual([hostPath('/srv/written')]);
  });

  it('accepts an invalid definition', () => {
    const container = { volumes: [null, { hostPath: 1 }], docker: { parameters: [{ key: 'volume' }, 'v'] } };
    expect(listWritableMounts({ container, volumes: 'data', containers: [{ volumeMounts: 3 }] })).toEqual([]);
  });
});

it.each([
  [hostPath('/srv'), hostPath('/srv/db'), true],
  [hostPath('/srv/db'), hostPath('/'), true],
  [hostPath('/srv/db'), hostPath('/srv/db2'), false],
  [dockerVolume('db'), dockerVolume('db'), true],
  [dockerVolume('db'), dockerVolume('db2'), false],
])('tells whether %o and %o have common files', (a, b, expected) => {
  expect(haveCommonFiles(a, b)).toBe(expected);
});

it('names each kind of mount', () => {
  expect([hostPath('/srv'), dockerVolume('db'), dockerVolume('container:store')].map(describeMount)).toEqual([
    '/srv',
    'the Docker volume db',
    'the volumes of the container store',
  ]);
});

describe('replaceHostPaths', () => {
  const replace = (path: string) => (path === '/srv/db' ? '/own/db' : undefined);

  it.each([
    ['v', '/srv/db/:/srv/db:z', '/own/db:/srv/db:z'],
    ['volume', '/srv/db:/data', '/own/db:/data'],
    ['volume', '/srv/db', '/srv/db'],
    ['volume', '/srv/other:/srv/db', '/srv/other:/srv/db'],
    ['mount', 'type=bind,dst=/srv/db,src=/srv/db', 'type=bind,dst=/srv/db,src=/own/db'],
    ['mount', 'source=/srv/db,target=/data,type=bind', 'source=/own/db,target=/data,type=bind'],
    ['label', '/srv/db:x', '/srv/db:x'],
  ])('turns the parameter %s=%s into %s', (key, value, expected) => {
    expect(replaceHostPaths(withParameter(key, value), replace)).toStrictEqual(withParameter(key, expected));
  });

  it('replaces the volumes of apps and pods, and keeps invalid ones', () => {
    const create = (path: string) => ({
      container: { volumes: [{ hostPath: path }, { hostPath: 'data' }, null] },
      volumes: [{ host: path }, { name: 'scratch' }],
    });
    expect(replaceHostPaths(create('/srv/./db'), replace)).toStrictEqual(create('/own/db'));
  });
});
