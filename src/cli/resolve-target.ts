// Decides once for each command line whether a target is in effect. Only run-cli.ts imports this file, so a command can't learn
// a target's address unless its row has `targetOption`.

import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import {
  checkTargetUrl,
  findDefaultTarget,
  findTarget,
  type NamedTarget,
  ownCluster,
  readTargets,
  targetsFile,
} from '../features/targets/targets.ts';
import { targetOption } from './table/app-commands.ts';
import type { CommandContext, CommandSpec, TargetAccess, TargetChoice } from './table/spec.ts';

type Invocation = Pick<CommandContext<{ target?: unknown }>, 'cwd' | 'env' | 'options' | 'globals' | 'progress'>;

interface Resolution {
  target?: NamedTarget;
  source?: '--target' | 'DEVCLUSTER_TARGET' | 'target use';
  /** The choice of `target use` that a temporary cluster overrides. */
  ignoredName?: string;
}

/** The list of targets is read at the first use, so that a damaged one only stops the commands that depend on it. */
export function createTargetContext(
  command: CommandSpec,
  invocation: Invocation,
): { targetChoice: TargetChoice } & Partial<TargetAccess> {
  const { progress, globals } = invocation;
  let resolution: Promise<Resolution> | undefined;
  const resolve = () => (resolution ??= resolveTarget(invocation));
  const resolveAndAnnounce = async () => {
    const resolved = await resolve();
    if (resolved.ignoredName) progress.warn(describeIgnoredChoice(resolved.ignoredName, invocation.env));
    if (resolved.source === 'target use') progress.note(describeDefault(resolved));
    return resolved.target;
  };
  let announcement: Promise<NamedTarget | undefined> | undefined;
  const findSelected = () => (announcement ??= resolveAndAnnounce());
  const targetChoice: TargetChoice = {
    isInEffect: async () => (await resolve()).target !== undefined,
    async hasDefault() {
      const plain = { ...invocation, options: {}, globals: { ...globals, cluster: undefined } };
      return (await resolveTarget(plain)).target !== undefined;
    },
    findName: async () => (await findSelected())?.name,
    async noteDefault() {
      const resolved = await resolve().catch(fallBackTo(undefined));
      if (resolved?.target && !announcement) progress.note(describeDefault(resolved));
    },
    async announceChange() {
      const resolved = await resolve();
      if (globals.quiet && resolved.source === 'target use') progress.warn(describeDefault(resolved));
    },
  };
  return { targetChoice, ...(command.options?.includes(targetOption) && { findTarget: findSelected }) };
}

/** The order is --target, -c, DEVCLUSTER_TARGET, a temporary cluster that is newer than `target use`, and `target use`. */
async function resolveTarget({ options, globals, cwd, env }: Invocation): Promise<Resolution> {
  const option = options.target as string | undefined;
  // An empty option, as from `--target "$UNSET"`, hides a target in the variable, but not its choice of the own cluster.
  if (!option && env.DEVCLUSTER_TARGET === ownCluster) return {};
  const requested = option ?? (globals.cluster ? undefined : env.DEVCLUSTER_TARGET);
  if (requested === ownCluster || (!requested && globals.cluster)) return {};
  const source = option ? '--target' : 'DEVCLUSTER_TARGET';
  if (requested?.includes('://')) return { target: { name: requested, url: checkTargetUrl(requested) }, source };
  const list = await readTargets(targetsFile(env));
  const chosen = findDefaultTarget(list, cwd);
  const name = requested || chosen?.name;
  if (!name || name === ownCluster) return {};
  if (!requested && (await isTemporaryClusterNewer(env, chosen?.since))) return { ignoredName: name };
  return { target: { name, ...findTarget(list, name) }, source: requested ? source : 'target use' };
}

/** `run` and the library's `environment` say when their cluster began. A shell that only has its name relies on the record. */
async function isTemporaryClusterNewer(env: Invocation['env'], chosenAt = ''): Promise<boolean> {
  if (!env.DEVCLUSTER_NAME) return false;
  const [since = '', name] = env.DEVCLUSTER_TEMPORARY_SINCE?.split('/') ?? [];
  if (name === env.DEVCLUSTER_NAME && since > chosenAt) return true;
  const { createRecordStore } = await import('../cluster/state/record.ts');
  const record = await createRecordStore(env).read(env.DEVCLUSTER_NAME).catch(fallBackTo(undefined));
  return record !== undefined && Boolean(record.owner ?? record.wasTemporary) && record.createdAt > chosenAt;
}

function describeDefault({ target, source }: Resolution): string {
  const remedy = source === 'target use' ? adaptCommands('devcluster target use local') : 'unset DEVCLUSTER_TARGET';
  return `Commands about apps go to '${target?.name}'; \`${remedy}\` ends that.`;
}

function describeIgnoredChoice(name: string, env: Invocation['env']): string {
  const where = env.DEVCLUSTER_TEMPORARY_SINCE?.endsWith('/attached')
    ? 'under `run --attach`'
    : 'on a temporary cluster';
  return `\`target use ${name}\` is ignored, since this runs ${where}. To reach that target, pass --target ${name}.`;
}
