import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { ImageSource } from '../../../../../src/features/builds/image.ts';
import { readCredentials } from '../../../../../src/features/builds/internal/build-credentials.ts';
import { createRepository } from '../../../cli/init-repository.ts';

const read = (settings: Partial<ImageSource>, env = {}) =>
  readCredentials({ folder: '/shop', dockerfile: '/shop/Dockerfile', ...settings }, env);

it('passes values from the shell in variables, never on the command line, and lists them for masking', () => {
  const args = { PLAIN: 1, KEY: { env: 'A' } };
  const secrets = { token: { env: 'UNSET', fallbackEnv: 'B' } };
  expect(read({ args, secrets }, { A: 'one', B: 'two' })).toEqual({
    flags: ['--build-arg=PLAIN=1', '--build-arg=KEY', '--secret=id=token,"env=BUILD_SECRET_0"'],
    variables: { KEY: 'one', BUILD_SECRET_0: 'two' },
    values: ['one', 'two'],
  });
});

it('passes files by their paths, and lists the content of those that BuildKit accepts for masking', async () => {
  const folder = await createRepository({ 'a"b': 'token\n', large: 'x'.repeat((500 << 10) + 1), key: '' });
  const secrets = { small: { file: 'a"b' }, large: { file: 'large' } };
  expect(read({ secrets, ssh: ['default', 'git=~/key'], configFolder: folder }, { HOME: folder })).toEqual({
    flags: [
      `--secret=id=small,"src=${folder}/a""b"`,
      `--secret=id=large,"src=${folder}/large"`,
      '--ssh=default',
      `--ssh=git=${join(folder, 'key')}`,
    ],
    variables: {},
    values: ['token'],
  });
});

it.each([
  [{ args: { KEY: { env: 'A' } } }, 'the variable A, which is not set'],
  [{ secrets: { key: { file: '/no/such/key' } } }, "/no/such/key, which doesn't exist"],
  [{ ssh: ['git=/no/such/key'] }, "/no/such/key, which doesn't exist"],
])('names what is missing for %j', (settings, problem) => {
  expect(() => read(settings)).toThrow(`The image of /shop needs ${problem}`);
});
