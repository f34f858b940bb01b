import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { credentialsFor } from '../../../../../src/runtime/docker/images/credentials.ts';
import { holdTimeouts, untilTrue } from '../../../../support/fake-time.ts';

/** @returns an environment in which Docker's credential helper is this script, or is missing */
async function installHelper(script?: string) {
  const folder = await mkdtemp(join(tmpdir(), 'devcluster-helper-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'config.json'), JSON.stringify({ credsStore: 'test' }));
  if (script) await writeFile(join(folder, 'docker-credential-test'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return { DOCKER_CONFIG: folder, PATH: `${folder}:/usr/bin:/bin` };
}

it('gives a credential helper the registry, and only the given variables', async () => {
  const env = await installHelper(`printf '{"Username":"%s","Secret":"secret%s"}' "$(cat)" "$VITEST"`);
  expect(await credentialsFor('registry.test', env)).toMatchObject({ username: 'registry.test', password: 'secret' });
});

it.each([`echo '{"Username":"a","Secret":"b"}'; exit 1`, 'echo no JSON'])(
  'takes no credentials from `%s`',
  async (script) => {
    expect(await credentialsFor('registry.test', await installHelper(script))).toBeUndefined();
  },
);

it('reports a missing credential helper', async () => {
  await expect(credentialsFor('registry.test', await installHelper())).rejects.toMatchObject({
    code: 'NO_CREDENTIAL_HELPER',
  });
});

it('gives up on a credential helper whose child keeps the pipe open', async () => {
  const env = await installHelper('(touch "$0.started"; while [ -e "$0" ]; do sleep 0.1; done) & wait');
  holdTimeouts();
  const credentials = credentialsFor('registry.test', env);
  await untilTrue(() => existsSync(join(env.DOCKER_CONFIG, 'docker-credential-test.started')));
  vi.advanceTimersByTime(10_000);
  expect(await credentials).toBeUndefined();
});

it('gives an unattended helper no terminal to prompt on', async () => {
  // A detached process leads its own group.
  const env = await installHelper(`kill -0 -$$ && printf '{"Username":"a","Secret":"secret%s"}' "$GPG_TTY"`);
  const options = { unattended: new AbortController().signal };
  const credentials = await credentialsFor('registry.test', { ...env, GPG_TTY: '/dev/pts/1' }, options);
  expect(credentials).toMatchObject({ password: 'secret' });
});

it('stops an unattended helper when its time is up', async () => {
  const env = await installHelper('touch "$0.started"; while [ -e "$0" ]; do sleep 0.1; done');
  holdTimeouts();
  const timeout = new AbortController();
  const credentials = credentialsFor('registry.test', env, { unattended: timeout.signal });
  await untilTrue(() => existsSync(join(env.DOCKER_CONFIG, 'docker-credential-test.started')));
  timeout.abort();
  await expect(credentials).rejects.toThrow("docker-credential-test doesn't respond");
});
