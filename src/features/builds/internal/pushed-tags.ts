// Weighs the evidence that a tag was pushed. The registry itself isn't asked, since it can't tell an image's content hash.
// In doubt, a tag counts as pushed: an unneeded tag costs little, and an overwritten one breaks a rollback.

import { localImagePrefix } from '#protocols/devcluster/docker-labels';
import { repositoryOf } from '#support/text/image-name';
import type { TargetUse } from '../code-version.ts';
import type { LocalImage } from '../inspect-image.ts';

interface PushEvidence {
  name: string;
  existing: LocalImage;
  /** The content that this machine has last pushed under the name. */
  recorded: string | undefined;
  target: TargetUse | undefined;
}

/** Lists the contents that a tag may have in its registry. */
export function listPushedContents(evidence: PushEvidence, isForTarget: boolean): string[] {
  const { name, existing, recorded, target } = evidence;
  const known = [recorded, target?.content].filter((content) => content !== undefined);
  if (known.length > 0) return known;
  // In containerd's store, every image has a digest. That doubt only counts before a push.
  const hasDigest = isForTarget
    ? Boolean(existing.digests?.length)
    : !name.startsWith(localImagePrefix) && hasRegistryDigest(evidence);
  return target || hasDigest ? [existing.content] : [];
}

/** Whether the existing image itself is certain to have reached its repository. */
export function wasPushed(evidence: PushEvidence): boolean {
  const { existing, recorded, target } = evidence;
  return [recorded, target?.content].includes(existing.content) || hasRegistryDigest(evidence);
}

/** Docker leaves Docker Hub's host out of digests, and containerd's store lists each image's own id as one. */
function hasRegistryDigest({ name, existing: { id, digests = [] } }: PushEvidence): boolean {
  const repository = repositoryOf(name).replace(/^docker\.io\//, '');
  return digests.some((digest) => digest.startsWith(`${repository}@`) && !digest.endsWith(id));
}

/** Returns the name under which an image with this content replaces nothing that was pushed. */
export function chooseTag(name: string, content: string, pushedContents: readonly string[]): string {
  return pushedContents.every((pushed) => pushed === content) ? name : `${name}-${content}`;
}
