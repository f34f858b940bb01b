// Hands `args`, `secrets` and `ssh` to Docker. A value from the shell travels in a variable, since every user of the
// machine can read a command line.
// A build's `secrets` are defined in its own item, because the top-level `secrets` are copied into the cluster.
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { DevclusterError } from '#support/errors';
import { homeFolder } from '#support/processes/user';
import type { Variables } from '#support/processes/variables';
import { readText } from '../build-inputs.ts';
import type { ImageSource } from '../image.ts';

export interface BuildCredentials {
  flags: string[];
  variables: Record<string, string>;
  /** The texts to mask in the build's output. */
  values: string[];
}

/** BuildKit refuses larger secrets. */
const maxSecretBytes = 500 << 10;

/** @throws DevclusterError usage if a variable isn't set, or a file doesn't exist */
export function readCredentials(source: ImageSource, env: Variables): BuildCredentials {
  const { args = {}, secrets = {}, ssh = [], configFolder = '' } = source;
  const credentials: BuildCredentials = { flags: [], variables: {}, values: [] };
  const createError = (problem: string) =>
    new DevclusterError('usage', 'NO_BUILD_CREDENTIAL', `The image of ${source.folder} needs ${problem}`, {
      hint: 'Provide it, or correct `args`, `secrets` or `ssh` of that item of `build`.',
    });
  const pass = (variable: string, name: string, fallback = name) => {
    const value = env[name] ?? env[fallback];
    if (value === undefined) throw createError(`the variable ${name}, which is not set`);
    credentials.variables[variable] = value;
    credentials.values.push(value);
    return variable;
  };
  const findFile = (name: string) => {
    const path = resolve(configFolder, name.replace(/^~(?=\/)/, homeFolder(env)));
    if (!existsSync(path)) throw createError(`${path}, which doesn't exist`);
    return path;
  };
  for (const [name, value] of Object.entries(args))
    credentials.flags.push(`--build-arg=${typeof value === 'object' ? pass(name, value.env) : `${name}=${value}`}`);
  for (const [i, [id, secret]] of Object.entries(secrets).entries()) {
    const file = 'file' in secret ? findFile(secret.file) : '';
    if (file && statSync(file).isFile() && statSync(file).size <= maxSecretBytes)
      credentials.values.push(readText(file) ?? '');
    // Docker reads the option as a line of CSV.
    const field = 'env' in secret ? `env=${pass(`BUILD_SECRET_${i}`, secret.env, secret.fallbackEnv)}` : `src=${file}`;
    credentials.flags.push(`--secret=id=${id},"${field.replaceAll('"', '""')}"`);
  }
  for (const item of ssh) credentials.flags.push(`--ssh=${item.replace(/(?<==).+/, findFile)}`);
  // A file such as .npmrc has its token after an equals sign.
  const values = credentials.values.flatMap((value) => [value.trim(), ...(value.match(/(?<==)[\w+/.-]{16,}/g) ?? [])]);
  return { ...credentials, values: values.filter(Boolean) };
}
