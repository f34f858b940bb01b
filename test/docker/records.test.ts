/** @module-tag release */
import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { createRecordStore, type PlannedRecord } from '../../src/cluster/state/record.ts';
import { networkName } from '../../src/components/docker-names.ts';
import { openEngine } from '../../src/runtime/docker/engine/engine.ts';
import { removeFromDocker } from '../../src/runtime/docker/remove.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { engineAnswers, socketPath } from './test-engine.ts';

const none = skipped(await engineAnswers(), 'the records of clusters in Docker', 'no Docker engine answers');

describe.skipIf(none)("a cluster's record", () => {
  let workspace: DockerWorkspace;
  const up = () => workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  const openRecords = () => createRecordStore(workspace.environment);
  const readRecord = async () => (await openRecords().read(workspace.cluster)) as PlannedRecord;
  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await up();
  });
  afterAll(() => workspace.close());

  test.each(['up', 'start'])('gets the current daemon from %s if the recorded one is gone', async (command) => {
    const record = await readRecord();
    expect(record.dockerDaemon?.address).toBe(`unix://${socketPath}`);
    const { folder } = openRecords().paths.cluster(record.name);
    await openEngine(process.env).with((docker) => removeFromDocker(docker, record.name, { folder, keepData: false }));
    const address = `unix://${workspace.folder}/gone.sock`;
    await openRecords().write({ ...record, dockerDaemon: { address, resolvedAddress: address } });

    const { code, stderr } = await workspace.run(command);
    expect({ code, stderr }).toEqual({
      code: 0,
      stderr: expect.stringContaining(`${address}, which can't be reached`),
    });
    expect(stderr).not.toContain('was removed');
    expect((await readRecord()).dockerDaemon).toEqual(record.dockerDaemon);
  });

  test('is restored with the same task ports, although another program uses one', async () => {
    const { taskPorts } = (await readRecord()).allocation.nodes[0]!;
    await workspace.run('down', '--keep-data', '--json').json();
    await rm(workspace.stateHome, { recursive: true });
    const server = createServer().listen(taskPorts.begin, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');

    await up();
    expect((await readRecord()).allocation.nodes[0]!.taskPorts).toEqual(taskPorts);
  });
});

test.skipIf(none)('only its own repository takes back a cluster whose state folder is lost', async () => {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  async function upIn(name: string) {
    const folder = join(workspace.folder, name);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'devcluster.yml'), '{ nodes: 1, samples: false }');
    const { stdout } = await workspace
      .with({ folder, env: { DEVCLUSTER_NAME: workspace.cluster } })
      .run('up', '--json');
    return JSON.parse(stdout).error?.code;
  }
  expect(await upIn('shop')).toBeUndefined();
  // A repair marks the cluster again.
  await workspace.run('stop', '--json').json();
  await openEngine(process.env).with((docker) => docker.getNetwork(networkName(workspace.cluster)).remove());
  await workspace.run('start', '--json').json();
  await rm(workspace.stateHome, { recursive: true });
  expect([await upIn('blog'), await upIn('shop')]).toEqual(['OTHER_PROJECT', undefined]);
});
