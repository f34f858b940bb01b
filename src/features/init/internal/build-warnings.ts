// Describes what is doubtful or missing in the items of `build` that `init` writes, with the lines that settle it.
import { isIPv4 } from 'node:net';
import { findBlockingPattern } from '#protocols/devcluster/blocked-names';
import { decideHostAccess, isolationRemedy } from '../../../config/host-access.ts';
import { readAllowedHosts } from '../../../config/isolation.ts';
import type { ClusterConfig } from '../../../config/types.ts';
import { unresolved } from '../../builds/interpolate.ts';
import { isOutsideHost } from '../../preflight/addresses.ts';
import { formatInline } from '../../preflight/findings.ts';
import type { Finding } from '../../preflight/types.ts';
import { listDockerfileHosts } from './dockerfile-hosts.ts';
import { locateBuild } from './dockerfiles.ts';
import { addAllowedHosts } from './fetch-hosts.ts';
import type { ImageConflict } from './image-conflicts.ts';
import type { ImageMatch } from './images.ts';
import type { Repository } from './repository.ts';

export function describeConflict({ match: { use, dockerfile, build }, reason, isRefuted }: ImageConflict): string {
  const item = formatInline({ app: use.app, container: use.container, ...build });
  return isRefuted
    ? `${use.app} isn't built from ${dockerfile.path}, since ${reason}\n  If it should be, add under \`build\`:\n    - ${item}`
    : `${use.app} is built from ${dockerfile.path}, but ${reason}\n  If that is another program, remove ${use.app} from \`build\`.`;
}

export function listAlternatives(repository: Repository, { use, alternatives }: ImageMatch): string[] {
  return alternatives.map(
    (each) => `- ${formatInline({ app: use.app, container: use.container, ...locateBuild(repository, each) })}`,
  );
}

/** Secrets and keys give a build access to the user's credentials, and a platform may need emulation, so none is copied. */
export function listOmittedSettings({ use, service }: ImageMatch): string[] {
  const { platform = [], ssh = [], secrets = [] } = service?.settings ?? {};
  const settings = {
    platform: platform.at(-1)?.replaceAll(unresolved, 'PLATFORM'),
    ssh: ssh.length > 0 && [...new Set(ssh)].map((id) => (id === 'default' ? id : `${id}=PATH`)),
    secrets: secrets.length > 0 && Object.fromEntries(secrets.map((id) => [id, { file: 'PATH' }])),
  };
  const lines = Object.entries(settings).flatMap(([key, value]) => (value ? `${key}: ${formatInline(value)}` : []));
  return lines.length > 0 ? [[`for ${use.app}:`, ...lines].join('\n    ')] : [];
}

/**
 * Describes the outside hosts in the Dockerfiles' `ENV`. They aren't blocked unasked, since many are only for downloads.
 * @param solved the findings whose fixes are written, which may block a host or give it an alias
 */
export function describeDockerfileHosts(
  built: readonly ImageMatch[],
  config: ClusterConfig,
  solved: readonly Finding[],
): string | undefined {
  const { network } = config;
  const allowed = readAllowedHosts(addAllowedHosts(config, solved));
  const fixes = solved.flatMap(({ fix }) => (fix?.type === 'setting' && fix.path[0] === 'network' ? fix : []));
  const settled = new Set([
    ...Object.keys(network.aliases ?? {}),
    ...fixes.flatMap(({ path, value }) => (path[1] === 'blocked' ? value : path[2])),
  ]);
  const found = built
    .flatMap((match) => listDockerfileHosts(match).map((each) => ({ ...each, match })))
    .filter(({ host }) => isOutsideHost(host, network.domain) && !settled.has(host))
    .filter(({ host }) => decideHostAccess(allowed, host) !== 'refused')
    .filter(({ host }) => findBlockingPattern(host, network.blocked ?? []) === undefined);
  if (found.length === 0) return undefined;
  const names = [...new Set(found.map(({ host }) => host))].filter((host) => !isIPv4(host));
  const patches = found
    .filter(({ host }) => isIPv4(host))
    .map(({ match, variable }) => ({ app: match.use.app, set: { [`env.${variable}`]: 'VALUE' } }));
  const formatItems = (heading: string, items: unknown[]) =>
    items.length > 0 ? [heading, ...new Set(items.map((item) => `  - ${formatInline(item)}`))] : [];
  return [
    "these hosts in a Dockerfile's ENV aren't blocked, and may be production's:",
    ...new Set(found.map(({ match, variable, host }) => `${match.dockerfile.path}: ${variable}: ${host}`)),
    ...formatItems('To block them, add under `network.blocked`:', names),
    ...formatItems("An IP address can't be blocked, so replace it under `patches`:", patches),
    ...(allowed ? [] : [isolationRemedy]),
  ].join('\n  ');
}
