import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError, messageOf, systemCode } from '#support/errors';
import { readTextFile, resolveUserPath } from '#support/files/text-file';
import { checkSecretName, noSuchSecret, type SecretOrigin, secretPath } from '../../cluster/data/secret-store.ts';
import {
  describeSource,
  extractSecret,
  findOverridingSource,
  findSecret,
  inspectSecret,
  type SecretSources,
  storeGivenSecret,
} from '../../features/secrets/configured.ts';
import { parseDotenv } from '../../features/secrets/dotenv.ts';
import type { CliCluster } from '../cluster/open-cluster.ts';
import { announceCluster } from '../cluster/owner.ts';
import type { Context } from '../commands.ts';
import { type GivenSecrets, openGivenSecrets } from '../deploying/given-secrets.ts';
import { formatTable } from '../terminal/table.ts';
import { confirm, readSecretInput } from '../terminal/user-input.ts';

/**
 * `secret set|import|list|remove [NAME|FILE]`: reads values from standard input, a prompt or a file, and never prints
 * them.
 */
export async function run(context: Context<'secret'>): Promise<void> {
  const { action } = context.arguments;
  const given = await openGivenSecrets(context);
  if (action === 'set') return set(context, given);
  if (action === 'import') return importFile(context, given);
  return action === 'remove' ? remove(context, given) : list(context, given);
}

function requireArgument(context: Context<'secret'>, example: string, what = 'secret'): string {
  if (context.arguments.name) return context.arguments.name;
  throw new DevclusterError('usage', 'USAGE', `Name the ${what}`, { hint: `For instance: ${example}` });
}

async function set(context: Context<'secret'>, given: GivenSecrets): Promise<void> {
  const name = requireArgument(context, adaptCommands('devcluster secret set DB_PASSWORD'));
  const path = checkSecretName(name);
  const value = extractSecret(await readSecretInput(context, `Value of ${name}:`), context.progress.warn);
  if (value.length === 0)
    throw new DevclusterError('usage', 'NO_VALUE', `The value of '${name}' is empty`, {
      hint: adaptCommands`Pipe it in: printf %s "$VALUE" | devcluster secret set ${name}`,
    });
  const changed = await given.store.has(name);
  if (changed) await announceCluster(context);
  await storeGivenValues(context, given, new Map([[name, value]]));
  const text = `The secret '${name}' is ${changed ? 'changed' : 'set'}.`;
  context.output.result({ name, changed }, await withRestartHint(given, [path], text));
}

async function importFile(context: Context<'secret'>, given: GivenSecrets): Promise<void> {
  const file = requireArgument(context, adaptCommands('devcluster secret import .env'), 'file');
  let text: string;
  try {
    text = await readTextFile(resolveUserPath(context.cwd, file));
  } catch (error) {
    const why = systemCode(error) === 'ENOENT' ? 'there is no such file' : messageOf(error);
    throw new DevclusterError('usage', 'FILE_NOT_READABLE', `Can't read ${file}: ${why}`, { cause: error });
  }
  const values = parseDotenv(text, file, context.progress.warn);
  const names = [...values.keys()];
  for (const name of names) checkSecretName(name);
  if ((await Promise.all(names.map((name) => given.store.has(name)))).includes(true)) await announceCluster(context);
  await storeGivenValues(context, given, values);
  const summary = names.length === 0 ? `${file} holds no values.` : `Imported ${names.join(', ')}.`;
  context.output.result({ imported: names }, await withRestartHint(given, names, summary));
}

async function storeGivenValues(
  { env, progress }: Context<'secret'>,
  { store, cluster, ...configured }: GivenSecrets,
  values: ReadonlyMap<string, string | Buffer>,
): Promise<void> {
  for (const [name, value] of values) {
    await storeGivenSecret(store, configured, name, value);
    const source = await findOverridingSource(store, name, { ...configured, env });
    if (source)
      progress.warn(
        `The next \`up\` or \`deploy\` replaces '${name}' with the value of the ${source}. To keep yours, change it there.`,
      );
  }
  await cluster?.runtime.docker?.copyFilesToNodes(cluster.plan);
}

