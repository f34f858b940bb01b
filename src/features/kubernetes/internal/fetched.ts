// Classifies the files that Mesos fetched into the sandbox (`fetch`, `artifacts`), for which Kubernetes has no
// counterpart.
import type { Artifact } from '../../../protocols/marathon/types.ts';
import { redact } from '../../../support/secrets/mask.ts';
import type { ReportWarning } from './manifest.ts';

/** The path of a fetched file in the sandbox. */
export const fetchedAs = ({ uri, destPath }: Artifact) => destPath || uri.slice(uri.lastIndexOf('/') + 1);

const isUnpacked = (artifact: Artifact) =>
  artifact.extract && !artifact.executable && /\.(tar|tgz|tbz2|txz|zip|gz|tar\.(bz2|xz))$/.test(fetchedAs(artifact));

/** Marathon's documentation has `docker.tar.gz`, with `.docker/config.json` in it. */
const loginArchive = /^\.?docker([-_.]?(auth|cfg|config|cred(ential)?s?|hub|login|registry))*\.(tar\.gz|tgz|tar|zip)$/;

function isLogin(artifact: Artifact): boolean {
  if (isUnpacked(artifact)) return loginArchive.test(fetchedAs(artifact));
  return [artifact.uri, fetchedAs(artifact)].some((path) => /(^|\/)\.docker(cfg|\/config\.json)$/.test(path));
}

/** Whether the artifact is unpacked into files whose names the definition doesn't show. */
export const isArchive = (artifact: Artifact) => isUnpacked(artifact) && !isLogin(artifact);

/** Selects the artifacts that held the login for an image's registry. */
export function loginsOf(artifacts: readonly Artifact[], hasImage: boolean): Artifact[] {
  return hasImage ? artifacts.filter(isLogin) : [];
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
        : `Nothing is fetched into the sandbox. Put this elsewhere in the image, and let the program look there: ${JSON.stringify(redact(artifact))}`,
    );
}
