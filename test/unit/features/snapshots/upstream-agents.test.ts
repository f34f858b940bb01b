// What `down` does with the volumes of upstream agents that have sidecars.
import { Agent } from 'node:http';
import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { predictSave, saveBeforeDown } from '../../../../src/features/snapshots/before-down.ts';
import { openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
import { servicesOf } from '../../../../src/topology/services.ts';
import { createProject } from '../../cli/recorded-cluster.ts';
import { stubCluster } from '../../cli/stubbed-cluster.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';
import { createApp, volumeOf } from '../fake-data-cluster.ts';
import { createRecordingContext } from '../recorded-progress.ts';

async function createCluster() {
  const project = await createProject();
  const responses = {
    '/v2/apps': { apps: [createApp('/db')] },
    '/devcluster/volumes': { volumes: [{ id: volumeOf('/db'), isOnRootDisk: true }] },
    '/devcluster/trash': { volumes: [volumeOf('/db')], entries: [] },
  };
  const { record, port } = await stubCluster(project, responses, ({ plan }) => {
    for (const service of plan.nodes.flatMap(servicesOf)) service.engine = 'mesos';
    for (const { units } of plan.nodes) Object.assign(units[0]!, { sidecar: {} });
  });
  const sidecarConnections = Object.assign(new Agent(), { createConnection: () => connect(port, '127.0.0.1') });
  const context = { ...(await createRecordingContext()).context, ...project };
  return { context, cluster: { record, runtime: { ...fakeRuntime(), sidecarConnections } } };
}

it("promises a snapshot for the user's undo", async () => {
  const { context, cluster } = await createCluster();
  expect(await predictSave(context, cluster)).toEqual({ kind: 'possible', gaps: [] });
});

it('keeps the volumes in place for another checkout', async () => {
  const { context, cluster } = await createCluster();
  const request = { store: openSnapshotStore(context.env, 'test'), purpose: { kind: 'otherCheckout' } } as const;
  expect(await saveBeforeDown(context, cluster, request)).toEqual({
    kind: 'failed',
    reason: 'Upstream agents keep their volumes in place instead',
  });
});