async function list(context: Context<'secret'>, { store, sources, folder }: GivenSecrets): Promise<void> {
  const document: { name: string; from: string; available: boolean; changedAt?: string }[] = [];
  for (const { name, changedAt } of await store.list())
    document.push({
      name,
      from: describeOrigin(sources, name, await store.readOrigin(name)),
      available: true,
      changedAt,
    });
  const environment = { env: context.env, folder, warn: context.progress.warn, keepsStored: true };
  for (const [name, secret] of Object.entries(sources)) {
    const { stored, choice, warning } = await inspectSecret(store, name, secret, environment);
    if (warning !== undefined) context.progress.warn(warning);
    if (stored) continue;
    const origin = typeof choice === 'string' ? undefined : choice.origin;
    document.push({
      name: secretPath(name),
      from: describeOrigin(sources, name, origin),
      available: origin !== undefined,
    });
  }
  const rows = document.map((each) => [
    each.name,
    each.from,
    each.changedAt?.replace('T', ' ').slice(0, 19) ?? (each.available ? 'not stored yet' : 'not available'),
  ]);
  const heading = ['SECRET', 'FROM', 'CHANGED (UTC)'].map(context.output.style.bold);
  context.output.result(
    document,
    rows.length === 0
      ? adaptCommands('No secrets. Set one with `devcluster secret set NAME`.')
      : formatTable([heading, ...rows], context.output.style),
  );
}

function describeOrigin(sources: SecretSources['sources'], name: string, origin?: SecretOrigin): string {
  if (origin?.from === 'default') return 'default';
  const secret = findSecret(sources, name);
  // Earlier releases didn't mark a source's value, so only a default or a replaced file shows that the user has given one.
  const isGiven = origin && !origin.from && (secret?.default !== undefined || origin.replacedFile !== undefined);
  return secret && !isGiven ? describeSource(secret) : verbatim('devcluster secret');
}

async function remove(context: Context<'secret'>, { store, cluster }: GivenSecrets): Promise<void> {
  const name = requireArgument(context, adaptCommands('devcluster secret remove DB_PASSWORD'));
  if (!(await store.has(name))) throw noSuchSecret(name);
  await announceCluster(context);
  const path = secretPath(name);
  const appsUsingSecret = cluster ? await findAppsUsing(cluster, [path]) : [];
  if (appsUsingSecret.length > 0)
    await confirm(context, `Remove '${name}' all the same?`, [
      `${appsUsingSecret.join(', ')} could not start new tasks then.`,
    ]);
  await store.remove(name);
  await cluster?.runtime.docker?.copyFilesToNodes(cluster.plan, [path]);
  context.output.result({ name, removed: true }, `The secret '${name}' is removed.`);
}

/** Appends the commands that restart the apps with these secrets, since running tasks keep the old values. */
async function withRestartHint({ cluster }: GivenSecrets, names: readonly string[], text: string): Promise<string> {
  if (!cluster) return `${text}\n${adaptCommands('The cluster gets its secrets from the next `devcluster up`.')}`;
  const appsUsingSecrets = await findAppsUsing(cluster, names);
  if (appsUsingSecrets.length === 0) return text;
  return `${text}\nTasks get it when they are restarted:\n${appsUsingSecrets.map((id) => adaptCommands`  devcluster restart-app ${id}`).join('\n')}`;
}

/** Apps that refer to one of the secrets, given by their paths; none if Marathon doesn't answer. */
async function findAppsUsing({ marathon }: CliCluster, paths: readonly string[]): Promise<string[]> {
  const apps = await marathon.apps().catch(() => []);
  return apps
    .filter(({ secrets }) => Object.values(secrets ?? {}).some(({ source }) => paths.includes(secretPath(source))))
    .map(({ id }) => id);
}
