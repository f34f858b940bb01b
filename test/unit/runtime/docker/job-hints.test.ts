// Hints for users whose Docker isn't a plain local one.
import { realpathSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { isHiddenFromEditor } from '../../../../src/cli/commands/open.ts';
import { withFallbackHint } from '../../../../src/cluster/up/docker-fallback.ts';
import type { UpRun } from '../../../../src/cluster/up/run.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { findMountedSocketGroup } from '../../../../src/runtime/docker/engine/own-container.ts';

it("finds a socket's group only if the socket is mounted into this container", () => {
  const socket = realpathSync(process.execPath);
  const hostname = `1 0 8:1 /containers/${'a'.repeat(64)}/hostname /etc/hostname rw`;
  const mount = `2 0 0:5 /docker.sock ${socket} rw`;
  const groups = [`${hostname}\n${mount}`, hostname, mount].map((mounts) => findMountedSocketGroup(socket, mounts));
  expect(groups).toEqual([statSync(socket).gid, undefined, undefined]);
});

it.each([
  ['http://127.64.215.1:8090', { REMOTE_CONTAINERS: 'true' }, true],
  ['http://127.0.0.10:8090', { CODESPACES: 'true' }, true],
  ['http://127.0.0.1:8090', { CODESPACES: 'true' }, false],
  ['http://127.64.215.1:8090', {}, false],
])('knows whether an editor hides %s with %o', (url, env, isHidden) => {
  expect(isHiddenFromEditor(url, env)).toBe(isHidden);
});

it.each([
  [undefined, true],
  ['the image of /web', false],
])('offers local processes after a refusal unless the project needs Docker for %s', async (docker, isOffered) => {
  const { config } = await loadConfig({ cwd: '/', env: {}, flags: { name: 'test' } });
  const refusal = new DevclusterError('unexpected', 'DOCKER_REFUSED', 'Docker refuses');
  const record = { config, runtime: 'docker' };
  const run = { record, existing: 'nothing', needs: { docker }, options: { loaded: { config } } };
  withFallbackHint(refusal, run as UpRun);
  expect(/runtime\W+process/.test(refusal.hint ?? '')).toBe(isOffered);
});
