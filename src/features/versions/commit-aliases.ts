// A commit that changes nothing, or only the number of instances, gets no labels, since those would replace the tasks. It is
// recorded instead: as an alias of the running version, or as the commit of the version that the scaling makes.
import { type CodeVersion, readCodeVersion, splitGitVersion } from '../builds/code-version.ts';
import { readInstanceCount } from '../definitions/definition.ts';
import { differInScaleOnly, type StoredVersion } from './restore-plan.ts';

export interface KeptCode {
  app: string;
  running: CodeVersion;
  desired: CodeVersion;
  instances?: number;
  /** The running version, if the app is scaled. */
  scaledVersion?: string | undefined;
}

export interface CommitAlias {
  /** Identifies the versions that the commit stands for. */
  code: string;
  commit: string;
  scaling?: Scaling;
}

/** It is recorded before the request is sent, so it names the version that precedes its own. */
interface Scaling extends Pick<CodeVersion, 'commits' | 'definitionCommit' | 'branch'> {
  previousVersion: string;
  instances: number;
  /** If this is set, the version has no commit of its own, but that of this version. */
  origin?: string;
}

/** The aliases of each app, oldest first. */
export type CommitAliases = Readonly<Record<string, readonly CommitAlias[]>>;

const maxAliasesPerApp = 100;

/** Apps that `up` has deployed have no time, so their images identify them. */
const identify = ({ deployedAt, contents }: CodeVersion) => deployedAt ?? contents.join(' ');

export function addAliases(stored: CommitAliases, kept: readonly KeptCode[]): CommitAliases {
  const aliases = { ...stored };
  for (const each of kept) {
    const earlier = aliases[each.app] ?? [];
    const added = each.scaledVersion ? createScalingRecord(each, each.scaledVersion) : createAliases(each, earlier);
    if (added.length > 0) aliases[each.app] = [...earlier, ...added].slice(-maxAliasesPerApp);
  }
  return aliases;
}

function createScalingRecord({ running, desired, instances = 0 }: KeptCode, previousVersion: string): CommitAlias[] {
  const { commits, definitionCommit, branch } = desired;
  const scaling = { previousVersion, instances, commits, definitionCommit, branch };
  return commits[0] ? [{ code: identify(running), commit: commits[0], scaling }] : [];
}

function createAliases({ running, desired }: KeptCode, earlier: readonly CommitAlias[]) {
  const code = identify(running);
  const known = [...running.commits, running.definitionCommit, ...listAliases(earlier, running)];
  const commits = [...new Set([...desired.commits, desired.definitionCommit ?? []].flat())];
  const added = commits.filter((commit) => !splitGitVersion(commit).isDirty && !known.includes(commit));
  return code ? added.map((commit) => ({ code, commit })) : [];
}

/** Whether versions with these labels may have another commit than the labels name. */
export function hasScalings(aliases: readonly CommitAlias[] | undefined, labelled: CodeVersion): boolean {
  return (aliases ?? []).some(({ code, scaling }) => scaling && code === identify(labelled));
}

/** Records that the version after `current` is a copy of `origin`, with this number of instances. */
export function addCopy(
  stored: CommitAliases,
  current: StoredVersion,
  origin: StoredVersion,
  instances: number,
): CommitAliases {
  const code = readCodeVersion(origin);
  const earlier = stored[current.id] ?? [];
  if (!hasScalings(earlier, code)) return stored;
  const { commits, definitionCommit, branch } = code;
  const scaling = {
    previousVersion: current.version,
    instances,
    origin: origin.version,
    commits,
    definitionCommit,
    branch,
  };
  const copy = { code: identify(code), commit: commits[0] ?? '', scaling };
  return { ...stored, [current.id]: [...earlier, copy].slice(-maxAliasesPerApp) };
}

export function listAliases(aliases: readonly CommitAlias[], version: CodeVersion): string[] {
  return aliases.filter(({ code, scaling }) => !scaling && code === identify(version)).map(({ commit }) => commit);
}

function listScalings(aliases: readonly CommitAlias[], version: CodeVersion, instances: number): Scaling[] {
  const own = aliases.flatMap(({ code, scaling }) => (code === identify(version) ? (scaling ?? []) : []));
  return own.filter((scaling) => scaling.instances === instances);
}

/** The scaled version gets an identity of its own, so that the aliases from before and after it stay apart. */
function applyScaling(code: CodeVersion, scaling: Scaling | undefined): CodeVersion {
  if (!scaling) return code;
  const { commits, definitionCommit, branch, previousVersion } = scaling;
  return { ...code, commits, definitionCommit, branch, deployedAt: `scaled after ${previousVersion}` };
}

/**
 * Reads the code of each version, as its labels would name it if scaling had changed them. A version without a record keeps the
 * commit of the version that it returns to, as in the console's rollback, or else of the one that it follows.
 * @param versions the newest comes first, as in the result
 */
export function readCodeVersions(versions: readonly StoredVersion[], aliases: readonly CommitAlias[]): CodeVersion[] {
  const older: { app: StoredVersion; code: CodeVersion; scaling: Scaling | undefined }[] = [];
  for (const app of versions.toReversed()) {
    const [code, instances] = [readCodeVersion(app), readInstanceCount(app)];
    const recorded = listScalings(aliases, code, instances).findLast(
      ({ previousVersion }) => previousVersion < app.version && previousVersion >= (older[0]?.app.version ?? ''),
    );
    const related = older.filter((other) =>
      code.deployedAt ? other.code.deployedAt === code.deployedAt : differInScaleOnly(other.app, app),
    );
    const origin =
      older.find((other) => other.app.version === recorded?.origin) ??
      related.find((other) => instances > 0 && readInstanceCount(other.app) === instances) ??
      related[0];
    older.unshift({ app, code, scaling: recorded && !recorded.origin ? recorded : origin?.scaling });
  }
  return older.map(({ code, scaling }) => applyScaling(code, scaling));
}
