// Classifies the files that Mesos fetched into the sandbox (`fetch`, `artifacts`), for which Kubernetes has no
// counterpart.

import { fetchedAs, isRegistryLogin, isUnpacked } from '#protocols/marathon/artifacts';
import type { Artifact } from '#protocols/marathon/types';
import { maskSecrets } from '#support/secrets/mask';
import type { ReportWarning } from './manifest.ts';

/** Whether the artifact is unpacked into files whose names the definition doesn't show. */
export const isArchive = (artifact: Artifact) => isUnpacked(artifact) && !isRegistryLogin(artifact);

/** Selects the artifacts that held the login for an image's registry. */
export function loginsOf(artifacts: readonly Artifact[], hasImage: boolean): Artifact[] {
  return hasImage ? artifacts.filter(isRegistryLogin) : [];
}

/** Warns about each file that Mesos fetched, and says what to do instead. */
export function warnAboutFetchedFiles(
  field: string,
  artifacts: readonly Artifact[],
  hasImage: boolean,
  warn: ReportWarning,
): void {
  const logins = loginsOf(artifacts, hasImage);
  for (const artifact of artifacts)
    warn(
      field,
      logins.includes(artifact)
        ? `${fetchedAs(artifact)} is taken for the registry's login. If it has other files, put them into the image.`
        : `Nothing is fetched into the sandbox. Put this elsewhere in the image, and let the program look there: ${JSON.stringify(maskSecrets(artifact))}`,
    );
}
