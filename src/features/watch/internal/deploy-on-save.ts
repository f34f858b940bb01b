/** The loop of `deploy --watch`: decides which changes of files start a deployment, and when. */

import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { untilAborted } from '#support/async/promises';
import { valueOr } from '#support/errors';
import type { FileWatch } from '#support/files/file-watch';
import type { Progress } from '#support/logging/progress';
import { formatFileList } from '#support/text/file-list';
import { listTrackedFiles, withoutIgnored } from '../../checkout/ignored.ts';
import { type AppWriteDetector, createAppWriteDetector, type FileChange } from './app-written-files.ts';

export interface SaveLoopOptions {
  files: FileWatch;
  /** Files whose changes count even if git ignores them. */
  definitionFiles: ReadonlySet<string>;
  /** Drops the files whose changes don't count. By default, those are the files that git ignores. */
  selectWatched?(files: readonly string[]): string[];
  /** Drops the changed files that are known to be a command's output. */
  dropOutput?(files: readonly string[]): string[];
  /** The repository's commands that the current deployment is running. */
  runningCommands: ReadonlySet<string>;
  /** Gets each changed file until it turns out to be no save. `deploy` removes the files that it is given. */
  unreadChanges?: Set<string>;
  /** Whether the user has asked for a deployment without a save. Whoever makes that true wakes `files`. */
  isRequested?(): boolean;
  /** Whether a deployment can change this file, through its apps or its build. */
  isWritable(file: string): boolean;
  /**
   * @param saved the files that have changed since the last call that succeeded
   * @param signal aborts when a newer save replaces this deployment
   * @returns whether it has taken the files over, so that the next call needn't be given them again; never rejects
   */
  deploy(saved: readonly string[], signal: AbortSignal): Promise<boolean>;
  cwd: string;
  progress: Pick<Progress, 'note' | 'warn'>;
  signal: AbortSignal;
}

interface SaveLoop extends SaveLoopOptions {
  detector: AppWriteDetector;
  /** The folders in which a change of a file that git ignores has been reported. */
  reportedFolders: Set<string>;
  /** The hashes of the writable files at their latest change. */
  hashes: Map<string, string | undefined>;
}

const maxComparedBytes = 10_000_000;
const commandPollMs = 100;

/** A file that an app seems to write, and the time at which it will have stayed unchanged for long enough. */
type HeldFiles = Map<string, { action: 'postpone' | 'ignore'; dueAt: number }>;

/** Deploys now and after each save. It only ends when the signal aborts, and rejects with its reason. */
export async function deployOnSave(options: SaveLoopOptions): Promise<never> {
  const undeployedFiles = new Set<string>();
  const loop = {
    ...options,
    detector: createAppWriteDetector(async (file) => (await listTrackedFiles(dirname(file))).has(file)),
    reportedFolders: new Set<string>(),
    hashes: new Map<string, string | undefined>(),
  };
  for (let number = 1; ; number++) {
    const deployment = { number, startedAt: performance.now(), hasEnded: false };
    const replaced = new AbortController();
    const ended = options.deploy([...undeployedFiles], AbortSignal.any([options.signal, replaced.signal]));
    void ended.then(() => (deployment.hasEnded = true));
    const saved = await waitForSaves(loop, deployment);
    replaced.abort();
    if (await ended) undeployedFiles.clear();
    for (const file of saved) undeployedFiles.add(file);
  }
}

/** Waits until the next deployment is due, and returns the files that have changed. */
async function waitForSaves(loop: SaveLoop, deployment: FileChange['deployment']): Promise<string[]> {
  const held: HeldFiles = new Map();
  const pending = new Map<string, FileChange>();
  const saved: string[] = [];
  while (saved.length === 0 && !loop.isRequested?.()) {
    const dueAt = [...held.values()].reduce((earliest, each) => Math.min(earliest, each.dueAt), Infinity);
    const timeoutMs = held.size > 0 ? Math.max(0, dueAt - performance.now()) : undefined;
    const changed = await untilAborted(loop.files.next(pending.size > 0 ? commandPollMs : timeoutMs), loop.signal);
    const moment = { at: performance.now(), deployment: { ...deployment } };
    const sources = selectSources(loop, loop.dropOutput?.(changed) ?? changed);
    for (const file of sources) {
      pending.getOrInsert(file, { ...moment, file });
      loop.unreadChanges?.add(file);
    }
    const ready = loop.runningCommands.size > 0 ? await withoutPossibleOutput(loop, sources) : [...pending.keys()];
    for (const file of ready) {
      if (await handleChange(loop, held, pending.get(file)!)) saved.push(file);
      else loop.unreadChanges?.delete(file);
      pending.delete(file);
    }
    saved.push(...releaseDueFiles(loop, held, moment.at));
  }
  for (const file of pending.keys()) loop.hashes.delete(file);
  return [
    ...saved,
    ...pending.keys(),
    ...[...held].flatMap(([file, { action }]) => (action === 'postpone' ? [file] : [])),
  ];
}

