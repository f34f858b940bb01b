import { DevclusterError } from '#support/errors';
import { resolveUserPath } from '#support/files/text-file';
import { ownUserName } from '#support/processes/user';
import { applyDefaults, withProjectRuntime } from './defaults.ts';
import type { ConfigFile } from './file.ts';
import { findConfigFile, readNamedFile } from './find.ts';
import { isOpenedByVariable } from './isolation.ts';
import { clusterNamePattern, clusterNameRule, defaultClusterName } from './names.ts';
import { applyOverrides, type Override, overridesFromEnv } from './overrides.ts';
import { checkRules, maxValidationErrors } from './rules.ts';
import { type Location, locateProject, type Scope } from './scope.ts';
import { type SettingPath, settingRows, settings, withSetting } from './settings.ts';
import type { ClusterConfig, RawConfig } from './types.ts';
import { nameWorktreeCluster, omitExclusiveSettings, type WorktreeCluster } from './worktrees.ts';

export interface ConfigSources {
  cwd: string;
  env: Readonly<Record<string, string | undefined>>;
  /** From --config; default: the nearest devcluster.yml. */
  file?: string | undefined;
  /** From the command line, by setting; undefined ones are ignored. */
  flags?: Readonly<Partial<Record<SettingPath, string | number | boolean | undefined>>>;
  /** Whether a linked worktree owns the cluster with the project's name, and so needs no other. */
  keepsProjectCluster?: (location: Location, own: WorktreeCluster) => Promise<boolean>;
}

export interface LoadedConfig {
  config: ClusterConfig;
  /** The configuration file that was read. */
  file: string | undefined;
  /** Whether the settings are those that the cluster's record has from `file`, which wasn't read again. */
  isRecorded?: boolean;
  /** The user's settings, without the defaults. */
  raw: RawConfig;
  /** The settings of the cluster itself that came from variables and flags. */
  overrides: RawConfig;
  /** `timeouts.up` if it came from --timeout or its variable. */
  givenTimeout?: number | undefined;
  /** Whether this command was given `--runtime docker`. */
  isDockerOnCommandLine?: boolean;
  /** Whether `network.allowed` is `all` only because of DEVCLUSTER_ALLOWED. */
  isOpenedByVariable?: boolean;
  /** Is set for a test that names no file. Without a `runtime`, it gets Docker only if it needs that. */
  prefersProcesses?: boolean;
  /** A warning that names the file's per-node settings that are lost because a variable or a flag replaces `nodes`. */
  warning?: string | undefined;
  /** The configuration of a temporary cluster has none. */
  scope?: Scope | undefined;
}

export type ScopedConfig = LoadedConfig & { scope: Scope };

/** The settings that decide a cluster's name. */
type NameSettings = Pick<RawConfig, 'name' | 'worktrees'>;

/**
 * Loads the configuration: the file, overridden by `DEVCLUSTER_*` variables, then by flags.
 * @param withoutFile the settings that apply if there is no file
 * @throws DevclusterError usage with all validation errors at once, each with its source
 */
export async function loadConfig(sources: ConfigSources, withoutFile: RawConfig = {}): Promise<ScopedConfig> {
  const file = await readFile(sources);
  const overrides = collectOverrides(sources);
  const { raw, errors, sources: overridden } = applyOverrides(file?.raw ?? withoutFile, overrides);
  const messages: { text: string; detail: object }[] = [
    ...(file?.errors ?? []).map((error) => ({
      text: `${error.file}:${error.line}: ${error.path ? `${error.path}: ` : ''}${error.message}`,
      detail: error,
    })),
    ...errors.map((error) => ({ text: `${error.source}: ${error.message}`, detail: error })),
  ];
  if (messages.length === 0)
    for (const error of checkRules(raw)) {
      const source = overridden.get(String(error.path[0]));
      const located = source ? undefined : file?.locate(error);
      const where = located ? `${located.file}:${located.line}` : (source ?? 'configuration');
      messages.push({ text: `${where}: ${error.message}`, detail: located ?? { source: where, ...error } });
    }
  if (messages.length > 0) throw createInvalidConfigError(messages, file?.path);
  const scope = await createScope(sources, locate(sources, file?.path), file?.raw ?? withoutFile);
  const isOpened = isOpenedByVariable(sources.env);
  return {
    ...completeConfig(isOpened ? withSetting(raw, 'network.allowed', 'all') : raw, scope, file?.path),
    ...(isOpened && { isOpenedByVariable: true }),
    scope,
    file: file?.path,
    overrides: pickKeptOverrides(raw, overridden),
    givenTimeout: overrides.some(({ path }) => path === 'timeouts.up') ? raw.timeouts?.up : undefined,
    ...(sources.flags?.runtime === 'docker' && { isDockerOnCommandLine: true }),
    warning: file && describeDroppedNodeSettings(file, overridden.get('nodes')),
  };
}

