// Reads from a target's versions with which content a tag was pushed.

import { createLimiter } from '#support/async/limiter';
import { fallBackTo } from '#support/ignored-errors';
import { repositoryOf } from '#support/text/image-name';
import type { MarathonClient } from '../../clients/marathon.ts';
import { type DeployedDefinitions, fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { type CodeVersion, readCodeVersion, type TargetUse } from '../builds/code-version.ts';
import { openImageRecord } from '../builds/image-record.ts';
import type { OperationContext } from '../context.ts';
import { imagesOf } from '../definitions/shape.ts';
import { fetchStoredVersions } from './history.ts';
import type { StoredVersion } from './restore-plan.ts';

const maxParallelHistories = 3;

type TargetUseFinder = (name: string, appIds: readonly string[]) => Promise<TargetUse | undefined>;

/** Creates the function with which all images of one deployment ask the target. */
export function createTargetUseFinder(marathon: MarathonClient): TargetUseFinder {
  let snapshot: Promise<DeployedDefinitions> | undefined;
  const histories = new Map<string, Promise<StoredVersion[]>>();
  const limit = createLimiter(maxParallelHistories);
  const readHistory = (app: StoredVersion) =>
    histories.getOrInsertComputed(app.id, () => limit(() => fetchStoredVersions(marathon, app, Infinity)));
  return async (name, appIds) => {
    snapshot ??= fetchDeployedDefinitions(marathon);
    // Each version costs a request, so the histories of other teams' apps aren't read.
    const isRelated = (app: StoredVersion) =>
      appIds.includes(app.id) || imagesOf(app).some((each) => repositoryOf(each) === repositoryOf(name));
    const related = [...(await snapshot).values()].filter(isRelated);
    const stored = await Promise.all(related.map(readHistory)).catch(fallBackTo(undefined));
    // A history that can't be read may name the tag.
    return stored ? findUse([...related, ...stored.flat()], name) : { contents: [] };
  };
}

/** Finds out whether one of these versions names an image, and with which content. */
export function findUse(versions: readonly StoredVersion[], name: string): TargetUse | undefined {
  const [first, ...others] = listCodeVersions(versions, name);
  return (
    first && { contents: first.contents.filter((each) => others.every(({ contents }) => contents.includes(each))) }
  );
}

function listCodeVersions(versions: readonly StoredVersion[], name: string): CodeVersion[] {
  return versions.filter((version) => imagesOf(version).includes(name)).map(readCodeVersion);
}

/** A deployment pushes its image and a rollback doesn't, so the time of the deployment orders the versions. */
function findLatestContent(versions: readonly StoredVersion[], name: string): string | undefined {
  const [latest] = listCodeVersions(versions, name).sort((a, b) =>
    (b.deployedAt ?? '').localeCompare(a.deployedAt ?? ''),
  );
  return latest?.contents[0];
}

/** Warns if the registry has other content under a tag than the version was deployed with. */
export async function warnOfReplacedTags(
  { env, cwd, progress }: OperationContext,
  marathon: MarathonClient,
  version: StoredVersion,
): Promise<void> {
  const { contents, commits, deployedAt = '' } = readCodeVersion(version);
  const history = await fetchStoredVersions(marathon, version, Infinity).catch(fallBackTo([]));
  for (const name of imagesOf(version).filter((each) => commits.some((commit) => each.includes(commit)))) {
    const { pushed, pushedAt = '' } = openImageRecord(env, cwd, name).read();
    const later = [pushedAt > deployedAt ? pushed : undefined, findLatestContent(history, name)];
    if (later.some((content) => content !== undefined && !contents.includes(content)))
      progress.warn(
        `${version.id} may not run that version's code: ${name} has since been pushed with other content. ` +
          'Choose a version with another tag, or deploy the code that you want.',
      );
  }
}
