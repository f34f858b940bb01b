import type { AppInfo } from '#protocols/marathon/types';

/**
 * Returns the earlier defaults that an installed catalog entry keeps. Before release 0.2.0, `minio` used MinIO's own
 * image; now it uses a fork. The fork lacks the old tags, and only the user can decide to let another program open the
 * data.
 * @param userOptions the options that the user has set, now or earlier
 */
export function keptDefaults(
  entry: string,
  installed: AppInfo | undefined,
  userOptions: Readonly<Record<string, unknown>>,
): Record<string, string> {
  const image = 'minio/minio';
  const installedImage = installed?.container?.docker?.image;
  const hasChosenOtherImage = (userOptions.image ?? image) !== image;
  if (entry !== 'minio' || !installedImage?.startsWith(`${image}:`) || hasChosenOtherImage) return {};
  return { image, version: installedImage.slice(image.length + 1) };
}

/** Up to release 0.14.0, this was the default of the option `password`. Data of that time still has it. */
export const earlierPassword = 'devcluster';

/** Whether a built-in entry of this name had that default. */
export function hadEarlierPassword(entry: string | undefined): boolean {
  return ['mariadb', 'minio', 'mongodb', 'mysql', 'postgres', 'rabbitmq', 'redis'].includes(entry ?? '');
}
