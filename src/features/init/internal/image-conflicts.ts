// Finds the evidence against a Dockerfile that was given to an image as a guess.

import type { LeftOut } from './candidates.ts';
import type { ImageMatch } from './images.ts';
import { isWellKnownImage, parseImage, toServiceName } from './names.ts';
import { type Repository, readText } from './repository.ts';

export interface ImageConflict {
  match: ImageMatch;
  reason: string;
  /** Whether the Dockerfile evidently belongs to another app, so that the image isn't built from it. */
  isRefuted: boolean;
}

const maxFiles = 200;

/** @param leftOut the definitions whose images took no part in the matching */
export function findImageConflicts(
  repository: Repository,
  matches: readonly ImageMatch[],
  leftOut: readonly LeftOut[],
): ImageConflict[] {
  const definitions = leftOut
    .slice(0, maxFiles)
    .map((file) => ({ ...file, names: scanNames(readText(repository, file.path) ?? '') }));
  return matches.flatMap((match): ImageConflict | [] => {
    const { use, isGuess, builtNames } = match;
    const serviceNames = builtNames.map(toServiceName);
    const isOwnName = (name: string) => name !== '' && use.names.includes(name);
    if (!isGuess || serviceNames.some(isOwnName)) return [];
    // A file with the same app or image is only another stage of this app.
    const rivals = definitions.filter(({ names }) => names.length > 0 && !names.some(isOwnName));
    const owner = rivals.find(({ names }) => names.some((name) => serviceNames.includes(name)));
    const reason = `the repository builds it as ${builtNames.join(', ')}`;
    if (owner) return { match, reason: `${reason}, for ${owner.path}`, isRefuted: true };
    // Scripts often build under a local name and add the registry's later, so another name alone refutes nothing.
    if (serviceNames.some(Boolean) && use.names[0] !== '') return { match, reason, isRefuted: false };
    const broken = rivals.find(({ isBroken }) => isBroken);
    return broken ? { match, reason: `it may be for ${broken.path}, which is left out`, isRefuted: false } : [];
  });
}

/** Lists the services that the ids and images of a text name, if it has an image that may be built. It needn't parse. */
function scanNames(text: string): string[] {
  const fields = [...text.matchAll(/\b(id|image)["']? *: *["']?([^"',\r\n]{1,300})/g)];
  if (!fields.some(([, key, value = '']) => key === 'image' && !isWellKnownImage(value))) return [];
  return fields.map(([, , value = '']) => toServiceName(parseImage(value).name)).filter(Boolean);
}