/**
 * Drops the untracked files that a running command may be writing. They are judged when it has ended, since a command
 * that its own output interrupts would never finish.
 */
async function withoutPossibleOutput(loop: SaveLoop, files: readonly string[]): Promise<string[]> {
  if (files.length === 0) return [];
  const tracked = await listTrackedFiles(loop.cwd);
  const isPossibleOutput = (file: string) => loop.isWritable(file) && !tracked.has(file);
  for (const file of files.filter(isPossibleOutput)) {
    // The command may read this content, so the change counts even if it is undone before the command ends.
    const hash = hashFile(file);
    if (hash !== undefined && hash !== loop.hashes.get(file)) loop.hashes.delete(file);
  }
  return files.filter((file) => !isPossibleOutput(file));
}

/** Holds a file back if an app seems to write it. @returns whether the change is deployed at once */
async function handleChange(loop: SaveLoop, held: HeldFiles, change: FileChange): Promise<boolean> {
  const { file, at, deployment } = change;
  if (!loop.isWritable(file)) return true;
  // Builds often write the same content again.
  if (hasSameContent(loop, file) && !deployment.hasEnded) return false;
  const verdict = await loop.detector.judge(change);
  if (verdict.action === 'deploy') return true;
  if (!held.has(file)) loop.progress.warn(describeHeldFile(relative(loop.cwd, file), verdict));
  held.set(file, { action: verdict.action, dueAt: at + verdict.pauseMs });
  return false;
}

/** Whether a file has the content that it had at its previous change. */
function hasSameContent({ hashes }: SaveLoop, file: string): boolean {
  const previous = hashes.get(file);
  hashes.set(file, hashFile(file));
  return previous !== undefined && previous === hashes.get(file);
}

function hashFile(file: string): string | undefined {
  const stats = valueOr(() => statSync(file), undefined);
  const content = stats?.isFile() && stats.size <= maxComparedBytes && valueOr(() => readFileSync(file), undefined);
  return content ? createHash('sha256').update(`${stats?.mode} `).update(content).digest('base64') : undefined;
}

/** Removes the files whose pause is over, and returns those of them that are deployed now. */
function releaseDueFiles({ detector }: SaveLoop, held: HeldFiles, now: number): string[] {
  const due = [...held].filter(([, { dueAt }]) => dueAt <= now);
  for (const [file] of due) held.delete(file);
  const postponed = due.flatMap(([file, { action }]) => (action === 'postpone' ? [file] : []));
  for (const file of postponed) detector.recordPause(file);
  return postponed;
}

function describeHeldFile(file: string, { action, pauseMs }: { action: string; pauseMs: number }): string {
  const outcome =
    action === 'postpone'
      ? `It is deployed once it has stayed unchanged for ${Math.ceil(pauseMs / 1000)} s.`
      : 'This change is not deployed until you save another file.';
  return (
    `${file} changes after each deployment, as if an app wrote it. ${outcome} ` +
    'If an app does, list the file in .gitignore; if you do, `git add` it and start --watch again.'
  );
}

/** Drops the files that git ignores, unless they are definitions, and says so once for each folder. */
function selectSources(loop: SaveLoop, changed: readonly string[]): string[] {
  const unignoredFiles = new Set((loop.selectWatched ?? withoutIgnored)(changed));
  const isSource = (file: string) => unignoredFiles.has(file) || loop.definitionFiles.has(file);
  const unreported = changed.filter((file) => !isSource(file) && !loop.reportedFolders.has(dirname(file)));
  for (const file of unreported) loop.reportedFolders.add(dirname(file));
  if (unreported.length > 0)
    loop.progress.note(`not watched, because git ignores it: ${formatFileList(loop.cwd, unreported, 3)}`);
  return changed.filter(isSource);
}
