// Reads an app's versions from Marathon, and words their rows, for `history`, `rollback` and the console.

import type { PodJson } from '#protocols/marathon/pods';
import type { MarathonReader } from '#protocols/marathon/reader';
import type { AppInfo, AppJson } from '#protocols/marathon/types';
import { definitionOf, type Workload } from '#protocols/marathon/workload';
import { createLimiter } from '#support/async/limiter';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, ifFound } from '#support/errors';
import { type CodeVersion, shortCommit } from '../builds/code-version.ts';
import { imagesOf } from '../definitions/shape.ts';
import { describeEnd } from '../diagnosis/task-end.ts';
import { findPod, readApp } from '../tasks/find-workload.ts';
import { workloadKinds } from '../tasks/resolve-id.ts';
import { chooseVersion, interimStopText, type RestoreGoal, type VersionChoice } from './choose-version.ts';
import { type CommitAlias, listAliases, readCodeVersions } from './commit-aliases.ts';
import { isOwnLabel } from './difference-text.ts';
import { compareApp, type Difference } from './differences.ts';
import { chooseListedCommits, type SelectedVersion, selectVersionOfCommit } from './internal/commit-versions.ts';
import type { StoredVersion } from './restore-plan.ts';

const maxParallelRequests = 8;
/** How many changed fields, and how many further commits, a line lists. */
const maxFields = 3;

/** The part of Marathon's API that a history needs. */
export interface VersionReader extends Omit<MarathonReader, 'workloads'> {
  /** Lists the versions of an app or a pod that commands have seen fail, for a Marathon without an activity log. */
  listSeenFailures?(id: string): readonly { version: string; failure: string }[];
}

/** A version of an app in Marathon's history. */
export interface AppVersion {
  version: string;
  current: boolean;
  /** The code's commit, or the definition's if a newer version has the same code and another definition. */
  commit?: string;
  /** The commit of the built image's source, or else of the definition's folder. */
  codeCommit?: string;
  /** The commit of the definition's folder, if it isn't the code's. */
  definitionCommit?: string;
  /** The commits of a pod's further images, and those that were deployed later without changing anything. */
  otherCommits?: string[];
  branch?: string;
  instances: number;
  image?: string;
  /** Why this version failed, if it is known to have failed. */
  failure?: string;
  /** This is set if `stop` has made the version. */
  stopped?: true;
  /** The changes from the previous version; undefined for the oldest one shown. */
  differences?: Difference[];
}

/** The newest versions of an app, newest first. @throws DevclusterError notFound */
export async function appHistory(
  marathon: VersionReader,
  id: string,
  limit: number,
  aliases: readonly CommitAlias[] = [],
  stopVersions: readonly string[] = [],
): Promise<AppVersion[]> {
  const pod = await findPod(marathon, id);
  const current = pod ?? (await readApp(marathon, id, workloadKinds));
  const versions = pod ? await marathon.podVersions(id) : await sortedVersions(marathon, id);
  const read = (version: string): Promise<AppJson | PodJson> =>
    pod ? marathon.podVersion(id, version) : marathon.version(id, version);
  // The oldest listed version is compared with one more. A scaling's commit may come from any older version.
  const count = aliases.some(({ scaling }) => scaling) ? versions.length : limit + 1;
  const definitions = await Promise.all(versions.slice(0, count).map(read));
  const { failureOf } = await fetchVersionOutcomes(marathon, id);
  const codes = readCodeVersions(definitions, aliases);
  const commits = chooseListedCommits(codes);
  return definitions.slice(0, limit).map((app, i) => {
    const failure = failureOf(app);
    const before = definitions[i + 1];
    const [image] = imagesOf(app);
    return {
      version: app.version,
      current: app.version === current.version,
      ...describeCode(codes[i]!, commits[i], aliases),
      instances: 'scaling' in app ? app.scaling.instances : app.instances,
      ...(image === undefined ? {} : { image }),
      ...(failure === undefined ? {} : { failure }),
      ...(stopVersions.includes(app.version) && { stopped: true as const }),
      ...(before ? { differences: compareApp(before as AppInfo | PodJson, { ...app }).differences } : {}),
    };
  });
}

