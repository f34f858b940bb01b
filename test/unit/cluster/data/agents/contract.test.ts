// Every implementation of `AgentData` gives the same answers about the same folder.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { Agent } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { trashRoutes } from '#mesos/agent/trash/routes';
import { closeTrash, openTrash } from '#mesos/agent/trash/trash';
import { volumeRoutes } from '#mesos/agent/trash/volume-routes';
import { defaultBudgets } from '#protocols/devcluster/budgets';
import { createHttpServer, HttpError } from '#support/http/server';
import { noLogger } from '#support/logging/logger';
import { listAgents } from '../../../../../src/cluster/data/agents/choose.ts';
import { createListing } from '../../../../../src/cluster/data/listing.ts';
import { createManualClock } from '../../../../support/manual-clock.ts';
import { volumeOf } from '../../../features/fake-data-cluster.ts';
import { createClusterOnDisk, useUpstreamAgents, writeFile } from '../cluster-on-disk.ts';

/** Serves the folder with the routes that embedded agents and sidecars share. */
async function setUp({ isUpstream, isStopped }: { isUpstream: boolean; isStopped: boolean }) {
  const { cluster, folder } = await createClusterOnDisk(isUpstream ? useUpstreamAgents : undefined);
  const { plan } = cluster;
  mkdirSync(folder.path, { recursive: true });
  const trash = openTrash({ workDir: folder.path, budgets: defaultBudgets, clock: createManualClock(), log: noLogger });
  const store = { trash, readVolumes: async () => ({ listResources: () => folder.resources, isInUse: () => false }) };
  const server = createHttpServer({ log: noLogger, routes: [...trashRoutes(store), ...volumeRoutes(store)] });
  await once(server.server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().then(() => closeTrash(trash)));
  const { port } = server.server.address() as AddressInfo;
  if (!isUpstream) Object.assign(plan.nodes[0]!.allocation.published['mesos-agent'], { port });
  const sidecarConnections = Object.assign(new Agent(), { createConnection: () => connect(port, '127.0.0.1') });
  const agent = listAgents({ plan, runtime: { ...cluster.runtime, docker: { sidecarConnections } } })[0]!;
  const damage = () => {
    for (const name of ['volumes', 'trash']) writeFile(join(folder.path, name), 'no folder');
    store.readVolumes = () => Promise.reject(new HttpError(503, 'The agent is unreachable'));
  };
  return { folder, damage, agent, data: isStopped ? agent.openDisk() : agent };
}

describe.each([
  { name: 'an embedded agent', isUpstream: false, isStopped: false },
  { name: 'an upstream agent', isUpstream: true, isStopped: false },
  { name: "an embedded agent's disk", isUpstream: false, isStopped: true },
  { name: "an upstream agent's disk", isUpstream: true, isStopped: true },
])('$name', (kind) => {
  it('knows that a new node is empty', async () => {
    const { data } = await setUp(kind);
    expect(await data.list()).toEqual({ volumes: createListing([]), trash: createListing([]) });
  });

  it('lists the volumes and the trash', async () => {
    const { data, folder } = await setUp(kind);
    folder.addVolume('/db');
    folder.addVolume('/new', { isEmpty: true });
    folder.addRemoval('/old');
    expect(await data.list()).toMatchObject({
      volumes: createListing([
        { id: volumeOf('/db'), isOnRootDisk: true, isEmpty: false },
        { id: volumeOf('/new'), isEmpty: true },
      ]),
      trash: createListing([{ volume: volumeOf('/old'), bytes: 10 }]),
    });
  });

  it("says why it can't tell, instead of listing nothing", async () => {
    const { data, damage } = await setUp(kind);
    damage();
    const unknown = { isKnown: false, reason: expect.stringMatching(/unreachable|ENOTDIR/) };
    expect(await data.list()).toMatchObject({ volumes: unknown, trash: unknown });
  });
});

it.each([false, true])(
  'an agent packs a volume, and fails for one that it lacks (upstream: %s)',
  async (isUpstream) => {
    const { agent, folder } = await setUp({ isUpstream, isStopped: false });
    folder.addVolume('/db');
    const input = Buffer.concat(
      await Array.fromAsync(agent.packVolume(volumeOf('/db')), (chunk) => Buffer.from(chunk)),
    );
    expect(spawnSync('tar', ['-xOf', '-', './rows'], { input, encoding: 'utf8' }).stdout).toBe('rows of /db');
    await expect(buffer(agent.packVolume(volumeOf('/other')))).rejects.toThrow(volumeOf('/other'));
  },
);
