/**
 * Tells which apps a save concerns. Each saved file gets one verdict for each app, and the app's verdicts say what is
 * built, and whether its tasks are outdated. The planner then chooses what happens to them. Everything in this file is pure.
 */

import type { AppFiles } from './app-files.ts';

export interface SavedFile {
  /** The absolute path. */
  path: string;
  /** The path for messages. */
  name: string;
  /** Whether it is devcluster.yml or a definition, whose changes show in the plan. */
  isSettings: boolean;
  /** The apps that have it in a live folder. */
  liveIds: readonly string[];
  /** Whether git ignores it and no `COPY` names it, so that it only concerns those apps. */
  isIgnored: boolean;
}

/** The condition of an app that has a saved file in a live folder. */
export type LiveCondition =
  /** Its tasks have the planned definition, and take the file from their mount. */
  | { kind: 'reloads' }
  /** It needs new tasks, but no new image. `reason` is absent if the app has no reloader. */
  | { kind: 'restarts'; reason?: string }
  /** No task can start without these folders. */
  | { kind: 'lacksFolders'; names: readonly string[] }
  /** It needs a whole deployment, as at the start. */
  | { kind: 'unready'; reason: string };

export interface WatchedApp extends AppFiles {
  /** The index of its item of `build`, if that has live folders. */
  liveBuild?: number | undefined;
  condition?: LiveCondition | undefined;
}

/**
 * What a file is to an app:
 * - `definition`: it defines the app.
 * - `settings`: it is devcluster.yml, or a definition that has never been read.
 * - `buildFile`: it is the Dockerfile, .dockerignore or a dependency manifest.
 * - `live`: the app takes it from a live folder.
 * - `source`: the app's tasks may run it.
 * - `buildInput`: the image may be built from it.
 * - `possibleInput`: a `before` without `inputs` may read it.
 */
type FileRole =
  'definition' | 'settings' | 'buildFile' | 'live' | 'source' | 'buildInput' | 'possibleInput' | 'unrelated';

export interface AppDecision {
  /** One verdict for each saved file, in their order. */
  verdicts: readonly FileRole[];
  /** Whether its `before` and its build run, unless their inputs are unchanged. */
  builds: boolean;
  /** Whether its due jobs run. */
  runsJobs: boolean;
  /** Whether its tasks run a saved file, and don't reload it. */
  isOutdated: boolean;
  /** Whether its tasks reload a saved file from a live folder. */
  reloads: boolean;
  /** Whether the save also ends what other commands have changed, whatever the plan finds. */
  redeploys: boolean;
  /** What the user reads. A `detail` is only shown with --verbose. It is absent if no file concerns the app. */
  reason?: { level: 'detail' | 'note' | 'warn'; text: string };
}

export interface SaveDecision {
  files: readonly string[];
  apps: ReadonlyMap<string, AppDecision>;
  /** For each saved file that belongs to apps, their ids. */
  owners: string[][];
  /** Whether a saved file belongs to no app, so that only a job may read it. */
  hasUnownedFile: boolean;
  /** Whether the files concern nothing but live folders. */
  isOnlyLive: boolean;
  /** Whether the user has asked for the jobs of `prepare`, with or without a saved file. */
  requestsJobs: boolean;
}

type Apps = ReadonlyMap<string, WatchedApp>;

const ownVerdicts: readonly FileRole[] = ['definition', 'buildFile', 'source', 'buildInput'];
const isOwn = (verdict: FileRole): boolean => ownVerdicts.includes(verdict);
const needsBuild = (verdict: FileRole): boolean => verdict !== 'live' && verdict !== 'unrelated';

export function decideSave(files: readonly SavedFile[], apps: Apps, requestsJobs = false): SaveDecision {
  const table = files.map((file) => judgeFile(file, apps));
  const isOnlyLive =
    !requestsJobs &&
    files.length > 0 &&
    table.every((row) => listIds(row, isLive).length > 0 && listIds(row, isOwn).length === 0);
  const verdictsOf = (id: string) => table.map((row) => row.get(id)!);
  // The apps of one item share its image. Other saves don't build it, although it lacks their earlier live saves.
  const dueBuilds = new Set([...apps].flatMap(([id, app]) => (verdictsOf(id).some(needsBuild) ? [app.liveBuild] : [])));
  const decisions = [...apps].map(([id, app]) => {
    const builds = !isOnlyLive && (app.liveBuild === undefined || dueBuilds.has(app.liveBuild));
    return [id, decideForApp({ id, app, files, verdicts: verdictsOf(id), builds, isOnlyLive })] as const;
  });
  const restartedIds = decisions.flatMap(([id, { isOutdated, verdicts }]) =>
    isOutdated && verdicts.some(isLive) ? id : [],
  );
  const owners = table.map((row) => listIds(row, isOwn)).filter(({ length }) => length > 0);
  const isUnowned = (row: Row, i: number) =>
    !files[i]!.isSettings && listIds(row, (verdict) => isOwn(verdict) || isLive(verdict)).length === 0;
  return {
    files: files.map(({ path }) => path),
    apps: new Map(decisions),
    owners: [...owners, ...restartedIds.map((id) => [id])],
    hasUnownedFile: table.some(isUnowned),
    isOnlyLive,
    requestsJobs,
  };
}

/** One file's verdicts, by the apps' ids. */
type Row = ReadonlyMap<string, FileRole>;

const isLive = (verdict: FileRole): boolean => verdict === 'live';

