import type { Launcher } from './command.ts';
import type { ReportWarning } from './manifest.ts';

/** Users whose group has the same number, on most systems. */
const knownUsers = new Map([
  ['root', 0],
  ['nobody', 65534],
]);

const idOf = (user: string) => (/^\d+$/.test(user) ? Number(user) : knownUsers.get(user));

/** Returns the fields of a container's `securityContext` that set its user and group. */
export function userOf(
  user: string | undefined,
  { kind, hasImage }: Launcher,
  warn: ReportWarning,
): Record<string, number> {
  if (kind === 'docker') {
    if (user !== undefined)
      warn(
        'user',
        `The Docker containerizer didn't run the program as '${user}', but as the image's user, and so does Kubernetes. For another, set runAsUser under securityContext.`,
      );
    return {};
  }
  if (user === undefined) {
    if (hasImage)
      warn(
        'user',
        "Mesos ignored the image's USER and took Marathon's, usually root. If the image has one and the program needs root, set runAsUser under securityContext to 0.",
      );
    return {};
  }
  const id = idOf(user);
  if (id !== undefined) return { runAsUser: id, ...(knownUsers.has(user) && { runAsGroup: id }) };
  warn(
    'user',
    `Kubernetes knows users by number: set runAsUser and runAsGroup under securityContext to those of '${user}'.`,
  );
  return {};
}

/**
 * Returns the pod's `fsGroup`, which lets its users write to its claims. Mesos made the task's user the volume's owner
 * instead.
 */
export function volumeOwnerOf(
  users: readonly (string | undefined)[],
  warn: ReportWarning,
): { securityContext?: object } {
  const named = users.filter((user) => user !== undefined).filter((user) => idOf(user) !== 0);
  const fsGroup = named.map(idOf).find((id) => id !== undefined);
  if (fsGroup !== undefined) return { securityContext: { fsGroup, fsGroupChangePolicy: 'OnRootMismatch' } };
  for (const user of named)
    warn(
      'user',
      `'${user}' owned the persistent volumes: set fsGroup under the pod's securityContext to its group's number.`,
    );
  return {};
}
