// The notes at the start of `deploy --watch` about setups in which a save causes no file event.
import { statfsSync } from 'node:fs';
import { valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { isWsl } from '#support/processes/wsl';
import { joinWithAnd } from '../../components/outage.ts';
import type { Build } from '../../config/types.ts';
import type { Destination } from '../../features/targets/destination.ts';
import type { DockerDaemon } from '../../runtime/types.ts';
import type { CommandContext } from '../table/spec.ts';

export interface WatchSetup {
  platform: NodeJS.Platform;
  isWsl: boolean;
  /** The watched files and folders, each with the type that `statfs` reports for its file system. */
  paths: readonly { path: string; fileSystemType: number | undefined }[];
  /** Is undefined for a target, and for a cluster of local processes. */
  daemon: DockerDaemon | undefined;
  builds: readonly Build[];
}

/** WSL 2 mounts the Windows drives with 9p, which has this type. Source: V9FS_MAGIC in Linux's magic.h. */
const ninePType = 0x01021997;

/** These products don't forward a Mac's file events by default. Each is known by its Docker context or its socket. */
const productsWithoutEvents = [
  { name: 'Colima', context: /^colima(-|$)/, socket: /\/\.?colima\/([^/]+\/)?docker\.sock$/ },
  { name: 'Rancher Desktop', context: /^rancher-desktop$/, socket: /\/\.rd\/docker\.sock$/ },
];

/** @param definitionPaths the absolute paths of the watched definitions */
export async function noteMissingFileEvents(
  { cwd, progress }: CommandContext,
  destination: Destination,
  definitionPaths: readonly string[],
): Promise<void> {
  const { platform } = process;
  const daemon = destination.cluster?.runtime.docker?.daemons.current;
  // The first plan reports the errors of the settings.
  const local = findProductWithoutEvents({ platform, daemon })
    ? await destination.readLocalSettings?.().catch(fallBackTo(undefined))
    : undefined;
  const paths = [cwd, ...definitionPaths].map((path) => ({
    path,
    fileSystemType: valueOr(() => statfsSync(path).type, undefined),
  }));
  const setup = { platform, isWsl: isWsl(), paths, daemon, builds: local?.build ?? [] };
  const note = describeMissingFileEvents(setup);
  if (note) progress.note(note);
}

/** Says in one line which saves go unnoticed in this setup, and what to do. */
export function describeMissingFileEvents(setup: WatchSetup): string | undefined {
  const onDrive = setup.isWsl && setup.paths.find(({ fileSystemType }) => fileSystemType === ninePType);
  if (onDrive)
    return `${onDrive.path} is on a Windows drive, where --watch misses the saves of Windows programs. Move the project into WSL, such as below ~.`;
  const product = findProductWithoutEvents(setup);
  const apps = setup.builds.filter(({ live }) => live?.cmd !== undefined && !live.restart).flatMap(({ app }) => app);
  if (!product || apps.length === 0) return undefined;
  return `By default, ${product} passes no file events to containers, so the reloader of ${joinWithAnd(apps)} may miss your saves. Add \`restart: true\` to \`live\`, or make the reloader poll.`;
}

function findProductWithoutEvents({ platform, daemon }: Pick<WatchSetup, 'platform' | 'daemon'>): string | undefined {
  if (platform !== 'darwin' || !daemon) return undefined;
  return productsWithoutEvents.find(
    ({ context, socket }) =>
      context.test(daemon.context ?? '') || socket.test(daemon.address) || socket.test(daemon.resolvedAddress),
  )?.name;
}
