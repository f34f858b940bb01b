import { fromSafePath } from '../../protocols/marathon/definition/path-id.ts';
import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';

/**
 * Parses one of Marathon's persistence ids, such as `shop_db#data#UUID`. Returns undefined for those of other
 * frameworks.
 */
export function parseVolume(persistenceId: string): { app: string; name: string } | undefined {
  const [, path, name] = /^([^#]+)#(.+)#[0-9a-f-]{36}$/.exec(persistenceId) ?? [];
  return path === undefined || name === undefined ? undefined : { app: fromSafePath(path), name };
}

/** For each instance that has been launched with volumes, their persistence ids. Stopped instances count too. */
export function volumesOf(workload: AppInfo | PodStatus): string[][] {
  const instances =
    'spec' in workload ? workload.instances.filter(({ containers }) => containers.length > 0) : (workload.tasks ?? []);
  return instances
    .map(({ localVolumes = [] }) => localVolumes.map(({ persistenceId }) => persistenceId))
    .filter((ids) => ids.length > 0);
}

interface Declared {
  name?: string;
  containerPath?: string;
  persistent?: { type?: string };
}

/** The persistent volumes in the definition of an app or a pod. */
export function declaredVolumes(definition: object): { name: string; isOnRootDisk: boolean }[] {
  const { container, volumes = container?.volumes } = definition as {
    container?: { volumes?: Declared[] } | null;
    volumes?: Declared[];
  };
  return (volumes ?? []).flatMap(({ containerPath = '', name = containerPath, persistent }) =>
    persistent ? { name, isOnRootDisk: (persistent.type ?? 'root') === 'root' } : [],
  );
}
