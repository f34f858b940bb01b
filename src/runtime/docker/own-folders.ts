// Inspects paths on the daemon's machine, and creates a cluster's own folders there. Containers do the work,
// since the daemon may be on another machine.
import type Docker from 'dockerode';
import { DevclusterError } from '#support/errors';
import type { HostPathInfo, OwnFolder } from '../types.ts';
import { statusOf } from './engine/errors.ts';
import { type ProbeContainer, runProbe } from './network/probe.ts';

/** @returns undefined if the path doesn't exist, or if the daemon refuses to mount it */
export async function inspectHostPath(
  docker: Docker,
  probe: ProbeContainer,
  path: string,
): Promise<HostPathInfo | undefined> {
  const mounts: Docker.MountSettings[] = [{ Type: 'bind', Source: path, Target: '/probed', ReadOnly: true }];
  const command = ['stat', '-c', '%u:%g %F', '/probed'];
  const [line] = await runProbe(docker, { ...probe, mounts }, 'none', command).catch((error) => {
    if (statusOf(error) === undefined) throw error;
    return [];
  });
  const [owner, type] = line?.split(' ') ?? [];
  return owner ? { owner, isFolder: type === 'directory' } : undefined;
}

/** Any user of an image may write to a new folder. An existing one keeps the mode and the owner that its app has set. */
const creation = `umask 0
while [ $# -gt 0 ]; do
  [ -e "/own$1" ] || { mkdir -p "/own$1" || exit; chown "$2" "/own$1"; }
  shift 2
done
echo created`;

/** @throws DevclusterError missing / OWN_FOLDER_FAILED */
export async function createOwnFolders(
  docker: Docker,
  probe: ProbeContainer & { volume: string },
  folders: readonly OwnFolder[],
): Promise<void> {
  const mounts: Docker.MountSettings[] = [{ Type: 'volume', Source: probe.volume, Target: '/own' }];
  const args = folders.flatMap(({ path, owner = '0:0' }) => [path, owner]);
  const lines = await runProbe(docker, { ...probe, mounts }, 'none', ['/bin/sh', '-c', creation, 'sh', ...args]);
  if (lines.includes('created')) return;
  const message = `The cluster's own folders for ${folders.map(({ path }) => path).join(', ')} can't be created`;
  throw new DevclusterError('missing', 'OWN_FOLDER_FAILED', message, {
    hint: "Docker's disk may be full; see `docker system df`.",
  });
}
