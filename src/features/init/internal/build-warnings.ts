// Describes what is doubtful or missing in the items of `build` that `init` writes, with the lines that settle it.
import { unresolved } from '../../builds/interpolate.ts';
import { formatInline } from '../../preflight/findings.ts';
import { locateBuild } from './dockerfiles.ts';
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
