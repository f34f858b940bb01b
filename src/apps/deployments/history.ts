// Reads an app's versions from Marathon, for `history` and `rollback`.
import type { MarathonClient } from '../../clients/marathon.ts';
import type { PodJson } from '../../protocols/marathon/pods.ts';
import { sourceLabels } from '../../protocols/marathon/source-labels.ts';
import type { AppInfo, AppJson } from '../../protocols/marathon/types.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { imagesOf } from '../definitions/definition.ts';
import { describeEnd } from '../diagnosis/cause.ts';
import { findPod, readApp } from '../find-pod.ts';
import { compareApp, type Difference } from './differences.ts';
import { hasSameSource, shortCommit } from './restore-plan.ts';

/** A version of an app in Marathon's history. */
export interface AppVersion {
  version: string;
  current: boolean;
  /** The source's commit, if `deploy` has added it as a label. */
  commit?: string;
  branch?: string;
  instances: number;
  image?: string;
  /** Why this version failed, if it is known to have failed. */
  failure?: string;
  /** The changes from the previous version; undefined for the oldest one shown. */
  differences?: Difference[];
}

/** The newest versions of an app, newest first. @throws DevclusterError notFound */
export async function appHistory(marathon: MarathonClient, id: string, limit: number): Promise<AppVersion[]> {
  const pod = await findPod(marathon, id);
  const current = pod ?? (await readApp(marathon, id));
  const versions = pod ? await marathon.podVersions(id) : await sortedVersions(marathon, id);
  const read = (version: string): Promise<AppJson | PodJson> =>
    pod ? marathon.podVersion(id, version) : marathon.version(id, version);
  // Read one extra version, to compare the oldest listed one with.
  const definitions = await Promise.all(versions.slice(0, limit + 1).map(read));
  const { failureOf } = await fetchVersionOutcomes(marathon, id);
  return definitions.slice(0, limit).map((app, i) => {
    const failure = failureOf(app);
    const before = definitions[i + 1];
    const [image] = imagesOf({ ...app });
    return {
      version: app.version,
      current: app.version === current.version,
      ...sourceOf(app),
      instances: 'scaling' in app ? app.scaling.instances : app.instances,
      ...(image === undefined ? {} : { image }),
      ...(failure === undefined ? {} : { failure }),
      ...(before ? { differences: compareApp(before as AppInfo | PodJson, { ...app }).differences } : {}),
    };
  });
}

/** A version to restore. */
export interface FoundVersion {
  version: string;
  /** The newer versions that were skipped because they are known to have failed. */
  skipped: { version: string; failure: string }[];
}

/**
 * Finds the version to restore. With `to`, that is the named version or the newest version of that commit. Otherwise it
 * is the newest earlier version that differs from the current one and isn't known to have failed.
 * @param to a version, or the beginning of a commit's hash
 * @throws DevclusterError notFound
 */
export async function findVersion(marathon: MarathonClient, id: string, to: string | undefined): Promise<FoundVersion> {
  const current = await readApp(marathon, id);
  const versions = await sortedVersions(marathon, id);
  if (to === undefined) return previousVersion(marathon, current, versions);
  const version = versions.includes(to) ? to : await versionOfCommit(marathon, id, versions, to);
  if (version !== undefined) return { version, skipped: [] };
  throw new DevclusterError('notFound', 'NO_SUCH_VERSION', `${id} has no version or commit ${to}`, {
    hint: adaptCommands`See \`devcluster history ${id}\`.`,
    details: { versions },
  });
}

async function previousVersion(marathon: MarathonClient, current: AppInfo, versions: string[]): Promise<FoundVersion> {
  const { id } = current;
  const { failureOf, interimVersions } = await fetchVersionOutcomes(marathon, id);
  const skipped: FoundVersion['skipped'] = [];
  for (const version of versions.filter((each) => each < current.version && !interimVersions.has(each))) {
    const app = await marathon.version(id, version);
    const changes = [compareApp(current, { ...app }), compareApp(app as AppInfo, { ...current })];
    if (changes.every(({ change }) => change === 'none')) continue;
    const failure = failureOf(app);
    if (failure === undefined) return { version, skipped };
    skipped.push({ version, failure });
  }
  const [message, hint] = skipped[0]
    ? [
        `All earlier versions of ${id} that differ from the current one have failed`,
        adaptCommands`Deploy a corrected definition, or choose one from \`devcluster history ${id}\` with --to.`,
      ]
    : [`${id} has no other version before ${current.version}`, 'There is nothing to go back to.'];
  throw new DevclusterError('notFound', 'NO_EARLIER_VERSION', message, { hint, details: { skipped } });
}

