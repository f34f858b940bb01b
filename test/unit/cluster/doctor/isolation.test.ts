import { expect, it } from 'vitest';
import { checkIsolation } from '../../../../src/cluster/doctor/isolation.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import type { DockerEngine } from '../../../../src/runtime/docker/engine/engine.ts';
import { engineError } from '../../../../src/runtime/docker/engine/errors.ts';

const json = { message: 'unable to derive the IP value for host-gateway' };
const refusal = engineError({ statusCode: 500, json }, { from: 'DOCKER_HOST', kind: 'unix', socketPath: '/d.sock' });

function check(raw: RawConfig, need?: string) {
  const engine = { machine: async () => ({}), with: () => Promise.reject(refusal) } as unknown as DockerEngine;
  return checkIsolation(engine, 'image', { config: applyDefaults(raw, 'test'), findDockerNeed: async () => need });
}

it("fails if Docker can't isolate a project that needs Docker", async () => {
  const finding = { state: 'failure', hint: expect.stringMatching(/--host-gateway-ip.*allowed: all/) };
  expect(await check({}, 'the image of /web')).toMatchObject(finding);
});

it('only warns if the project can run as local processes', async () => {
  expect(await check({})).toMatchObject({ state: 'warning', hint: expect.stringContaining('local processes') });
});

it.each<RawConfig>([{ network: { allowed: 'all' } }, { runtime: 'process' }])('says nothing with %j', async (raw) => {
  expect(await check(raw)).toBeUndefined();
});
