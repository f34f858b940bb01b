import { resolve } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf, systemCode } from '#support/errors';
import { findCheckout } from '#support/files/checkout';
import { readCertificates } from '#support/secrets/certificates';
import { hideUriCredentials } from '#support/secrets/uri-credentials';
import { createMarathonClient } from '../../clients/marathon.ts';
import { extractSecret } from '../../features/secrets/configured.ts';
import {
  type AppTarget,
  checkProxyUrl,
  checkTargetName,
  checkTargetUrl,
  findDefaultTarget,
  findTarget,
  ownCluster,
  readTargets,
  targetsFile,
  writeTargets,
} from '../../features/targets/targets.ts';
import type { Context } from '../commands.ts';
import { formatTable } from '../terminal/table.ts';
import { readSecretInput } from '../terminal/user-input.ts';

/** `target add|list|use|remove [NAME] [URL]`: manages other Marathons that apps can be deployed to. */
export async function run(context: Context<'target'>): Promise<void> {
  switch (context.arguments.action) {
    case 'add':
      return add(context);
    case 'use':
      return use(context);
    case 'remove':
      return remove(context);
    default:
      return list(context);
  }
}

async function add(context: Context<'target'>): Promise<void> {
  const name = checkTargetName(requireName(context));
  const url = checkTargetUrl(context.arguments.url ?? '');
  const file = targetsFile(context.env);
  const targets = await readTargets(file);
  const { ca: caFile, proxy } = context.options;
  const target: AppTarget = {
    url,
    ...(proxy === undefined ? {} : { proxy: checkProxyUrl(proxy) }),
    ...(await readCredentials(context, name)),
    ...(caFile === undefined ? {} : { caFile: resolve(context.cwd, caFile) }),
  };
  if (target.caFile)
    await readCertificates(target.caFile).catch((error: unknown) => {
      const why = systemCode(error) === 'ENOENT' ? 'there is no such file' : messageOf(error);
      throw new DevclusterError('usage', 'FILE_NOT_READABLE', `Can't read ${caFile}: ${why}`, {
        hint: 'Name a file with the certificates to trust, in PEM or DER.',
        cause: error,
      });
    });
  await writeTargets(file, { ...targets, targets: { ...targets.targets, [name]: target } });
  const problem = await probeTarget(target);
  if (problem) context.progress.warn(`added, but it doesn't answer as expected: ${problem}`);
  context.output.result(
    { name, url, reachable: problem === undefined },
    adaptCommands`The target '${name}' is added. Use it with --target ${name}, or make it this folder's default with \`devcluster target use ${name}\`.`,
  );
}

async function readCredentials(context: Context<'target'>, name: string): Promise<Pick<AppTarget, 'credentials'>> {
  const user = context.options.user;
  if (user !== undefined && context.options.token === true)
    throw new DevclusterError('usage', 'USAGE', "--user and --token can't be used together", {
      hint: 'Leave one out.',
    });
  const promptHidden = async (what: string) => {
    const text = extractSecret(await readSecretInput(context, `${what}:`), context.progress.warn).toString('utf8');
    if (text !== '') return text;
    throw new DevclusterError('usage', 'NOTHING_GIVEN', `${what} is empty`, {
      hint: adaptCommands('Type it at the prompt, or pipe it in: printf %s "$PASSWORD" | devcluster target add …'),
    });
  };
  if (user !== undefined)
    return { credentials: { user, password: await promptHidden(`Password of ${user} at ${name}`) } };
  if (context.options.token === true) return { credentials: { token: await promptHidden(`Token for ${name}`) } };
  return {};
}

/**
 * Returns why the target doesn't respond like a Marathon, if so. That only causes a warning, since a target may be
 * added before it is reachable.
 */
async function probeTarget({ url, credentials, caFile, proxy }: AppTarget): Promise<string | undefined> {
  try {
    const ca = caFile === undefined ? undefined : await readCertificates(caFile);
    await createMarathonClient({ urls: [url], timeoutMs: 3000, credentials, ca, proxy }).info();
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

async function use(context: Context<'target'>): Promise<void> {
  const name = requireName(context);
  const file = targetsFile(context.env);
  const { targets, defaults = {} } = await readTargets(file);
  const { folder } = findCheckout(context.cwd);
  const { [folder]: _, ...others } = defaults;
  if (name === ownCluster) {
    await writeTargets(file, { targets, defaults: others });
    return context.output.result({ current: ownCluster }, 'Commands are about your own cluster again.');
  }
  // This throws for an unknown name.
  findTarget({ targets }, name);
  await writeTargets(file, { targets, defaults: { ...others, [folder]: { name, since: new Date().toISOString() } } });
  context.output.result(
    { current: name },
    adaptCommands`In ${folder}, commands about apps go to '${name}' now; \`devcluster target use ${ownCluster}\` ends that.`,
  );
}

async function remove(context: Context<'target'>): Promise<void> {
  const name = requireName(context);
  const file = targetsFile(context.env);
  const { targets, defaults = {} } = await readTargets(file);
  // This throws for an unknown name.
  findTarget({ targets }, name);
  const { [name]: _, ...rest } = targets;
  const otherDefaults = Object.entries(defaults).filter(([, each]) => each.name !== name);
  await writeTargets(file, { targets: rest, defaults: Object.fromEntries(otherDefaults) });
  context.output.result({ name, removed: true }, `The target '${name}' is removed.`);
}

/** Lists the targets, without their passwords and tokens. */
async function list(context: Context<'target'>): Promise<void> {
  const stored = await readTargets(targetsFile(context.env));
  const current = findDefaultTarget(stored, context.cwd)?.name ?? ownCluster;
  const document = Object.entries(stored.targets).map(([name, { url, credentials, caFile, proxy }]) => ({
    name,
    url,
    current: name === current,
    auth: describeAuth(credentials),
    ...(caFile === undefined ? {} : { caFile }),
    ...(proxy === undefined ? {} : { proxy: hideUriCredentials(proxy) }),
  }));
  const { bold } = context.output.style;
  const rows = [
    [current === ownCluster ? '*' : '', ownCluster, 'your own cluster', ''],
    ...document.map((each) => [
      each.current ? '*' : '',
      each.name,
      each.url + (each.proxy ? ` via ${each.proxy}` : ''),
      each.auth,
    ]),
  ];
  context.output.result(
    document,
    formatTable([['', 'TARGET', 'URL', 'AUTH'].map(bold), ...rows], context.output.style),
  );
}

function describeAuth(credentials: AppTarget['credentials']): string {
  if (!credentials) return 'none';
  return 'token' in credentials ? 'token' : `user ${credentials.user}`;
}

function requireName(context: Context<'target'>): string {
  const name = context.arguments.name;
  if (name) return name;
  throw new DevclusterError('usage', 'USAGE', 'Name a target', {
    hint: adaptCommands('For instance: devcluster target add shared https://marathon.example.com'),
  });
}
