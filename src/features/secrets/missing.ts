// The error for secrets with which no task can start.
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { nameSettings } from '#support/wording';
import { secretPath } from '../../cluster/data/secret-store.ts';
import type { ConfiguredSecret } from '../../config/types.ts';
import { describeSource, findSecret, type SecretSources } from './configured.ts';

export interface NeededSecret {
  name: string;
  /** The location of the reference, which begins a message. */
  where: string;
}

export interface MissingSecret extends NeededSecret {
  /** Whether a former value is stored. */
  isStale?: boolean;
  /** Why its source can't be read. */
  problem?: string | undefined;
}

/**
 * @param isTemporary `secret set` would change another cluster than the temporary one of `run` or the library
 * @throws DevclusterError usage / SECRET_MISSING; missing for a temporary cluster's unreadable source
 */
export function assertNoneIsMissing(
  missing: readonly MissingSecret[],
  { sources, isTemporary }: Pick<SecretSources, 'sources'> & { isTemporary: boolean },
): void {
  const secrets = [...Map.groupBy(missing, ({ name }) => secretPath(name)).values()].map(([first]) => first!);
  if (secrets.length === 0) return;
  const lines = secrets.flatMap(({ name, where, isStale, problem }) => [
    `${where}: ${isStale ? `the stored value of '${name}' may be outdated` : `there is no secret '${name}'`}`,
    ...(problem === undefined ? [] : [problem]),
  ]);
  const names = secrets.map(({ name }) => name);
  const hints = names.map((name) => adviseRemedy(name, findSecret(sources, name), isTemporary));
  const options = { hint: [...new Set(hints)].join('\n'), details: { secrets: names } };
  if (isTemporary && names.some((name) => findSecret(sources, name)))
    throw new DevclusterError('missing', 'SECRET_MISSING', lines.join('\n'), options);
  throw new DevclusterError('usage', 'SECRET_MISSING', lines.join('\n'), options);
}

function adviseRemedy(name: string, secret: ConfiguredSecret | undefined, isTemporary: boolean): string {
  const command = adaptCommands`\`devcluster secret set ${name}\``;
  const settings = `\`secrets\` in ${nameSettings()}`;
  if (!secret) return `${isTemporary ? 'Name' : `Set it with ${command}, or name`} where it is under ${settings}.`;
  const remedy = `${'file' in secret ? 'Provide' : 'Set'} the ${describeSource(secret)}`;
  const correction = 'file' in secret ? `, or correct \`file\` under ${settings}` : '';
  return `${remedy}${correction}, or give ${isTemporary ? `'${name}' a \`default\`` : `a value with ${command}`}.`;
}