/** A version to restore. */
export interface FoundVersion extends Omit<SelectedVersion, 'version'>, Pick<VersionChoice, 'skipped'> {
  /** The version, with the number of instances that it is to get. */
  restored: StoredVersion;
}

/**
 * Finds the version that `rollback --to` names: that version, or the newest one of that commit.
 * @param to a version, or the beginning of a commit's hash
 * @param stopVersions the versions that `stop` has made, which are only found if `to` is one of them
 * @throws DevclusterError notFound
 */
export async function findNamedVersion(
  marathon: VersionReader,
  id: string,
  to: string,
  aliases: readonly CommitAlias[] = [],
  stopVersions: readonly string[] = [],
): Promise<FoundVersion> {
  const versions = await sortedVersions(marathon, id);
  const candidates = versions.filter((version) => !stopVersions.includes(version));
  const found = versions.includes(to)
    ? { version: to }
    : await findVersionOfCommit(marathon, id, candidates, to, aliases);
  if (found) return { ...found, restored: await marathon.version(id, found.version), skipped: [] };
  throw new DevclusterError('notFound', 'NO_SUCH_VERSION', `${id} has no version or commit ${to}`, {
    hint: adaptCommands`See \`devcluster history ${id}\`.`,
    details: { versions },
  });
}

/** Reads the history of an app or a pod, and chooses the version to go back to. */
export async function findVersionToRestore(
  marathon: VersionReader,
  workload: Workload,
  goal: RestoreGoal,
): Promise<VersionChoice> {
  const [stored, { failureOf, interimVersions }] = await Promise.all([
    fetchStoredVersions(marathon, definitionOf(workload), Number.POSITIVE_INFINITY),
    fetchVersionOutcomes(marathon, workload.id),
  ]);
  const versions = stored.filter(({ version }) => !interimVersions.has(version));
  return chooseVersion({ workload, versions, failureOf }, goal);
}

/** Finds the version that `rollback` restores by default. @throws DevclusterError notFound / NO_EARLIER_VERSION */
export async function findPreviousVersion(marathon: VersionReader, workload: Workload): Promise<FoundVersion> {
  const { id } = workload;
  const { restored, skipped } = await findVersionToRestore(marathon, workload, { kind: 'rollback' });
  if (restored) return { restored, skipped };
  const [message, hint] = skipped[0]
    ? [
        `All earlier versions of ${id} that differ from the current one have failed`,
        adaptCommands`Deploy a corrected definition, or choose one from \`devcluster history ${id}\` with --to.`,
      ]
    : [
        `${id} has no other definition from before the current one`,
        adaptCommands`There is nothing to go back to. \`devcluster history ${id}\` lists the versions for --to.`,
      ];
  throw new DevclusterError('notFound', 'NO_EARLIER_VERSION', message, { hint, details: { skipped } });
}

async function findVersionOfCommit(
  marathon: VersionReader,
  id: string,
  versions: string[],
  prefix: string,
  aliases: readonly CommitAlias[],
) {
  if (prefix.length < 4) return undefined;
  const { failureOf, interimVersions } = await fetchVersionOutcomes(marathon, id);
  const limit = createLimiter(maxParallelRequests);
  const read = (version: string) => limit(() => marathon.version(id, version));
  const apps = await Promise.all(versions.filter((each) => !interimVersions.has(each)).map(read));
  const candidates = readCodeVersions(apps, aliases).map((code, i) => ({
    version: apps[i]!.version,
    code,
    aliases: listAliases(aliases, code),
    hasFailed: failureOf(apps[i]!) !== undefined,
  }));
  return selectVersionOfCommit(candidates, prefix);
}

