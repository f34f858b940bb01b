import type { MarathonClient } from '../../clients/marathon.ts';

/**
 * Adapts an earlier definition to Marathon's present default role. A version from before `platform: dcos` was added has
 * the role `*`, which Marathon no longer accepts once the app has another one.
 * @returns the same object if its role is still valid
 */
export async function replaceOutdatedRole<T extends { id: string; role?: unknown }>(
  marathon: Pick<MarathonClient, 'info'>,
  earlier: T,
  current: { role?: string } | undefined,
): Promise<T> {
  if (earlier.role !== '*' || current?.role === '*') return earlier;
  const { mesos_role: role = '*' } = (await marathon.info()).marathon_config as { mesos_role?: string };
  return role === '*' ? earlier : { ...earlier, role };
}