/** Adds the defaults, and adapts the configuration if it is for the worktree's own cluster. */
function completeConfig(
  raw: RawConfig,
  { cluster, worktreeCluster }: Scope,
  file: string | undefined,
): Pick<LoadedConfig, 'config' | 'raw'> {
  const config = applyDefaults(withProjectRuntime(raw, file), cluster);
  // An override may name the worktree's own cluster, as after `eval "$(devcluster env)"`.
  if (worktreeCluster?.name !== cluster) return { config, raw };
  return { config: omitExclusiveSettings({ ...config, name: cluster }), raw: { ...raw, name: cluster } };
}

function locate(sources: ConfigSources, file: string | undefined): Location {
  return locateProject(sources.cwd, file, findNamedPath(sources) !== undefined);
}

/** Chooses the cluster: that of -c, of DEVCLUSTER_NAME, of the worktree, of the file, or the default, in this order. */
async function createScope(sources: ConfigSources, location: Location, nameSettings: NameSettings): Promise<Scope> {
  const { name, worktrees } = nameSettings;
  const projectName = name ?? defaultClusterName(ownUserName());
  const worktreeCluster = await findWorktreeCluster(sources, location, projectName, worktrees);
  const configuredName = worktreeCluster?.name ?? name;
  const cluster = readNameOverride(sources) ?? configuredName ?? projectName;
  const isClusterNamed = sources.flags?.name !== undefined;
  const hiddenName = !isClusterNamed && configuredName !== cluster ? configuredName : undefined;
  const isNameOverridden = cluster !== (configuredName ?? projectName);
  const sharesWorktrees = worktrees === 'shared';
  return { ...location, cluster, isClusterNamed, isNameOverridden, hiddenName, sharesWorktrees, worktreeCluster };
}

async function findWorktreeCluster(
  { keepsProjectCluster }: ConfigSources,
  location: Location,
  projectName: string,
  worktrees: NameSettings['worktrees'],
): Promise<WorktreeCluster | undefined> {
  const { worktree } = location.checkout;
  if (!worktree || location.file === undefined || worktrees === 'shared') return undefined;
  const cluster = { name: nameWorktreeCluster(projectName, worktree), worktreeOf: projectName };
  return worktrees === undefined && (await keepsProjectCluster?.(location, cluster)) ? undefined : cluster;
}

function describeDroppedNodeSettings(
  { path, raw: { nodes } }: ConfigFile,
  source: string | undefined,
): string | undefined {
  const keys = new Set(Array.isArray(nodes) ? nodes.flatMap(Object.keys) : []);
  if (source === undefined || keys.size === 0) return undefined;
  return `${source} replaces the list of nodes in ${path}, so these settings don't apply: ${[...keys].join(', ')}`;
}

function pickKeptOverrides(raw: RawConfig, overridden: ReadonlyMap<string, string>): RawConfig {
  const keys = settingRows.flatMap(([path, { isKept }]) => (isKept ? [path.split('.')[0] as keyof RawConfig] : []));
  return Object.fromEntries(keys.filter((key) => overridden.has(key)).map((key) => [key, raw[key]]));
}

/**
 * Loads only the cluster's name, for commands that need nothing else. Other errors in the file don't affect them.
 * @throws DevclusterError usage
 */
export async function loadClusterName(sources: ConfigSources): Promise<string> {
  return readNameOverride(sources) ?? (await loadScope(sources)).cluster;
}

/**
 * Resolves the checkout, the file and the cluster without loading the schema. An error in the file only counts if it
 * hides the cluster's name.
 * @throws DevclusterError usage
 */
export async function loadScope(sources: ConfigSources): Promise<Scope> {
  const isOverridden = readNameOverride(sources) !== undefined;
  const ignoreIfOverridden = (error: unknown) => (isOverridden ? undefined : Promise.reject(error));
  const file = await findFile(sources).catch(ignoreIfOverridden);
  const location = locate(sources, file?.path);
  const nameSettings = file && (await readNameSettings(file, location).catch(ignoreIfOverridden));
  return createScope(sources, location, nameSettings ?? {});
}

