// Runs the `before` commands of `build`, unless their `inputs` are unchanged and their `outputs` exist.
import { createHash } from 'node:crypto';
import { existsSync, realpathSync } from 'node:fs';
import { join, posix, relative } from 'node:path';
import { listIgnored } from '../../apps/source/build-inputs.ts';
import { addFiles } from '../../apps/source/file-hashes.ts';
import { isSelected, listEntries, type PathRule, parsePathRule } from '../../apps/source/path-rules.ts';
import { openStamp } from '../../apps/source/stamps.ts';
import type { Build } from '../../config/types.ts';
import { valueOr } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import { type RepositoryCommand, runRepositoryCommand } from './repository-command.ts';

/** @param force runs the commands in any case */
export async function runBeforeCommands(
  context: OperationContext,
  builds: readonly Build[],
  settings: Pick<RepositoryCommand, 'folder' | 'timeoutSeconds'>,
  force: boolean,
): Promise<void> {
  const { folder } = settings;
  for (const command of new Set(builds.flatMap(({ before }) => before ?? []))) {
    const run = () => runRepositoryCommand(context, { ...settings, command, printsDefinitions: false });
    const items = builds.filter(({ before }) => before === command);
    if (items.some(({ inputs, outputs }) => !inputs && !outputs)) {
      await run();
      continue;
    }
    const outputs = items.flatMap((item) => item.outputs ?? []).map(toRule);
    const hashAll = () => Promise.all(items.map(({ inputs = [] }) => hashInputs(folder, inputs, outputs)));
    const [hashes, found] = await Promise.all([hashAll(), Promise.all(outputs.map((rule) => hasMatch(folder, rule)))]);
    const stamps = items.map(({ inputs }) => openStamp(context.env, folder, [folder, command, inputs]));
    const unmatched = hashes.flatMap((each) => each.unmatched);
    if (unmatched.length > 0)
      context.progress.warn(`\`${command}\` runs each time, since no file matches its inputs ${unmatched.join(', ')}`);
    const isCurrent = unmatched.length === 0 && stamps.every((stamp, i) => stamp.matches(hashes[i]));
    if (isCurrent && found.every(Boolean) && !force) continue;
    // A command that fails or is interrupted may leave outputs of any age.
    await Promise.all(stamps.map((stamp) => stamp.save('running')));
    await run();
    // If an input has changed meanwhile, it is unknown which content the command has read.
    if (JSON.stringify(await hashAll()) === JSON.stringify(hashes))
      await Promise.all(stamps.map((stamp, i) => stamp.save(hashes[i])));
  }
}

const toRule = (pattern: string) => parsePathRule(posix.join(pattern, '.') === '.' ? '**' : pattern);

async function listMatches(folder: string, rule: PathRule, isSkipped = (_path: string) => false) {
  const isPruned = (path: string) =>
    path !== rule.root && (isSkipped(path) || !(rule.matches(path) || rule.mayMatchBelow(path)));
  return (await listEntries(folder, [rule.root], isPruned)).filter(({ path }) => rule.matches(path));
}

async function hasMatch(folder: string, rule: PathRule): Promise<boolean> {
  if (rule.matches(rule.root) && existsSync(join(folder, rule.root))) return true;
  return rule.isException || (await listMatches(folder, rule)).length > 0;
}

/**
 * Hashes the names, modes and contents of the inputs, and of what their links lead to. Within a folder, it leaves out
 * the outputs and what git ignores, since the command writes such files itself.
 */
async function hashInputs(folder: string, inputs: readonly string[], outputs: readonly PathRule[]) {
  const hash = createHash('sha256');
  const exceptions = inputs.filter((pattern) => pattern.startsWith('!')).map((pattern) => toRule(pattern.slice(1)));
  const patterns = new Set(inputs.filter((pattern) => !pattern.startsWith('!')));
  const unmatched: string[] = [];
  for (const pattern of patterns) {
    const rule = toRule(pattern);
    const ignored = existsSync(`${folder}/${rule.root}/`) ? await listIgnored(join(folder, rule.root)) : [];
    const skipped = new Set(ignored.map((path) => posix.join(rule.root, path)));
    const isSkipped = (path: string) =>
      skipped.has(path) || /(^|\/)\.git$/.test(path) || isSelected([...outputs, ...exceptions], path);
    const files = (await listMatches(folder, rule, isSkipped)).filter(({ stats }) => !stats.isDirectory());
    if (files.length === 0) unmatched.push(pattern);
    for (const { path, stats } of files) {
      hash.update(`${stats.mode} `);
      const target = stats.isSymbolicLink() && valueOr(() => realpathSync(join(folder, path)), undefined);
      if (target) patterns.add(relative(realpathSync(folder), target) || '.');
    }
    const names = files.map(({ path }) => path);
    await addFiles(hash, folder, names, () => {});
  }
  return { hash: hash.digest('hex'), unmatched };
}
