// Runs the `before` commands of `build`, unless their `inputs` and `outputs` are as their last run has left them.
import { createHash } from 'node:crypto';
import { existsSync, realpathSync } from 'node:fs';
import { join, posix, relative } from 'node:path';
import { valueOr } from '#support/errors';
import type { Build } from '../../../config/types.ts';
import { addFiles } from '../../checkout/file-hashes.ts';
import { type RepositoryCommand, runRepositoryCommand } from '../../checkout/repository-command.ts';
import type { OperationContext } from '../../context.ts';
import { listIgnored } from '../build-inputs.ts';
import { isSelected, type PathRule, parsePathRule } from '../path-rules.ts';
import { readCredentials } from './build-credentials.ts';
import { listEntries } from './list-entries.ts';
import { openStamp } from './stamps.ts';

/**
 * Runs a build or its command, unless the work with this key is known to fail.
 * @returns the error of a failure that leaves other builds unaffected
 */
export type AttemptBuild = (key: string, work: () => Promise<unknown>) => Promise<unknown>;

/**
 * @param force runs the commands in any case
 * @returns the errors that `attempt` has returned, by their commands
 */
export async function runBeforeCommands(
  context: OperationContext,
  builds: readonly Build[],
  settings: Pick<RepositoryCommand, 'folder' | 'timeoutSeconds'>,
  force: boolean,
  attempt: AttemptBuild = (_key, work) => work().then(() => undefined),
): Promise<Map<string, unknown>> {
  const errors = new Map<string, unknown>();
  const savers: (() => Promise<unknown>)[] = [];
  const steps = [
    ...Map.groupBy(
      builds.filter(({ before }) => before !== undefined),
      ({ before }) => before!,
    ),
  ];
  const reactors = Map.groupBy(steps, ([command]) => omitModule(command));
  const states = new Map<string, OutputState>();
  for (const [command, items] of steps) {
    // Maven rebuilds the modules that a module needs, so their outputs are judged as they were before its first run.
    for (const [sibling, own] of states.has(command) ? [] : reactors.get(omitModule(command))!)
      states.set(sibling, await describeOutputs(settings.folder, listOutputRules(own)));
    const maskedValues = items.flatMap((item) => listCredentials(item, settings.folder, context.env));
    const options = { ...settings, command, printsDefinitions: false, maskedValues };
    // A command may only fail for lack of an earlier one's outputs, so it runs again once that one is fixed.
    const error = await attempt(JSON.stringify([items, settings, [...errors.keys()]]), async () => {
      const save = await runIfNeeded(context, options, items, force ? undefined : states.get(command));
      await save?.();
      if (save) savers.push(save);
    });
    if (error !== undefined) errors.set(command, error);
  }
  // A later command may have written an earlier one's outputs again. After a failure, they may be incomplete.
  if (errors.size === 0) await Promise.all(savers.slice(0, -1).map((save) => save()));
  return errors;
}

type OutputState = Awaited<ReturnType<typeof describeOutputs>>;

/** Calls of Maven that differ only in their module, and in whether they build images, create the same archives. */
const omitModule = (command: string) =>
  command.replace(/( -D(docker\w*\.skip|jib\.skip|skipDocker\w*))* -pl ('[^']*'|\S+) -am /, ' -pl -am ');
const listOutputRules = (items: readonly Build[]) => items.flatMap((item) => item.outputs ?? []).map(toRule);

/** @returns a function that records the outputs as those of the present inputs, if that is certain */
async function runIfNeeded(
  context: OperationContext,
  options: RepositoryCommand,
  items: Build[],
  earlierState: OutputState,
) {
  const { command, folder } = options;
  const stamps = items.map(({ app, container }) => openStamp(context.env, folder, [folder, app, container]));
  const outputs = listOutputRules(items);
  const hashAll = () => Promise.all(items.map(({ inputs = [] }) => hashInputs(folder, inputs, outputs)));
  const hashes = items.every(({ inputs }) => inputs) ? await hashAll() : undefined;
  const unmatched = hashes?.flatMap((each) => each.unmatched) ?? [];
  if (unmatched.length > 0)
    context.progress.warn(`\`${command}\` runs each time, since no file matches its inputs ${unmatched.join(', ')}`);
  const save = async () => {
    const state = await describeOutputs(folder, outputs);
    return Promise.all(stamps.map((stamp, i) => state && stamp.save([command, hashes?.[i], state])));
  };
  const state = hashes && unmatched.length === 0 && (await describeOutputs(folder, outputs)) && earlierState;
  if (state && stamps.every((stamp, i) => stamp.matches([command, hashes[i], state]))) return save;
  // A command that fails or is interrupted may leave outputs of any age.
  await Promise.all(stamps.map((stamp) => stamp.remove()));
  await runRepositoryCommand(context, options);
  // If an input has changed meanwhile, it is unknown which content the command has read.
  return hashes && JSON.stringify(await hashAll()) === JSON.stringify(hashes) ? save : undefined;
}

const toRule = (pattern: string) => parsePathRule(posix.join(pattern, '.') === '.' ? '**' : pattern);

async function listMatches(folder: string, rule: PathRule, isSkipped = (_path: string) => false) {
  const isPruned = (path: string) =>
    path !== rule.root && (isSkipped(path) || !(rule.matches(path) || rule.mayMatchBelow(path)));
  return (await listEntries(folder, [rule.root], isPruned)).filter(({ path }) => rule.matches(path));
}

/** An output that an IDE or another branch's build has written has another time. @returns undefined if one is missing */
async function describeOutputs(folder: string, rules: readonly PathRule[]) {
  const lists = await Promise.all(rules.filter((rule) => !rule.isException).map((rule) => listMatches(folder, rule)));
  if (lists.some((entries) => entries.length === 0)) return undefined;
  return lists.flat().map(({ path, stats }) => (stats.isDirectory() ? path : [path, stats.size, stats.mtimeMs]));
}

/** The command may create a secret's file, so only the build reports a credential that is missing. */
function listCredentials(item: Build, folder: string, env: OperationContext['env']): string[] {
  return valueOr(() => readCredentials({ ...item, folder, dockerfile: '', configFolder: folder }, env).values, []);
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
