// The steps of `init --from`: it proposes a configuration for a repository's definitions, and writes it.
import { writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { DevclusterError } from '#support/errors';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import { applyDefaults } from '../../config/defaults.ts';
import { parseConfigFile } from '../../config/file.ts';
import { loadConfig } from '../../config/load.ts';
import { checkRules } from '../../config/rules.ts';
import { settings } from '../../config/settings.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { describeProjectBases } from '../builds/project-bases.ts';
import type { OperationContext } from '../context.ts';
import type { DefinitionText } from '../definitions/parse.ts';
import { shellVariableOf } from '../definitions/variables.ts';
import { listReplacedVariables } from '../loading/read.ts';
import { formatInline } from '../preflight/findings.ts';
import { type InitSettings, isolateComment, lenientSetting } from './init-file.ts';
import { applyProposals } from './init-proposals.ts';
import { proposeCompileSteps } from './internal/compile-steps.ts';
import { listCompileWarnings } from './internal/compile-warnings.ts';
import {
  formatApps,
  formatBuild,
  formatProposal,
  formatVariables,
  liveExample,
  type ProposedBuild,
} from './internal/proposal-file.ts';
import { type ConfigProposal, proposeConfigForFiles, proposeConfigForSearch } from './internal/propose-config.ts';
import type { ProposedVariable } from './internal/variables.ts';
import { describeSearch, describeUnusedFiles, type SearchReport } from './search-report.ts';
import { findUnusedFiles, searchRepository } from './search-repository.ts';

export interface Sources {
  /** The files and folders with the definitions. */
  paths: readonly string[];
  /** Whether the apps are matched to the repository's Dockerfiles. */
  build: boolean;
  /** Whether `network.allowed` is a list or `all`. By default, it is a list unless the project gets local processes. */
  isolate?: boolean | undefined;
}

/** Everything that `init --from` proposes. */
export interface InitProposal extends ConfigProposal {
  apps: string[];
  build: ProposedBuild[];
  variables: ProposedVariable[];
  /** The templates that use the variables. */
  templates: DefinitionText[];
  report: SearchReport;
}

/** Proposes a configuration with which the definitions run unchanged. */
export function proposeNewConfig(
  context: OperationContext,
  sources: Sources,
  { name, nodes, runtime, engine }: InitSettings,
): Promise<InitProposal> {
  return propose(context, sources, applyDefaults({ nodes, runtime, engine }, name));
}

/** Proposes what an existing configuration file lacks for the definitions. @returns `lines` is the YAML to add */
export async function proposeAdditions(
  context: OperationContext,
  sources: Sources,
  file: string,
  isAccepted: boolean,
): Promise<{ proposal: InitProposal; lines: string[] }> {
  const { config } = await loadConfig({ cwd: context.cwd, env: {}, file });
  const proposal = applyProposals(await propose(context, sources, config), isAccepted);
  const isListed = (path: string) =>
    [path, dirname(path)].some((each) => config.apps.includes(resolve(context.cwd, each)));
  const builtApps = (config.build ?? []).flatMap(({ app }) => app);
  const changesIsolation = sources.isolate !== undefined && proposal.allowed !== config.network.allowed;
  const lines = [
    ...formatApps(proposal.apps.filter((path) => !isListed(path))),
    ...(config.strict && proposal.violations.length > 0 ? [lenientSetting] : []),
    ...formatBuild(proposal.build.filter(({ app }) => !builtApps.includes(String(app)))),
    ...formatVariables(proposal.variables),
    ...formatProposal(proposal, changesIsolation ? proposal.allowed : undefined),
  ];
  return { proposal, lines };
}

/**
 * Writes a proposal as a new configuration file.
 * @throws DevclusterError usage if devcluster couldn't load the file
 */
export async function writeProposedConfig(
  { cwd }: OperationContext,
  proposal: InitProposal,
  file: string,
  chosen: InitSettings,
): Promise<void> {
  const text = formatFile(proposal, chosen);
  assertLoadable(file, text, cwd);
  await writeFile(file, text);
}

/** Without `build`, the paths mean what they mean to `deploy`, and the repository is searched only if that fails. */
async function propose(
  context: OperationContext,
  { paths, build, isolate }: Sources,
  config: ClusterConfig,
): Promise<InitProposal> {
  const apps = toConfigPaths(context.cwd, paths);
  const plain = build ? undefined : await proposeConfigForFiles(context, apps, config, isolate).catch(ignoreUsageError);
  if (!plain) return searchAndPropose(context, { paths: apps, build, isolate }, config);
  // This search only adds advice, so the call succeeds without it.
  const unused = await findUnusedFiles(context.cwd, apps, plain.files).catch(fallBackTo(undefined));
  const report = unused ? describeUnusedFiles(unused) : {};
  return { ...plain, apps, build: [], variables: [], templates: [], report };
}

async function searchAndPropose(
  context: OperationContext,
  { paths, build, isolate }: Sources,
  config: ClusterConfig,
): Promise<InitProposal> {
  const search = await searchRepository(context.cwd, paths, build);
  const proposal = await proposeConfigForSearch(context, search, config, isolate);
  const variables = search.variables.filter(({ name }) => !Object.hasOwn(config.variables ?? {}, name));
  const steps = proposeCompileSteps(search.repository, search.built);
  // A proposed step takes the place of the warning about the files that it creates.
  const built = search.built.map((match, i) => ({
    ...match,
    // The lines that the user may copy need the id without its placeholders.
    use: { ...match.use, app: String(proposal.build[i]!.app) },
    missing: match.missing.filter((path) => !steps[i]?.outputs?.includes(join(match.build.context ?? '.', path))),
  }));
  const replaced = built.map(({ use: { app, image }, build }) => ({ app, image, build }));
  const buildWarnings = [
    ...listCompileWarnings(search.repository, search.built),
    ...new Set(built.flatMap(({ build, dockerfile }) => describeProjectBases(build, dockerfile.bases, replaced))),
  ];
  return {
    ...proposal,
    unsolved: [...search.broken, ...proposal.unsolved],
    apps: proposal.files,
    build: proposal.build.map((item, i) => ({ ...item, step: steps[i] })),
    variables,
    templates: search.files,
    report: { ...describeSearch({ ...search, built, variables }, build), buildWarnings },
  };
}

function formatFile(proposal: InitProposal, { name, nodes, runtime, engine }: InitSettings): string {
  const options = Object.entries({ engine, ...(!proposal.nodes && { nodes }) })
    .filter(([key, value]) => value !== settings[key as 'engine' | 'nodes'].default)
    .map(([key, value]) => `${key}: ${value}`);
  const lines = [
    '# The cluster on which these definitions run unchanged. Of this file, only `strict` applies to `--target`.',
    'version: 1',
    `name: ${formatInline(name)}`,
    ...formatApps(proposal.apps),
    proposal.violations.length > 0 ? lenientSetting : `# ${lenientSetting}`,
    ...(proposal.allowed ? [] : [isolateComment]),
    'samples: false',
    `runtime: ${runtime}`,
    ...options,
    ...formatBuild(proposal.build),
    ...(proposal.build.length > 0 ? liveExample : []),
    ...formatVariables(proposal.variables),
    ...formatProposal({ ...proposal, solved: [...proposal.solved, ...(proposal.optional ?? [])] }, proposal.allowed),
  ];
  return `${lines.join('\n')}\n`;
}

function ignoreUsageError(error: unknown): undefined {
  if (!(error instanceof DevclusterError && error.kind === 'usage')) throw error;
}

/** Lists the shell's variables that the user has to set. */
export async function listSecretVariables({ solved, variables, templates }: InitProposal): Promise<string[]> {
  const secrets = solved.flatMap(({ kind, fix }) =>
    kind === 'secret' && fix?.type === 'setting' ? (fix.value as { env: string }).env : [],
  );
  const declared = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  const patches = solved.flatMap(({ app, fix, isExample }) =>
    fix?.type === 'patch' && !isExample ? { app, ...fix.edits } : [],
  );
  const replaced = await listReplacedVariables(templates, { declared, env: {} }, patches);
  const needed = variables
    .flatMap(({ value }) => shellVariableOf(value) ?? [])
    .filter((name) => !replaced.includes(name));
  return [...new Set([...needed, ...secrets])];
}

/** Each fix is valid, but together they may exceed a limit of the file. */
function assertLoadable(file: string, text: string, cwd: string): void {
  const { raw, errors, locate } = parseConfigFile(file, text, cwd);
  const [error] = errors.length > 0 ? errors : checkRules(raw).map(locate);
  if (!error) return;
  throw new DevclusterError(
    'usage',
    'CONFIG_INVALID',
    `These definitions need a file that devcluster can't load: ${error.path}: ${error.message}`,
    {
      hint: 'Name fewer definitions, or leave out the one with this value.',
    },
  );
}

/** Makes the paths relative to the folder of devcluster.yml, so that the file can be committed. */
function toConfigPaths(cwd: string, paths: readonly string[]): string[] {
  if (paths.some((path) => path === '-' || isOpenPipe(path)))
    throw new DevclusterError(
      'usage',
      'USAGE',
      "--from can't read a pipe, since devcluster.yml names the definitions",
      {
        hint: 'Save them in a file, and name that.',
      },
    );
  return [...new Set(paths.map((path) => relative(cwd, resolve(cwd, path)) || '.'))];
}
