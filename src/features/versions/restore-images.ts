// An image can be built again under its tag, as after a change of an ignored file. Scripts and upstream agents go by
// that tag, so a rollback gives it back.

import { fallBackTo } from '../../support/ignored-errors.ts';
import { repositoryOf } from '../../support/text/image-name.ts';
import { readCodeVersion } from '../builds/code-version.ts';
import { imageLabels } from '../builds/image.ts';
import { inspectImage } from '../builds/inspect-image.ts';
import { runDocker } from '../builds/run-docker.ts';
import type { OperationContext } from '../context.ts';
import { imagesOf } from '../definitions/shape.ts';
import type { Destination } from '../targets/destination.ts';
import type { StoredVersion } from './restore-plan.ts';
import { warnOfReplacedTags } from './target-tags.ts';

/** Gives each name back to the image that a version ran, and warns if Docker no longer has that image. */
export async function restoreImageTags(
  context: OperationContext,
  { cluster, marathon }: Destination,
  version: StoredVersion,
): Promise<void> {
  const { progress, signal } = context;
  const { contents, imageIds } = readCodeVersion(version);
  if (contents.length === 0) return;
  if (!cluster) return warnOfReplacedTags(context, marathon, version);
  if (cluster.plan.runtime !== 'docker') return;
  const hasContent = async (image: string) => contents.includes((await inspectImage(image, signal))?.content ?? '');
  const restore = async (name: string) => {
    if (await hasContent(name)) return;
    const filter = `--filter=label=${imageLabels.source}=${repositoryOf(name)}`;
    const ids = (await runDocker(['images', '--all', '--quiet', filter], { signal })).stdout.match(/\S+/g) ?? [];
    for (const id of [imageIds.get(name) ?? [], ids].flat())
      if ((await hasContent(id)) && (await runDocker(['tag', id, name], { signal })).code === 0) return;
    // Without any such image, it is a pod's container that devcluster doesn't build.
    if (ids.length > 0 || imageIds.has(name))
      progress.warn(`${version.id} won't run that version's image: ${name} was rebuilt or removed since`);
  };
  // Marathon doesn't need the docker program, so a rollback goes on without it.
  for (const name of imagesOf(version)) await restore(name).catch(fallBackTo(undefined));
}
