import { expect, it } from 'vitest';
import { toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import {
  describeIgnoredUsers,
  describeLocalDifferences,
} from '../../../../../src/features/loading/internal/local-differences.ts';
import type { Runtime } from '../../../../../src/runtime/types.ts';
import type { ClusterPlan } from '../../../../../src/topology/types.ts';

it('names users whose tasks run as the owner of the cluster', () => {
  const definitions = toDefinitions('apps.json', [
    { id: '/own', user: 'anna' },
    { id: '/plain' },
    { id: '/image', user: 'nobody', container: { type: 'DOCKER' } },
    { id: '/shop', apps: [{ id: 'web', user: 'www-data' }], pods: [{ id: 'pod', containers: [{ user: 'daemon' }] }] },
  ]);
  const why = 'only clusters that root made run tasks as other users';
  expect(describeIgnoredUsers('process', [definitions], 'anna')).toEqual([
    { app: '/shop/web', text: `/shop/web runs as anna, not as 'www-data': ${why}` },
    { app: '/shop/pod', text: `/shop/pod runs as anna, not as 'daemon': ${why}` },
  ]);
  expect(describeIgnoredUsers('docker', [definitions], 'anna')[0]?.text).toBe(
    `/shop/web runs as root, not as 'www-data': ${why}`,
  );
});

it("names apps whose source the Docker engine doesn't have", async () => {
  const sources = import.meta.dirname;
  const volumes = [{ hostPath: sources }, { hostPath: '/var/run' }, { hostPath: `${sources}-other` }];
  const definitions = { ...toDefinitions('app.json', { id: '/shop', container: { volumes } }), sources };
  const asked: string[] = [];
  const told = (sees: boolean) => {
    const seesFolder = async (_: ClusterPlan, folder: string) => asked.push(folder) > 0 && sees;
    const runtime = { kind: 'docker', docker: { seesFolder } } as unknown as Runtime;
    return describeLocalDifferences({ plan: { runtime: 'docker' } as ClusterPlan, runtime }, [definitions]);
  };
  expect(await told(true)).toEqual([]);
  expect(await told(false)).toEqual([
    { app: '/shop', text: expect.stringMatching(/^\/shop won't find your files: .* can't see .*\/internal,/) },
  ]);
  expect(asked).toEqual([sources, sources]);
});

it("says that host paths are the daemon's in a cluster with a tunnel", async () => {
  const volumes = [{ hostPath: '/srv/uploads' }, { hostPath: 'data' }];
  const plan = { runtime: 'docker', portForwarder: { isTunneled: true } } as ClusterPlan;
  const definitions = toDefinitions('app.json', { id: '/shop', container: { volumes } });
  expect(await describeLocalDifferences({ plan, runtime: {} as Runtime }, [definitions])).toEqual([
    {
      app: '/shop',
      text: "/shop mounts /srv/uploads of the Docker daemon's machine, which may differ from that path here",
    },
  ]);
});

it("doesn't warn of host paths if the tunnel leads to a local daemon", async () => {
  const plan = { runtime: 'docker', portForwarder: { isTunneled: true, hasLocalDaemon: true } } as ClusterPlan;
  const definitions = toDefinitions('app.json', { id: '/shop', container: { volumes: [{ hostPath: '/srv' }] } });
  expect(await describeLocalDifferences({ plan, runtime: {} as Runtime }, [definitions])).toEqual([]);
});
