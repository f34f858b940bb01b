import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { createEngineConnection } from '../../../src/docker/engine.ts';
import { useOwnVolumes, type VolumeFields } from '../../../src/docker/own-volumes.ts';

const own = 'devcluster-t.volume.data';

/** Replaces the volumes on an engine that has those with the given names. */
async function replace(fields: VolumeFields, existing: string[] = []) {
  const folder = await mkdtemp(join(tmpdir(), 'engine-'));
  const created: unknown[] = [];
  const server = createServer(async (request, response) => {
    const [, name] = request.url!.split('/volumes/');
    if (name === 'create') created.push(await json(request));
    else if (name && ![...existing, 'node'].includes(name)) response.statusCode = 404;
    response.end(JSON.stringify({ ApiVersion: '1.44', Labels: { 'devcluster.folder': '/state/t' } }));
  });
  await once(server.listen(join(folder, 'socket')), 'listening');
  onTestFinished(async () => {
    server.close();
    await rm(folder, { recursive: true, force: true });
  });
  const engine = createEngineConnection(join(folder, 'socket'));
  return { created, fields: await useOwnVolumes(engine, { cluster: 't', nodeVolume: 'node' }, fields) };
}

it("creates a writer's volume with the labels by which the cluster's removal finds it", async () => {
  const Labels = { 'devcluster.cluster': 't', 'devcluster.kind': 'volume', 'devcluster.folder': '/state/t' };
  expect(await replace({ Binds: ['data:/data', '/srv:/srv:rw'] }, ['data'])).toEqual({
    created: [{ Name: own, Labels }],
    fields: { Binds: [`${own}:/data`, '/srv:/srv:rw'] },
  });
});

it.each([
  [['data'], 'data'],
  [['data', own], own],
  [[], own],
])('among the volumes %j, gives a reader %s', async (existing, expected) => {
  expect((await replace({ Binds: ['data:/data:z,ro'] }, existing)).fields.Binds).toEqual([`${expected}:/data:z,ro`]);
});

it("drops the driver of a writer's volume, but not of a reader's", async () => {
  const VolumeOptions = { DriverConfig: { Name: 'local', Options: { type: 'nfs' } } };
  const writer = { Type: 'volume', Source: 'data', Target: '/data', ReadOnly: false, VolumeOptions } as const;
  const reader = { ...writer, Source: 'maps', ReadOnly: true };
  expect((await replace({ Binds: null, Mounts: [writer, reader], VolumeDriver: 'rexray' })).fields).toEqual({
    Mounts: [{ ...writer, Source: own, VolumeOptions: {} }, reader],
  });
});

it('leaves host paths and anonymous volumes as they are', async () => {
  const fields: VolumeFields = { Binds: ['/srv:/srv'], Mounts: [{ Type: 'volume', Target: '/a', ReadOnly: false }] };
  expect(await replace(fields)).toEqual({ created: [], fields });
});
