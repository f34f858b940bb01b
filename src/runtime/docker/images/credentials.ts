import { execFile } from 'node:child_process';
import type { AuthConfig } from 'dockerode';
import { dockerHubKey, findRegistryCredentials } from '../../../protocols/docker-auth.ts';
import { DevclusterError, valueOr } from '../../../support/errors.ts';
import { isMissingProgram } from '../../../support/processes/program-path.ts';
import type { Variables } from '../../../support/processes/variables.ts';
import { type DockerConfig, dockerConfigFolder, readDockerConfig } from '../engine/docker-config.ts';

/**
 * The credentials for a registry, where the docker command looks for them: in DOCKER_AUTH_CONFIG, by a credential
 * helper, in its configuration. Undefined if there are none.
 * @throws DevclusterError usage when the configuration can't be read
 */
export async function credentialsFor(registry: string, env: Variables): Promise<AuthConfig | undefined> {
  const key = registry === 'docker.io' ? dockerHubKey : registry;
  const fromVariable = findAuthEntry(readAuthVariable(env), key);
  if (fromVariable) return fromVariable;
  const config = readDockerConfig(dockerConfigFolder(env), "Repair it: it is what 'docker login' writes.");
  const helper = config.credHelpers?.[registry] ?? config.credHelpers?.[key] ?? config.credsStore;
  return (helper && (await runCredentialHelper(helper, key, env))) || findAuthEntry(config, key);
}

/** An invalid DOCKER_AUTH_CONFIG is ignored, as the `docker` command ignores it. */
function readAuthVariable({ DOCKER_AUTH_CONFIG: text = '' }: Variables): DockerConfig {
  return valueOr(() => (JSON.parse(text) ?? {}) as DockerConfig, {});
}

function findAuthEntry({ auths }: DockerConfig, key: string): AuthConfig | undefined {
  const found = findRegistryCredentials(auths, key);
  if (found?.identitytoken) return { identitytoken: found.identitytoken, serveraddress: key } as unknown as AuthConfig;
  return found?.username ? found : undefined;
}

/** Runs a credential helper: `get` reads the registry from standard input and writes JSON to standard output. */
function runCredentialHelper(name: string, registry: string, env: Variables): Promise<AuthConfig | undefined> {
  if (!/^[\w.-]+$/.test(name)) return Promise.resolve(undefined);
  return new Promise((resolve, reject) => {
    const child = execFile(
      `docker-credential-${name}`,
      ['get'],
      { timeout: 10_000, env: env as NodeJS.ProcessEnv },
      (error, stdout) => {
        if (isMissingProgram(error, `docker-credential-${name}`, env.PATH))
          return reject(
            new DevclusterError('missing', 'NO_CREDENTIAL_HELPER', `docker-credential-${name} is not on the PATH`, {
              hint: "The docker command's config.json names it (credsStore or credHelpers): install it, or remove the line.",
            }),
          );
        // A helper without credentials for the registry fails.
        if (error) return resolve(undefined);
        try {
          const { Username: username, Secret: secret } = JSON.parse(stdout) as { Username?: string; Secret?: string };
          if (!username || !secret) return resolve(undefined);
          resolve(
            username === '<token>'
              ? ({ identitytoken: secret, serveraddress: registry } as unknown as AuthConfig)
              : { username, password: secret, serveraddress: registry },
          );
        } catch {
          resolve(undefined);
        }
      },
    );
    child.stdin?.on('error', () => {});
    child.stdin?.end(registry);
  });
}
