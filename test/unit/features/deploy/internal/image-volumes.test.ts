// A stub stands in for the Docker engine.
import { mkdir } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { allApps, toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import { warnOfUnmountedVolumes } from '../../../../../src/features/deploy/internal/image-volumes.ts';
import { statePaths } from '../../../../../src/runtime/paths.ts';
import { startStubServer } from '../../../../support/stub-server.ts';
import { createRecordingContext } from '../../recorded-progress.ts';

it("warns of an image's unmounted VOLUME before the deployment goes on, and only once", async () => {
  const { context, warnings } = await createRecordingContext();
  const url = await startStubServer(() => ({ json: { Config: { Volumes: { '/var/lib/shop': {} } } } }));
  const env = { ...context.env, DOCKER_HOST: url.replace('http', 'tcp') };
  await mkdir(statePaths(env).cluster('shop').folder, { recursive: true });
  const marathon = { info: async () => ({ marathon_config: {} }) };
  const destination = { name: 'shop', marathon, cluster: { plan: { runtime: 'docker' }, record: {} } };
  const apps = allApps(toDefinitions('app.json', [{ id: '/db', container: { docker: { image: 'db:1' } } }]));
  const deploy = () => warnOfUnmountedVolumes({ ...context, env }, destination as never, apps, 'deploy');

  await deploy();
  expect(warnings).toEqual([expect.stringContaining('/var/lib/shop')]);
  await deploy();
  expect(warnings).toHaveLength(1);
});
