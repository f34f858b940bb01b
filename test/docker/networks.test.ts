import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { canHaveOwnNetwork, openOwnNetwork } from '../support/own-network.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkplace } from './cluster.ts';
import { startOwnEngine, whyNoOwnEngine } from './own-engine.ts';

const reason = whyNoOwnEngine() ?? (canHaveOwnNetwork() ? undefined : 'overlayfs does not work here');
const none = skipped(reason === undefined, 'a Docker cluster in changing networks', reason ?? '');

it.skipIf(none)('starts offline, and takes new nameservers at the next `up`, keeping its data', async () => {
  const engine = await startOwnEngine();
  onTestFinished(() => engine.close());
  await engine.start();
  const network = await openOwnNetwork(engine.prefix);
  onTestFinished(() => network.close());
  const place = await createDockerWorkplace({ DOCKER_HOST: `unix://${engine.socketPath}` }, network.prefix);
  onTestFinished(() => place.close());
  const config = join(place.folder, 'devcluster.yml');
  writeFileSync(config, 'nodes: 1\n');
  const up = async () => {
    const { code, stderr } = await place.run('up', '--no-samples', '--config', config);
    expect(code, stderr).toBe(0);
    return stderr;
  };

  await up();
  await place.run('exec', 'node-1', '--', 'sh', '-c', 'echo kept >note');
  expect((await place.run('dns', 'example.test')).stderr).toContain('no nameserver that containers can use');

  await network.serve({ '198.51.100.1': '192.0.2.1' });
  network.setNameservers('198.51.100.1');
  expect(await up()).toContain('Restarting node-1');
  expect((await place.run('dns', 'example.test')).stdout).toContain('192.0.2.1');
  expect((await place.run('exec', 'node-1', '--', 'cat', 'note')).stdout).toBe('kept\n');

  network.setNameservers();
  expect(await up()).not.toContain('Restarting');
});
