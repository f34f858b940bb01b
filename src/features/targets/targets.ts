// Stores and validates targets: named Marathons that commands can use in place of the local cluster.
import { chmod } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { findCheckout } from '#support/files/checkout';
import { makeFolder, readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { thisBuild } from '#support/package/build-info';
import { homeFolder } from '#support/processes/user';
import { findClosestWord } from '#support/text/closest-word';
import type { ClientCredentials } from '../../clients/http.ts';
import type { Stamped } from '../../compatibility/stored.ts';

/** A Marathon that isn't one of devcluster's clusters. */
export interface AppTarget {
  /** Base URL without a slash at the end. */
  url: string;
  credentials?: ClientCredentials;
  /** Path of a file with the certificates to trust, PEM or DER. */
  caFile?: string;
  /** The URL of the forward proxy through which the target is reached. */
  proxy?: string;
}

export type NamedTarget = AppTarget & { name: string };

/** The target that `target use` has chosen. */
export interface DefaultTarget {
  name: string;
  /** The time of the choice, in ISO 8601. */
  since: string;
}

/** All targets of the user, and those that commands use when none is named. */
export interface TargetList {
  /** The keys are the real paths of checkouts, and of folders outside git. */
  defaults?: Readonly<Record<string, DefaultTarget>>;
  targets: Readonly<Record<string, AppTarget>>;
}

/** The reserved target name that means the user's own cluster. */
export const ownCluster = 'local';

const namePattern = /^[a-z][a-z0-9-]{0,30}$/;

/**
 * Returns the path of `$XDG_CONFIG_HOME/devcluster/targets.json`. The file isn't in the state folder, because targets
 * outlive `down`. It holds passwords, so its mode is 0600.
 */
export function targetsFile(env: Readonly<Record<string, string | undefined>>): string {
  const config = env.XDG_CONFIG_HOME && isAbsolute(env.XDG_CONFIG_HOME) ? env.XDG_CONFIG_HOME : undefined;
  return join(config ?? join(homeFolder(env), '.config'), 'devcluster', 'targets.json');
}

/** @throws DevclusterError usage when the file is damaged */
export async function readTargets(file: string): Promise<TargetList> {
  const text = await readTextIfExists(file);
  if (text === undefined) return { targets: {} };
  try {
    const { targets, defaults } = JSON.parse(text) as TargetList;
    if (typeof targets !== 'object' || targets === null) throw new Error('it has no targets');
    return { targets, ...(defaults && { defaults }) };
  } catch (error) {
    throw new DevclusterError('usage', 'TARGETS_DAMAGED', `${file} can't be used: ${messageOf(error)}`, {
      hint: adaptCommands(
        'Correct it, or restore it from a backup. Otherwise move it away, which loses its targets and their passwords, and add them again with `devcluster target add`.',
      ),
    });
  }
}

export async function writeTargets(file: string, list: TargetList): Promise<void> {
  await makeFolder(dirname(file), 0o700);
  const stored: TargetList & Stamped = { ...list, writtenBy: thisBuild() };
  await writeFileAtomic(file, `${JSON.stringify(stored, undefined, 2)}\n`, 0o600);
  await chmod(file, 0o600);
}

/** Finds the choice of `target use` for a working folder. Outside git, a choice doesn't cover subfolders, which may be other projects. */
export function findDefaultTarget({ defaults }: TargetList, cwd: string): DefaultTarget | undefined {
  return defaults?.[findCheckout(cwd).folder];
}

/** @throws DevclusterError usage */
export function checkTargetName(name: string): string {
  if (namePattern.test(name) && name !== ownCluster) return name;
  throw new DevclusterError('usage', 'BAD_TARGET_NAME', `'${name}' is not a valid target name`, {
    hint: `Use at most 31 lowercase letters, digits and hyphens, beginning with a letter; '${ownCluster}' is your own cluster.`,
  });
}

/** Checks a target's URL and normalises it. @throws DevclusterError usage */
export function checkTargetUrl(text: string): string {
  let url: URL;
  try {
    url = new URL(text);
  } catch (error) {
    throw new DevclusterError('usage', 'BAD_URL', `'${text}' is not a URL`, {
      hint: 'For instance: https://marathon.example.com:8443',
      cause: error,
    });
  }
  if (url.protocol !== 'http:' && url.protocol !== 'https:')
    throw new DevclusterError('usage', 'BAD_URL', `Marathon is reached by http or https, not by '${url.protocol}'`);
  if (url.username || url.password)
    throw new DevclusterError('usage', 'BAD_URL', 'A password in an address is seen in process lists and logs', {
      hint: adaptCommands('Use `devcluster target add NAME URL --user NAME`, which asks for it.'),
    });
  url.hash = '';
  url.search = '';
  return url.href.replace(/\/(v2|ui)?\/*$/, '').replace(/\/+$/, '');
}

/**
 * Validates a proxy's URL. As in curl, `host:port` means an `http` URL.
 * @throws DevclusterError usage
 */
export function checkProxyUrl(text: string): string {
  const url = text.includes('://') ? text : `http://${text}`;
  if (/^http:/i.test(url) && URL.canParse(url)) return url;
  throw new DevclusterError('usage', 'BAD_URL', `--proxy takes an http URL, not '${url}'`, {
    hint: 'For instance: --proxy http://proxy.example.com:3128. Such a proxy also reaches https targets.',
  });
}

/** @throws DevclusterError notFound */
export function findTarget(list: TargetList, name: string): AppTarget {
  const target = Object.hasOwn(list.targets, name) ? list.targets[name] : undefined;
  if (target) return target;
  throw new DevclusterError('notFound', 'NO_SUCH_TARGET', `There is no target '${name}'`, {
    hint: hintForUnknownTarget(name, Object.keys(list.targets)),
  });
}

function hintForUnknownTarget(name: string, known: readonly string[]): string {
  const meant = findClosestWord(name, known);
  if (meant) return `Did you mean ${meant}?`;
  if (known.length > 0) return `There is ${known.join(', ')}.`;
  return adaptCommands`Add it with \`devcluster target add ${name} https://marathon.example.com\`.`;
}
