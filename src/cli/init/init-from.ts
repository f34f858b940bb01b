import { writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { createRecordStore } from '../../cluster/state/record.ts';
import { applyDefaults } from '../../config/defaults.ts';
import { parseConfigFile, runtimeForBuild } from '../../config/file.ts';
import { loadConfig } from '../../config/load.ts';
import { checkRules } from '../../config/rules.ts';
import { settings } from '../../config/settings.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { DefinitionText } from '../../features/definitions/parse.ts';
import { shellVariableOf } from '../../features/definitions/variables.ts';
import { describeDockerfileHosts } from '../../features/init/build-warnings.ts';
import { proposeCompileSteps } from '../../features/init/compile-steps.ts';
import { listCompileWarnings } from '../../features/init/compile-warnings.ts';
import { type InitSettings, parallelComment, worktreesComment } from '../../features/init/init-file.ts';
import {
  applyProposals,
  formatSummary,
  listOpenProposals,
  summarizeProposals,
} from '../../features/init/init-proposals.ts';
import { formatOpenFindings, withOpenItems } from './open-items.ts';
import {
  formatApps,
  formatBuild,
  formatProposal,
  formatVariables,
  type ProposedBuild,
} from '../../features/init/proposal-file.ts';
import {
  type ConfigProposal,
  proposeConfigForFiles,
  proposeConfigForSearch,
} from '../../features/init/propose-config.ts';
import { findUnusedFiles, searchRepository } from '../../features/init/search-repository.ts';
import type { ProposedVariable } from '../../features/init/variables.ts';
import { listReplacedVariables } from '../../features/loading/read.ts';
import { findingToJson, formatFindings, formatInline } from '../../features/preflight/findings.ts';
import { blockOutsideNames } from '../../features/preflight/propose.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { isOpenPipe } from '../../support/files/text-file.ts';
import type { CommandContext } from '../table/spec.ts';
import { reportSearch, reportUnusedFiles } from './search-report.ts';

type InitContext = CommandContext<{
  build?: boolean | undefined;
  runtime?: string | undefined;
  acceptProposals?: boolean | undefined;
}>;

/** Everything that `init --from` proposes. */
interface InitProposal extends ConfigProposal {
  apps: string[];
  build: ProposedBuild[];
  variables: ProposedVariable[];
  /** The templates that use the variables. */
  templates: DefinitionText[];
}

/**
 * `init --from`: writes a configuration with which these definitions run unchanged, and lists what is still open.
 * @param confirmProposals asks whether the proposals that were printed are accepted
 */
export async function writeConfigFor(
  context: InitContext,
  file: string,
  paths: readonly string[],
  chosen: InitSettings,
  confirmProposals = async () => false,
): Promise<void> {
  const { result, openCount } = await withOpenItems(context, (collecting) =>
    proposeAndWrite(collecting, file, paths, chosen, confirmProposals),
  );
  const { document, appCount, secrets } = result;
  // Programs may match the line in a pipe, so it only mentions the open items on a terminal.
  const nextStep = describeNextStep(secrets, context.output.isTerminal ? openCount : 0);
  context.output.result(
    document,
    adaptCommands`Wrote ${basename(file)} for ${appCount} ${appCount === 1 ? 'app' : 'apps'}. ${nextStep}: devcluster up`,
  );
}

function describeNextStep(secrets: readonly string[], openCount: number): string {
  const items = openCount === 1 ? 'the open item' : `the ${openCount} open items`;
  if (secrets.length === 0) return openCount > 0 ? `Check ${items}, then run` : 'Next';
  return `Set ${secrets.join(', ')} for the secrets, ${openCount > 0 ? `check ${items}, ` : ''}then run`;
}

/** @returns the document for `--json`, and what the last line of text mentions */
async function proposeAndWrite(
  context: InitContext,
  file: string,
  paths: readonly string[],
  chosen: InitSettings,
  confirmProposals: () => Promise<boolean>,
): Promise<{ document: object; appCount: number; secrets: string[] }> {
  const { name, nodes, engine } = chosen;
  const offered = await propose(context, paths, applyDefaults({ nodes, runtime: chosen.runtime, engine }, name));
  const summaries = summarizeProposals(offered);
  for (const summary of summaries) context.progress.note(formatSummary(summary));
  const isAcceptable = summaries.some((each) => each.isAcceptable);
  const isAccepted = isAcceptable && (context.options.acceptProposals === true || (await confirmProposals()));
  const proposal = applyProposals(offered, isAccepted);
  const { apps, appCount } = proposal;
  // `up` would refuse to move a cluster of local processes.
  const record = await createRecordStore(context.env)
    .read(context.globals.cluster ?? (context.env.DEVCLUSTER_NAME || name))
    .catch(() => undefined);
  const needsDocker = proposal.build.length > 0 && !context.options.runtime && record?.plan?.runtime !== 'process';
  const text = formatFile(proposal, chosen, needsDocker);
  assertLoadable(file, text, context.cwd);
  await writeFile(file, text);
  for (const item of listOpenProposals(summaries, isAccepted, basename(file))) context.progress.warn(item);
  const removedFiles = proposal.solved.filter(({ kind }) => kind === 'uri').map(({ field }) => field);
  for (const field of new Set(removedFiles))
    context.progress.note(`A patch removes ${field}, which nodes can't fetch.`);
  for (const paragraph of formatOpenFindings(proposal.unsolved)) context.progress.warn(paragraph);
  if (proposal.unsolved.some(({ isExample }) => isExample))
    context.progress.note(`${basename(file)} has commented examples for the items below. Uncomment and complete them.`);
  context.progress.note("Hosts in an app's own files aren't blocked; add them to `network.blocked`.");
  const secrets = await listSecretVariables(proposal);
  const runtime = needsDocker ? 'docker' : chosen.runtime;
  const proposals = summaries.map(({ title, lines, isAcceptable }) => ({
    title,
    lines,
    active: isAccepted && isAcceptable,
  }));
  const findings = proposal.unsolved.map(findingToJson);
  const document = { file, name, nodes, runtime, engine, samples: false, apps, findings, proposals };
  return { document, appCount, secrets };
}

function formatFile(
  proposal: InitProposal,
  { name, nodes, runtime, engine }: InitSettings,
  needsDocker: boolean,
): string {
  const options = Object.entries({ runtime, engine, ...(!proposal.nodes && { nodes }) })
    .filter(([key, value]) => value !== settings[key as 'runtime' | 'engine' | 'nodes'].default)
    .map(([key, value]) => `${key}: ${value}`);
  const lines = [
    '# The cluster on which these definitions run unchanged. Nothing in this file applies to `--target`.',
    'version: 1',
    `name: ${formatInline(name)}`,
    worktreesComment,
    ...formatApps(proposal.apps),
    ...(proposal.appCount > 1 ? [parallelComment] : []),
    'samples: false',
    ...(needsDocker ? [runtimeForBuild] : []),
    ...options,
    ...formatBuild(proposal.build),
    ...formatVariables(proposal.variables),
    ...formatProposal({ ...proposal, solved: [...proposal.solved, ...(proposal.optional ?? [])] }),
  ];
  return `${lines.join('\n')}\n`;
}

/** Prints what an existing configuration lacks for these definitions. */
export async function printAdditions(context: InitContext, file: string, paths: readonly string[]): Promise<void> {
  const { config } = await loadConfig({ cwd: context.cwd, env: {}, file });
  const proposal = applyProposals(await propose(context, paths, config), context.options.acceptProposals === true);
  const isListed = (path: string) =>
    [path, dirname(path)].some((each) => config.apps.includes(resolve(context.cwd, each)));
  const builtApps = (config.build ?? []).flatMap(({ app }) => app);
  const lines = [
    ...formatApps(proposal.apps.filter((path) => !isListed(path))),
    ...formatBuild(proposal.build.filter(({ app }) => !builtApps.includes(String(app)))),
    ...formatVariables(proposal.variables),
    ...formatProposal(proposal),
  ];
  for (const service of proposal.services) context.progress.note(formatSummary({ ...service, lines: [] }));
  for (const paragraph of formatFindings(proposal.unsolved)) context.progress.warn(paragraph);
  const additions = `Add this to ${basename(file)}, under the keys that it has already:\n\n${lines.join('\n').trim()}\n`;
  context.progress.note(lines.length > 0 ? additions : `${basename(file)} has all that these definitions need.`);
}

/** Without --build, the paths mean what they mean to `deploy`, and the repository is searched only if that fails. */
async function propose(context: InitContext, paths: readonly string[], config: ClusterConfig): Promise<InitProposal> {
  const apps = toConfigPaths(context, paths);
  const build = context.options.build === true;
  const plain = build ? undefined : await proposeConfigForFiles(context, apps, config).catch(ignoreUsageError);
  if (plain) {
    // This search only adds advice, so the call succeeds without it.
    const unused = await findUnusedFiles(context.cwd, apps, plain.files).catch(() => undefined);
    if (unused) reportUnusedFiles(context, unused);
    return { ...blockOutsideNames(plain, config, true), apps, build: [], variables: [], templates: [] };
  }
  const search = await searchRepository(context.cwd, apps, build);
  const proposal = await proposeConfigForSearch(context, search, config);
  const variables = search.variables.filter(({ name }) => !Object.hasOwn(config.variables ?? {}, name));
  const steps = proposeCompileSteps(search.repository, search.built);
  // A proposed step takes the place of the warning about the files that it creates.
  const built = search.built.map((match, i) => ({
    ...match,
    // The lines that the user may copy need the id without its placeholders.
    use: { ...match.use, app: String(proposal.build[i]!.app) },
    missing: match.missing.filter((path) => !steps[i]?.outputs?.includes(join(match.build.context ?? '.', path))),
  }));
  reportSearch(context, { ...search, built, variables }, build ? proposal.build : undefined);
  for (const warning of listCompileWarnings(search.repository, search.built)) context.progress.warn(warning);
  const unsolved = [...search.broken, ...proposal.unsolved];
  const withBlockedNames = blockOutsideNames({ ...proposal, unsolved }, config, !build);
  const hostsWarning = describeDockerfileHosts(built, config, withBlockedNames.solved);
  if (hostsWarning) context.progress.warn(hostsWarning);
  return {
    ...withBlockedNames,
    apps: proposal.files,
    build: proposal.build.map((item, i) => ({ ...item, step: steps[i] })),
    variables,
    templates: search.files,
  };
}

function ignoreUsageError(error: unknown): undefined {
  if (!(error instanceof DevclusterError && error.kind === 'usage')) throw error;
}

/** The shell's variables that the user has to set. */
async function listSecretVariables({ solved, variables, templates }: InitProposal): Promise<string[]> {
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

/** Paths relative to the folder of devcluster.yml, so that the file can be committed. */
function toConfigPaths({ cwd }: CommandContext, paths: readonly string[]): string[] {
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