/**
 * Finds the newest version of a commit. It prefers versions without uncommitted changes, and then those that didn't
 * fail.
 */
async function versionOfCommit(marathon: MarathonClient, id: string, versions: string[], commitPrefix: string) {
  if (commitPrefix.length < 4) return undefined;
  const { failureOf, interimVersions } = await fetchVersionOutcomes(marathon, id);
  let best: { version: string; flaws: number } | undefined;
  for (const version of versions.filter((each) => !interimVersions.has(each))) {
    const app = await marathon.version(id, version);
    const { commit = '' } = sourceOf(app);
    if (!commit.startsWith(commitPrefix) && !shortCommit(commit).startsWith(commitPrefix)) continue;
    // Uncommitted changes that the user didn't ask for weigh more than a failure.
    const flaws = (commit.includes('-dirty') && !commitPrefix.includes('-dirty') ? 2 : 0) + (failureOf(app) ? 1 : 0);
    if (flaws === 0) return version;
    if (!best || flaws < best.flaws) best = { version, flaws };
  }
  return best?.version;
}

/**
 * Reads from the activity log why versions failed, and which were only intermediate steps of a restore. Only the
 * embedded Marathon records either.
 */
async function fetchVersionOutcomes(marathon: MarathonClient, id: string) {
  const { entries = [] } = (await marathon.activity({ app: id })) ?? {};
  // Entries with a `count` are crashes and failed health checks. The app's other entries are its changes.
  const changes = entries.flatMap((entry) => ('app' in entry && entry.app === id && !('count' in entry) ? entry : []));
  const failureOf = (app: AppJson | PodJson): string | undefined => {
    // Scaling creates a version with the same configuration, so find the version that set it. For a pod, only the log
    // shows that.
    const configVersion =
      ('versionInfo' in app ? app.versionInfo?.lastConfigChangeAt : undefined) ??
      changes.findLast(({ version }) => version <= app.version)?.version;
    const failure = changes.find((change) => change.version === configVersion && change.failure)?.failure;
    return failure && describeEnd(failure);
  };
  return { failureOf, interimVersions: new Set(changes.map(({ interimVersion }) => interimVersion)) };
}

/**
 * Whether a rollback has undone the deployment of another commit. The app then has its old labels back, but its tasks
 * may have started from the other commit's files.
 */
export async function mayRunUndoneCommit(marathon: MarathonClient, current: AppJson | PodJson): Promise<boolean> {
  const { id } = current;
  const isPod = 'containers' in current;
  const timeOf = ({ labels }: AppJson | PodJson) => labels?.[sourceLabels.time] ?? '';
  const changedAt = isPod ? current.version : (current.versionInfo?.lastConfigChangeAt ?? current.version);
  const versions = await (isPod ? marathon.podVersions(id) : sortedVersions(marathon, id));
  for (const version of versions.filter((each) => each < changedAt)) {
    const earlier = await (isPod ? marathon.podVersion(id, version) : marathon.version(id, version));
    if (timeOf(earlier) !== timeOf(current))
      return timeOf(earlier) > timeOf(current) && !hasSameSource(earlier, current);
  }
  return false;
}

async function sortedVersions(marathon: MarathonClient, id: string): Promise<string[]> {
  return (await marathon.versions(id)).sort().reverse();
}

function sourceOf({ labels }: Pick<AppJson | PodJson, 'labels'>): { commit?: string; branch?: string } {
  const { [sourceLabels.commit]: commit, [sourceLabels.branch]: branch } = labels ?? {};
  return { ...(commit ? { commit } : {}), ...(branch ? { branch } : {}) };
}
