import type { AppInfo } from '../protocols/marathon/types.ts';

/**
 * Returns the earlier defaults that an installed catalog entry keeps. Up to release 7d0d0a0, `minio` used MinIO's own
 * image; now it uses a fork. The fork lacks the old tags, and only the user can decide to let another program open the
 * data.
 * @param set the options that the user has set, now or earlier
 */
export function keptDefaults(
  entry: string,
  installed: AppInfo | undefined,
  set: Readonly<Record<string, unknown>>,
): Record<string, string> {
  const image = 'minio/minio';
  const running = installed?.container?.docker?.image;
  if (entry !== 'minio' || !running?.startsWith(`${image}:`) || (set.image ?? image) !== image) return {};
  return { image, version: running.slice(image.length + 1) };
}
