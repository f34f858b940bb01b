import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { createRecordStore, newRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { ClusterConfig, RuntimeKind } from '../../../../src/config/types.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { loadProject } from '../../../../src/features/project/project.ts';
import { currentOwner } from '../../../../src/features/temporary/reaper.ts';

let context: OperationContext;

beforeEach(async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'no-containers-'));
  const env = { XDG_STATE_HOME: cwd, DOCKER_HOST: `unix://${join(cwd, 'no-engine.sock')}` };
  context = { cwd, env, progress: noProgress, signal: new AbortController().signal };
});
afterEach(() => rm(context.cwd, { recursive: true }));

/** Loads an app with an image while Docker isn't running, and returns the error. */
async function loadImageApp(setting: ClusterConfig['runtime'], cluster?: RuntimeKind | 'temporary') {
  const config = applyDefaults({ runtime: setting }, 'test');
  if (cluster) {
    const runtime = cluster === 'temporary' ? 'process' : cluster;
    const record = newRecord({ name: 'test', runtime, engine: 'embedded', config });
    await createRecordStore(context.env).write(cluster === 'temporary' ? { ...record, owner: currentOwner() } : record);
  }
  const apps = [{ id: '/web', container: { docker: { image: 'web:1' } } }];
  const error = await loadProject(context, config, { apps, containers: false }).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ kind: 'missing', code: 'NO_CONTAINERS' });
  return error as DevclusterError;
}

it.each([undefined, 'docker', 'temporary'] as const)(
  "says that Docker isn't running (cluster: %s)",
  async (cluster) => {
    const { message, hint } = await loadImageApp('auto', cluster);
    expect(message).toMatch(/^Docker isn't running, but is needed for \/web \(web:1\)\n.*no-engine\.sock/);
    expect(hint).toContain('Check Docker there');
    expect(hint).not.toMatch(/devcluster down|--runtime/);
  },
);

it('says that an existing cluster of processes must be replaced once Docker runs', async () => {
  const { message, hint } = await loadImageApp('auto', 'process');
  expect(message).toContain("Docker isn't running");
  expect(hint).toMatch(/Check Docker there.*\n.*runs tasks as processes.*down.*--runtime docker.*snapshot restore/s);
});

it.each([undefined, 'temporary'] as const)('blames the runtime that was asked for (cluster: %s)', async (cluster) => {
  expect(await loadImageApp('process', cluster)).toMatchObject({
    message: "The runtime 'process' has no containers for /web (web:1)",
    hint: 'Leave out the image, or use --runtime docker.',
  });
});

it('says how to replace an existing cluster of processes', async () => {
  expect(await loadImageApp('process', 'process')).toMatchObject({
    message: 'This cluster runs tasks as processes and has no containers for /web (web:1)',
    hint: expect.stringContaining('devcluster down'),
  });
});
