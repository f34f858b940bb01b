import { expect, it } from 'vitest';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { inContainer } from '../../src/runtime/docker/containers.ts';
import { inImage } from '../../src/runtime/docker/images/embedded-image.ts';
import { until } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkplace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';

const none = skipped(await engineAnswers(), 'a crash in Docker', 'no Docker engine answers');

it.skipIf(none)('status shows why a node in Docker has ended', async () => {
  const place = await createDockerWorkplace();
  const status = async () => JSON.parse((await place.run('status', '--json')).stdout) as StatusDocument;
  try {
    await place.json('up', '--nodes', '1', '--no-samples');
    const { Id } = await place.inspect('node-1');
    // From its next start on, this container's host has an unhandled error on SIGUSR2.
    const fault = `process.on('SIGUSR2', () => { throw new Error('a bug'); });`;
    await testEngine.exec(Id, ['/bin/sh', '-c', 'printf "\\n%s\\n" "$0" >> "$1"', fault, inImage.host]);
    const killed = await place.json<StatusDocument>('node', 'kill', 'node-1');
    expect(killed.nodes[0]?.failure).toMatchObject({ cause: 'killed', restart: 'none' });
    expect((await place.json<StatusDocument>('start')).nodes[0]).not.toHaveProperty('failure');

    const { pid } = JSON.parse(await testEngine.exec(Id, ['cat', inContainer.pidFile]));
    await testEngine.exec(Id, ['/bin/sh', '-c', `kill -USR2 ${pid}`]);
    const back = await until(status, ({ state, nodes }) => state === 'running' && nodes[0]?.failure !== undefined);
    expect(back.nodes[0]?.failure).toMatchObject({ cause: 'internal-error', restart: 'done', error: 'a bug' });
    expect(await place.takeUncaught()).toEqual([expect.stringContaining('a bug')]);

    await place.act('node-1', 'kill');
    const down = await until(status, ({ nodes }) => nodes[0]?.failure?.restart === 'none');
    expect(down.nodes[0]?.failure?.message).toBe('it ended with exit code 137 (SIGKILL)');
  } finally {
    await place.close();
  }
});