/** Reads the newest stored versions of an app or pod, without those that Marathon drops meanwhile. */
export async function fetchStoredVersions(
  marathon: VersionReader,
  current: StoredVersion,
  count: number,
): Promise<StoredVersion[]> {
  const { id } = current;
  const isPod = 'containers' in current;
  const versions = await (isPod ? marathon.podVersions(id) : sortedVersions(marathon, id));
  const limit = createLimiter(maxParallelRequests);
  const read = (version: string) =>
    limit(() => ifFound<StoredVersion>(isPod ? marathon.podVersion(id, version) : marathon.version(id, version)));
  return (await Promise.all(versions.slice(0, count).map(read))).filter((each) => each !== undefined);
}

/**
 * Reads from the activity log why versions failed, and which were only intermediate steps of a restore. Only the
 * embedded Marathon records either. For another one, they are those that commands have recorded.
 */
async function fetchVersionOutcomes(marathon: VersionReader, id: string) {
  const { entries = [] } = (await marathon.activity({ app: id })) ?? {};
  // Entries with a `count` are crashes and failed health checks. The app's other entries are its changes.
  const changes = entries.flatMap((entry) => ('app' in entry && entry.app === id && !('count' in entry) ? entry : []));
  const seenFailures = marathon.listSeenFailures?.(id) ?? [];
  const failureOf = (app: AppJson | PodJson): string | undefined => {
    // Scaling creates a version with the same configuration, so find the version that set it. For a pod, only the log
    // shows that.
    const configVersion =
      ('versionInfo' in app ? app.versionInfo?.lastConfigChangeAt : undefined) ??
      changes.findLast(({ version }) => version <= app.version)?.version;
    const failure = changes.find((change) => change.version === configVersion && change.failure)?.failure;
    if (failure) return describeEnd(failure);
    return seenFailures.find(({ version }) => version === configVersion || version === app.version)?.failure;
  };
  const interimVersions = new Set([
    ...changes.map(({ interimVersion }) => interimVersion),
    ...seenFailures.filter(({ failure }) => failure === interimStopText).map(({ version }) => version),
  ]);
  return { failureOf, interimVersions };
}

async function sortedVersions(marathon: VersionReader, id: string): Promise<string[]> {
  return (await marathon.versions(id)).sort().reverse();
}

function describeCode(
  code: CodeVersion,
  listed: string | undefined,
  aliases: readonly CommitAlias[],
): Partial<AppVersion> {
  const { definitionCommit, branch } = code;
  const [codeCommit, ...otherCommits] = [...code.commits, ...listAliases(aliases, code)];
  return {
    ...(codeCommit && { commit: listed ?? codeCommit, codeCommit }),
    ...(definitionCommit && definitionCommit !== codeCommit && { definitionCommit }),
    ...(otherCommits.length > 0 && { otherCommits }),
    ...(branch && { branch }),
  };
}

/** Lists the commits that a version has besides its `commit`. */
export function listCommitNotes({
  commit,
  codeCommit,
  otherCommits,
}: Omit<AppVersion, 'version' | 'current' | 'instances'>): string[] {
  return [
    ...(codeCommit && codeCommit !== commit ? [`code of ${shortCommit(codeCommit)}`] : []),
    ...(otherCommits ? [describeOtherCommits(otherCommits)] : []),
  ];
}

function describeOtherCommits(commits: readonly string[]): string {
  const rest = commits.length - maxFields;
  return `also ${commits.slice(-maxFields).map(shortCommit).join(', ')}${rest > 0 ? ` +${rest}` : ''}`;
}

export function summarizeDifferences(differences: AppVersion['differences']): string {
  if (!differences) return '';
  const fields = differences.filter((each) => !isOwnLabel(each)).map(({ path }) => path);
  if (fields.length === 0) return differences.length > 0 ? 'the source' : 'nothing';
  const rest = fields.length - maxFields;
  return `${fields.slice(0, maxFields).join(', ')}${rest > 0 ? ` +${rest}` : ''}`;
}