/** Returns the name from -c or DEVCLUSTER_NAME. @throws DevclusterError usage */
function readNameOverride(sources: ConfigSources): string | undefined {
  const override = collectOverrides(sources).findLast(({ path }) => path === 'name');
  if (!override) return undefined;
  const { raw, errors } = applyOverrides({}, [override]);
  if (raw.name) return raw.name;
  throw createInvalidConfigError(
    errors.map((error) => ({ text: `${error.source}: ${error.message}`, detail: error })),
    undefined,
  );
}

/**
 * Reads only `timeouts.deployment`, without loading the schema. Other errors in the file don't affect it.
 * @returns undefined without a readable file
 */
export async function loadDeploymentTimeout(sources: ConfigSources): Promise<number | undefined> {
  const file = await findFile(sources).catch(() => undefined);
  if (!file) return undefined;
  const { readYaml } = await import('./yaml.ts');
  const { value, errors } = readYaml(file.text);
  if (errors.length > 0) return undefined;
  const seconds = (value as RawConfig | null | undefined)?.timeouts?.deployment;
  return typeof seconds === 'number' && seconds > 0 ? seconds : settings['timeouts.deployment'].default;
}

function collectOverrides(sources: ConfigSources): Override[] {
  const flags = settingRows.flatMap(([path, { flag }]): Override[] => {
    const value = sources.flags?.[path];
    // The name is set by an option of all commands.
    const source = flag?.flags.split(' ')[0] ?? '--cluster';
    return value === undefined ? [] : [{ path, source, value: String(value) }];
  });
  return [...overridesFromEnv(sources.env), ...flags];
}

/** The file that --config or DEVCLUSTER_CONFIG names, or else the nearest devcluster.yml. */
export async function findFile(sources: ConfigSources): Promise<{ path: string; text: string } | undefined> {
  const named = findNamedPath(sources);
  return named ? readNamedFile(resolveUserPath(sources.cwd, named)) : findConfigFile(sources.cwd);
}

function findNamedPath({ file, env }: ConfigSources): string | undefined {
  return file ?? (env.DEVCLUSTER_CONFIG || undefined);
}

/** Loads YAML and the schema only if there is a file. */
async function readFile(sources: ConfigSources): Promise<ConfigFile | undefined> {
  const file = await findFile(sources);
  if (!file) return undefined;
  const { parseConfigFile } = await import('./file.ts');
  return parseConfigFile(file.path, file.text, sources.cwd);
}

/** Reads the settings that name the cluster of this checkout, even if the rest of the file is wrong. */
async function readNameSettings(file: { path: string; text: string }, { checkout }: Location): Promise<NameSettings> {
  const { readYaml } = await import('./yaml.ts');
  const { asSpelled, errors } = readYaml(file.text);
  const createError = (problem: string) =>
    new DevclusterError('usage', 'CONFIG_INVALID', `${file.path}${problem}`, {
      hint: 'Correct the file, or name the cluster with -c.',
      details: errors,
    });
  if (errors[0]) throw createError(`:${errors[0].line}: ${errors[0].message}`);
  // The original spelling keeps a name such as `true` a text.
  const { name, worktrees } = (asSpelled ?? {}) as NameSettings;
  if (name !== undefined && !(typeof name === 'string' && clusterNamePattern.test(name)))
    throw createError(`: name: must be ${clusterNameRule}`);
  // A misspelled value must not select the main checkout's cluster.
  const { choices } = settings.worktrees;
  if (worktrees !== undefined && !choices.includes(worktrees) && checkout.worktree)
    throw createError(`: worktrees: must be ${choices.join(' or ')}`);
  return { name, worktrees };
}

function createInvalidConfigError(
  messages: readonly { text: string; detail: object }[],
  file: string | undefined,
): DevclusterError {
  const [first] = messages;
  const count = messages.length < maxValidationErrors ? messages.length : 'many';
  const message =
    messages.length === 1 && first
      ? first.text
      : `The configuration has ${count} mistakes:\n${messages.map(({ text }) => `  ${text}`).join('\n')}`;
  return new DevclusterError('usage', 'CONFIG_INVALID', message, {
    ...(file ? { hint: "The manual's reference/devcluster-yml.md lists the keys and their values." } : {}),
    details: messages.map(({ text, detail }) => ({ text, ...detail })),
  });
}
