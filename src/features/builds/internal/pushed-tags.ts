// Weighs the evidence that a tag was pushed. The registry itself isn't asked, since it can't tell an image's content hash.
// In doubt, a tag counts as pushed: an unneeded tag costs little, and an overwritten one breaks a rollback.

import { localImagePrefix } from '#protocols/devcluster/docker-labels';
import { repositoryOf } from '#support/text/image-name';
import type { TargetUse } from '../code-version.ts';
import type { LocalImage } from '../inspect-image.ts';

export interface PushEvidence {
  name: string;
  /** The image that this machine has built under the name. */
  existing?: LocalImage | undefined;
  /** The content that this machine has last pushed under the name. */
  recorded?: string | undefined;
  target: TargetUse | undefined;
}

/** The contents that may have a tag, since they replace nothing in its registry. If it is undefined, any content may. */
export type AllowedContents = readonly string[] | undefined;

export function listAllowedContents(evidence: PushEvidence, isForTarget: boolean): AllowedContents {
  const { name, existing, recorded, target } = evidence;
  if (target) return target.contents.filter((content) => recorded === undefined || content === recorded);
  if (recorded !== undefined) return [recorded];
  if (!existing) return undefined;
  // In containerd's store, every image has a digest. That doubt only counts before a push.
  const hasDigest = isForTarget
    ? Boolean(existing.digests?.length)
    : !name.startsWith(localImagePrefix) && hasRegistryDigest(name, existing);
  return hasDigest ? [existing.content] : undefined;
}

/** Whether the existing image itself is certain to have reached its repository. */
export function wasPushed({ name, existing, recorded, target }: PushEvidence): boolean {
  if (!existing) return false;
  return [recorded, ...(target?.contents ?? [])].includes(existing.content) || hasRegistryDigest(name, existing);
}

/** Docker leaves Docker Hub's host out of digests, and containerd's store lists each image's own id as one. */
function hasRegistryDigest(name: string, { id, digests = [] }: LocalImage): boolean {
  const repository = repositoryOf(name).replace(/^docker\.io\//, '');
  return digests.some((digest) => digest.startsWith(`${repository}@`) && !digest.endsWith(id));
}

/** Returns the name under which an image with this content replaces nothing that was pushed. */
export function chooseTag(name: string, content: string, allowed: AllowedContents): string {
  return allowed === undefined || allowed.includes(content) ? name : `${name}-${content}`;
}
