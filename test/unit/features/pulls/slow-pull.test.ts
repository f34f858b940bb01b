// A pull with the user's login that outlasts the deployment's time. The test fires the timeouts itself.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { pullMissingImages } from '../../../../src/features/pulls/pull.ts';
import { holdTime } from '../../../support/fake-time.ts';
import { createRecordingContext } from '../recorded-progress.ts';

/** This is shorter than the silence after which a pull counts as stalled. */
const deploymentMs = 60_000;

/** Starts an engine without images, whose pull goes on until the test ends it. */
async function startEngine() {
  const pull = Promise.withResolvers<ServerResponse>();
  const inspections: string[] = [];
  const server = createServer(({ method, url = '' }, response) => {
    if (method === 'POST') return pull.resolve(response.writeHead(200));
    if (url.endsWith('/_ping')) return void response.end('OK');
    inspections.push(url);
    response.writeHead(404, { 'Content-Type': 'application/json' }).end('{"message":"no such image"}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return { host: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, pull: pull.promise, inspections };
}

/** Starts a pull, and lets the time pass until a second before the deployment's end. */
async function outlastDeployment() {
  const engine = await startEngine();
  const { context, steps } = await createRecordingContext();
  const auths = { 'https://index.docker.io/v1/': { auth: btoa('anna:secret') } };
  writeFileSync(join(context.cwd, 'config.json'), JSON.stringify({ auths }));
  const env = { ...context.env, DOCKER_HOST: engine.host, DOCKER_CONFIG: context.cwd };
  const destination = { name: 'own', cluster: { plan: { runtime: 'docker', nodes: [] } } };
  const apps = [{ id: '/web', container: { docker: { image: 'web:1' } } }];
  holdTime();
  const deadline = performance.now() + deploymentMs;
  const pulling = pullMissingImages({ ...context, env }, destination as never, { apps, deadline });
  const download = await engine.pull;
  vi.advanceTimersByTime(deploymentMs - 1000);
  return { available: await pulling, steps, download, inspections: engine.inspections };
}

it('leaves the image to the agent while the deployment still has time to be sent', async () => {
  const { available, steps } = await outlastDeployment();
  expect([...available]).toEqual([]);
  expect(steps).toEqual([expect.stringMatching(/^pull web:1: fail .*the node tries without it: the time is up/)]);
});

it('keeps downloading after that, so that the agent can take over', async () => {
  const { download, inspections } = await outlastDeployment();
  inspections.length = 0;
  download.end('{"status":"Done"}\n');
  // Only a pull that has read its response to the end inspects the image.
  await expect.poll(() => inspections).toContainEqual(expect.stringContaining('/images/web:1/json'));
});

it('ends the download when the agent has had the time to join it', async () => {
  const { download } = await outlastDeployment();
  vi.advanceTimersByTime(11_000);
  await expect.poll(() => download.destroyed).toBe(true);
});
