// A sidecar's real trash, beside a model of what an upstream agent does to its work folder.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { trashRoutes } from '#mesos/agent/trash/routes';
import { closeTrash, openTrash } from '#mesos/agent/trash/trash';
import { watchClones } from '#node-host/sidecar/volume-clones';
import { defaultBudgets } from '#protocols/devcluster/budgets';
import { toSafePath } from '#protocols/marathon/definition/path-id';
import { dataFolder } from '#protocols/mesos/trash-folder';
import type { Resource } from '#protocols/mesos/types';
import { createHttpServer } from '#support/http/server';
import { noLogger } from '#support/logging/logger';
import type { AgentAccess } from '../../../../src/cluster/data/agent-requests.ts';
import { readTrashes } from '../../../../src/cluster/data/trash.ts';
import { createManualClock } from '../../../support/manual-clock.ts';

export async function startUpstreamNode() {
  const workDir = mkdtempSync(join(tmpdir(), 'upstream-node-'));
  const [resources, usedIds, clock] = [new Set<Resource>(), new Set<string>(), createManualClock()];
  const trash = openTrash({ workDir, budgets: defaultBudgets, clock, log: noLogger });
  const state = { listResources: () => [...resources], isInUse: (id: string) => usedIds.has(id) };
  const store = { trash, readVolumes: async () => state };
  const sidecar = createHttpServer({ log: noLogger, routes: trashRoutes(store, watchClones(store)) });
  await once(sidecar.server.listen(0, '127.0.0.1'), 'listening');
  const { port } = sidecar.server.address() as AddressInfo;
  onTestFinished(async () => {
    closeTrash(trash);
    await sidecar.close();
    rmSync(workDir, { recursive: true, maxRetries: 5 });
  });
  const sidecarConnections = Object.assign(new Agent(), { createConnection: () => connect(port, '127.0.0.1') });
  const units = [{ kind: 'host', sidecar: {}, services: [{ component: 'mesos-agent', engine: 'mesos' }] }];
  const plan = { name: 'demo', runtime: 'docker', nodes: [{ name: 'node-1', units, allocation: {} }] };
  const cluster = { plan, runtime: { docker: { sidecarConnections } } } as unknown as AgentAccess;
  const fetchTrash = async () => (await readTrashes(cluster, trash.closing.signal))[0]!;
  const readRows = (folder: string) => readFileSync(join(folder, 'rows'), 'utf8');

  /** The volume has the file `rows`. */
  function createVolume(app: string, rows = app) {
    const [id, instance] = [`${toSafePath(app)}#data#${randomUUID()}`, `${toSafePath(app)}.instance-${randomUUID()}`];
    const labels = { labels: [{ key: 'marathon_task_id', value: instance }] };
    const reservations = [{ type: 'DYNAMIC' as const, role: 'shop', labels }];
    const resource: Resource = { name: 'disk', type: 'SCALAR', reservations, disk: { persistence: { id } } };
    const folder = join(workDir, 'volumes/roles/shop', id);
    resources.add(resource);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'rows'), rows);
    return {
      id,
      folder,
      readRows: () => readRows(folder),
      startTask() {
        const executor = join(workDir, 'slaves/S0/frameworks/F0/executors', `${instance}._app.1`);
        mkdirSync(join(executor, 'runs', randomUUID()), { recursive: true });
        usedIds.add(id);
      },
      endTask: () => void usedIds.delete(id),
      destroy() {
        rmSync(folder, { recursive: true });
        resources.delete(resource);
      },
    };
  }

  const listTrashedRows = async () =>
    (await fetchTrash()).entries.map(({ id }) => readRows(dataFolder(workDir, id))).sort();
  return { workDir, clock, cluster, sidecar, createVolume, fetchTrash, listTrashedRows, stop: () => closeTrash(trash) };
}
