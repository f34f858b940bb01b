// Which login is used for a registry if the docker command's settings have several.
import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { credentialsFor } from '../../../../../src/runtime/docker/images/credentials.ts';
import { createRepository } from '../../../cli/init-repository.ts';

const registry = 'registry.example:5000';
const createLogin = (user: string, key = registry) => ({ auths: { [key]: { auth: btoa(`${user}:pass:word`) } } });

const helpers = {
  'docker-credential-full': `#!/bin/sh\n[ "$1" = get ] && echo '{"Username":"helper","Secret":"pass:word"}'`,
  'docker-credential-empty': '#!/bin/sh\necho credentials not found in native keychain; exit 1',
};

it.for([
  { username: 'variable', config: createLogin('file'), variable: createLogin('variable') },
  { username: 'helper', config: { credHelpers: { [registry]: 'full' }, credsStore: 'empty', ...createLogin('file') } },
  { username: 'file', config: { credsStore: 'empty', ...createLogin('file', `https://${registry}`) } },
])('takes the login of the $username', async ({ username, config, variable = {} }) => {
  const folder = await createRepository({ 'config.json': config, ...helpers });
  for (const name of Object.keys(helpers)) await chmod(join(folder, name), 0o755);
  const env = { DOCKER_CONFIG: folder, DOCKER_AUTH_CONFIG: JSON.stringify(variable), PATH: folder };
  expect(await credentialsFor(registry, env)).toMatchObject({ username, password: 'pass:word' });
});