function listIds(row: Row, matches: (verdict: FileRole) => boolean): string[] {
  return [...row].flatMap(([id, verdict]) => (matches(verdict) ? id : []));
}

function judgeFile(file: SavedFile, apps: Apps): Row {
  const isDefinition = [...apps.values()].some(({ definitionFile }) => definitionFile === file.path);
  const judge = isDefinition ? judgeDefinition : judgeOtherFile;
  const row = new Map([...apps].map(([id, app]) => [id, judge(file, app, id)]));
  if (listIds(row, isLive).length === 0) return row;
  // A save in a live folder must stay quick, so it runs no `before` on a mere suspicion.
  for (const id of listIds(row, (verdict) => verdict === 'possibleInput')) row.set(id, 'unrelated');
  return row;
}

function judgeDefinition({ path }: SavedFile, app: WatchedApp): FileRole {
  if (app.definitionFile === path) return 'definition';
  return app.mayBuildFromAnyFile && app.liveBuild === undefined ? 'possibleInput' : 'unrelated';
}

function judgeOtherFile({ path, isSettings, liveIds, isIgnored }: SavedFile, app: WatchedApp, id: string): FileRole {
  if (isSettings) return app.mayBuildFromAnyFile ? 'possibleInput' : 'settings';
  if (liveIds.includes(id)) {
    if (app.isBuildFile(path)) return 'buildFile';
    return app.condition?.kind === 'unready' ? 'buildInput' : 'live';
  }
  if (isIgnored) return 'unrelated';
  if (app.isSource(path)) return 'source';
  if (app.isBuildFile(path)) return 'buildFile';
  if (app.isBuildInput(path)) return 'buildInput';
  return app.mayBuildFromAnyFile ? 'possibleInput' : 'unrelated';
}

interface JudgedApp extends Pick<AppDecision, 'verdicts' | 'builds'> {
  id: string;
  app: WatchedApp;
  files: readonly SavedFile[];
  isOnlyLive: boolean;
}

function decideForApp(judged: JudgedApp): AppDecision {
  const { verdicts, builds, isOnlyLive } = judged;
  const { condition } = judged.app;
  const isLiveRestart = condition?.kind === 'restarts' && !builds;
  const reason = explain(judged);
  return {
    verdicts,
    builds,
    runsJobs: !isOnlyLive && !isLiveRestart,
    isOutdated: verdicts.includes('source') || condition?.kind === 'restarts',
    reloads: !verdicts.includes('source') && condition?.kind === 'reloads',
    redeploys: condition?.kind === 'unready',
    ...(reason && { reason }),
  };
}

const verdictTexts: Readonly<Partial<Record<FileRole, string>>> = {
  source: 'gets new tasks, since it may run',
  buildFile: 'is built, since its image depends on',
  buildInput: 'is built, since its image may contain',
  definition: 'is compared with its definition in',
  settings: 'is compared with the settings in',
  possibleInput: 'is built, since its `before` may read',
};

/** Only what a user of live folders wouldn't expect gets a line of its own, since a deployment reports itself. */
function explain({ id, app: { condition }, files, verdicts, builds }: JudgedApp): AppDecision['reason'] {
  if (condition?.kind === 'lacksFolders') {
    const text = `${condition.names.join(', ')} is gone, so no task of ${id} can start. They are replaced when it is back.`;
    return { level: 'warn', text };
  }
  if (condition?.kind === 'unready') return { level: 'note', text: `${id} is built, since ${condition.reason}` };
  if (condition?.kind === 'restarts' && condition.reason)
    return { level: 'note', text: `${id} gets new tasks, since ${condition.reason}` };
  for (const [verdict, text] of Object.entries(verdictTexts)) {
    const file = files[verdicts.indexOf(verdict as FileRole)];
    if (file) return { level: file.liveIds.includes(id) ? 'note' : 'detail', text: `${id} ${text} ${file.name}` };
  }
  if (!condition) return undefined;
  if (builds) return { level: 'detail', text: `${id} is built, since it shares its image with another app` };
  return condition.kind === 'reloads'
    ? { level: 'note', text: `${id} sees the save in its live folder` }
    : { level: 'detail', text: `${id} gets new tasks, since it has no reloader` };
}

export function listDecidedIds({ apps }: SaveDecision, matches: (decision: AppDecision) => boolean): string[] {
  return [...apps].flatMap(([id, decision]) => (matches(decision) ? id : []));
}

/** Lists the apps that the save evidently concerns. A definition file doesn't tell which of several apps has changed. */
export function listTouchedIds(decision: SaveDecision): string[] {
  const soleOwnerIds = decision.owners.flatMap((ids) => (ids.length === 1 ? ids : []));
  const hasOwnFile = ({ verdicts }: AppDecision) => verdicts.some((each) => isOwn(each) && each !== 'definition');
  return [...new Set([...listDecidedIds(decision, hasOwnFile), ...soleOwnerIds])];
}

/** Whether the user has saved a file for this app's sake: one of its own, in which no other app has changed. */
export function isSavedFor({ owners }: SaveDecision, id: string, changedIds: ReadonlySet<string>): boolean {
  return owners.some((ids) => ids.includes(id) && ids.every((other) => other === id || !changedIds.has(other)));
}

/** A job may see the files of any app. Only a definition, the settings and a live folder hold no migration. */
export function mayBringMigration({ apps, hasUnownedFile }: SaveDecision): boolean {
  const isCode = (role: FileRole) => role === 'source' || role === 'buildInput' || role === 'buildFile';
  return hasUnownedFile || apps.values().some(({ verdicts }) => verdicts.some(isCode));
}
