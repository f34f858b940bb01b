import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, exitCodes } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runSteps } from '#support/steps/run-steps';
import { secretPath } from '../../cluster/data/secret-store.ts';
import { checkShellProxy } from '../../cluster/doctor/proxy.ts';
import { applyStoredOverrides } from '../../cluster/up/stored-overrides.ts';
import { findFile } from '../../config/load.ts';
import { projectNames } from '../../features/definitions/files.ts';
import type { DeploymentOutcome } from '../../features/rollout/wait.ts';
import { storeSecrets } from '../../features/secrets/cluster-secrets.ts';
import { extractSecret, type SecretSources, storeGivenSecret } from '../../features/secrets/configured.ts';
import { configSources, readConfiguration } from '../cluster/configuration.ts';
import { type CliCluster, openCluster, readRecordIfIntact, toClusterContext } from '../cluster/open-cluster.ts';
import { warnOfOutdatedApps } from '../cluster/outdated-apps.ts';
import type { Context } from '../commands.ts';
import { openGivenSecrets } from '../deploying/given-secrets.ts';
import { chooseSuggestedApp } from '../status/suggested-app.ts';
import type { CommandContext, Output } from '../table/spec.ts';
import { formatTable } from '../terminal/table.ts';
import { canPrompt, readSecretInput, runPrompts } from '../terminal/user-input.ts';

/** The result of a step. */
interface StepReport {
  step: string;
  state: 'done' | 'skipped' | 'failed';
  result?: unknown;
}

/** The module of another command, which `onboard` runs as one of its steps. */
interface StepCommand<Arguments> {
  run: (context: CommandContext<Record<never, never>, Arguments>) => Promise<number> | Promise<void>;
}

/** What the stages of one `onboard` share. */
interface Onboarding {
  context: Context<'onboard'>;
  reports: StepReport[];
  /** The exit code of the stage that has failed, or 0. */
  exitCode: number;
  /** The paths of the repository's definitions, if the user has agreed to run them. */
  from?: string[] | undefined;
  /** The folder's marathon.json, if it was there before `up`. One that the project's commands generate doesn't count. */
  definition?: string | undefined;
}

const firstApp = {
  id: '/hello',
  cmd: 'while true; do echo "hello from $HOST"; sleep 5; done',
  instances: 1,
  cpus: 0.1,
  mem: 32,
  portDefinitions: [],
};

/**
 * `onboard`: leads from nothing to a running app, step by step: checks, configuration, images, cluster, first app. On a
 * terminal, it asks before it writes files. It keeps what already exists, so it can be run again.
 */
export async function run(context: Context<'onboard'>): Promise<number> {
  const onboarding: Onboarding = { context, reports: [], exitCode: exitCodes.ok };
  const stages = [checkMachine, configureProject, pullUpstreamImages, startCluster, deployFirstApp].map((stage) => ({
    isEnabled: () => onboarding.exitCode === exitCodes.ok,
    run: () => stage(onboarding),
  }));
  try {
    await runSteps(context.progress, stages);
    return await printConclusion(context, onboarding.reports, onboarding.exitCode);
  } finally {
    await context.targetChoice.noteDefault();
  }
}

async function checkMachine(onboarding: Onboarding): Promise<void> {
  printHeading(onboarding, '1. This machine');
  const doctor = await import('./doctor.ts');
  // The conclusion warns of a proxy, since the cluster's addresses are known by then.
  onboarding.exitCode = await runCommand(onboarding, 'doctor', { run: (each) => doctor.run(each, ['proxy']) }, {});
}

async function configureProject(onboarding: Onboarding): Promise<void> {
  const { context, reports } = onboarding;
  printHeading(onboarding, '2. Configuration');
  const configuration = await findFile(configSources(context));
  if (configuration) context.progress.note(`${configuration.path} already exists.`);
  const options = configuration ? undefined : await chooseInitOptions(context);
  onboarding.from = options?.from;
  if (options) {
    const init = await import('./init.ts');
    const run: StepCommand<object>['run'] = (stepContext) => init.run(stepContext, () => confirmProposals(context));
    await runCommand(onboarding, 'init', { run }, {}, { ...options, build: options.from !== undefined });
  } else reports.push({ step: 'init', state: 'skipped' });
}

/** @returns undefined if no file is to be written */
async function chooseInitOptions(
  context: Context<'onboard'>,
): Promise<{ from?: string[] | undefined; runtime?: 'process' } | undefined> {
  const from = await offerDefinitions(context);
  if (!from && !(await confirmOrAssumeYes(context, 'Write a devcluster.yml into this folder?'))) return undefined;
  if (context.env.DEVCLUSTER_RUNTIME === 'process') return { from };
  const { canIsolateHere } = await import('../../cluster/up/docker-trial.ts');
  if (await canIsolateHere(toClusterContext(context), (await readConfiguration(context)).config)) return { from };
  // Here a file only works with `runtime: process`, which nobody but the user may choose.
  const problem = "Docker can't run an isolated cluster here.";
  const message = `${problem} Write \`runtime: process\`, with which the project's apps can reach production?`;
  const mayAsk = canPrompt(context) && !context.globals.yes;
  if (mayAsk && (await runPrompts(context, (prompts) => prompts.confirm({ message, default: false }))))
    return { from, runtime: 'process' };
  if (from) return { from };
  context.progress.note(
    adaptCommands`${problem} So no devcluster.yml is written, and this cluster gets local processes, which aren't isolated. \`devcluster init --runtime process\` writes a file for those.`,
  );
  return undefined;
}

async function pullUpstreamImages(onboarding: Onboarding): Promise<void> {
  if (onboarding.context.options.images !== true) return;
  printHeading(onboarding, 'Docker images of the upstream Mesos, Marathon and ZooKeeper');
  onboarding.exitCode = await runCommand(onboarding, 'images', await import('./images.ts'), { action: 'pull' });
}

async function startCluster(onboarding: Onboarding): Promise<void> {
  const { context, from } = onboarding;
  printHeading(onboarding, '3. Cluster');
  const up = await import('./up.ts');
  onboarding.definition = from ? undefined : findProjectDefinition(context);
  if (onboarding.definition) await checkDefinition(context, onboarding.definition);
  const options = {
    suggestsCommands: false,
    warnsOfOutdatedApps: false,
    startedAt: performance.now(),
    firstAttempt: {},
  };
  const run = async (each: Context<'up'>) => {
    if (onboarding.definition) await checkDefinitionSecrets(context, onboarding.definition);
    return up.startAndReport(each, options);
  };
  onboarding.exitCode = await runCommand(onboarding, 'up', { run }, { app: [] });
  if (onboarding.exitCode === exitCodes.ok && canPrompt(context)) await promptForSecrets(context);
}

async function checkDefinition(context: Context<'onboard'>, file: string): Promise<void> {
  const { assertDefinitionSuitsRuntime } = await import('../../features/project/docker-need.ts');
  const loaded = await readConfiguration(context);
  const config = applyStoredOverrides(loaded, await readRecordIfIntact(context, loaded.config.name));
  await assertDefinitionSuitsRuntime(context, config, file);
}

/** `up` only checks the configuration's `apps`. Without those, the folder's own definition is deployed after it. */
async function checkDefinitionSecrets(context: Context<'onboard'>, file: string): Promise<void> {
  const loaded = await readConfiguration(context);
  const { config } = loaded;
  // Without a file, `secret set` needs the cluster.
  if (config.apps.length > 0 || loaded.file === undefined) return;
  const { previewApps } = await import('../../features/project/project.ts');
  const { foreseeSecrets } = await import('../../features/project/foresee-secrets.ts');
  // `deploy` reports an invalid definition.
  const templates = await previewApps(context, config, { apps: [file], configFile: loaded.file }).catch(fallBackTo([]));
  const stored = await readRecordIfIntact(context, config.name);
  const mayGetFiles = config.build?.some(({ before }) => before !== undefined) ?? false;
  await foreseeSecrets(context, { loaded, stored, mayGetFiles }, templates);
}

async function deployFirstApp(onboarding: Onboarding): Promise<void> {
  const { context, reports, from, definition } = onboarding;
  // `up` has deployed the configuration's apps, so a project that has some needs no example.
  const hasOnlyConfiguredApps = !definition && (await readConfiguration(context)).config.apps.length > 0;
  if (from || hasOnlyConfiguredApps) {
    reports.push({ step: 'deploy', state: 'skipped' });
    return;
  }
  printHeading(onboarding, '4. First app');
  if (!definition && (await confirmOrAssumeYes(context, 'Write a small example app into marathon.json, and run it?')))
    await writeFile(join(context.cwd, 'marathon.json'), `${JSON.stringify(firstApp, undefined, 2)}\n`, { flag: 'wx' });
  if (findProjectDefinition(context))
    onboarding.exitCode = await runCommand(onboarding, 'deploy', { run: deployProject }, {});
  else reports.push({ step: 'deploy', state: 'skipped' });
}

/** Runs `deploy` on the cluster. Its "nothing to change" is replaced, since `up` may have deployed the same apps a moment ago. */
async function deployProject(context: CommandContext<Record<never, never>, object>): Promise<number> {
  const deploy = await import('./deploy.ts');
  const result: Output['result'] = (document, text) => {
    const { deployments } = document as { deployments: DeploymentOutcome[] };
    const isUnchanged = deployments.every(({ state, apps }) => state !== 'failed' && apps.length === 0);
    context.output.result(document, isUnchanged ? 'The project is deployed.' : text);
  };
  return deploy.run(
    { ...context, arguments: { file: [] }, output: { ...context.output, result }, findTarget: async () => undefined },
    { listsUnchanged: false, warnsOfOutdatedApps: false },
  );
}

function printHeading({ context }: Onboarding, text: string): void {
  context.progress.note(`\n${context.output.style.bold(text)}`);
}

/** Runs another command, and runs it again once the user has entered its missing secrets. @returns its exit code */
async function runCommand<Arguments>(
  { context, reports }: Onboarding,
  name: string,
  command: StepCommand<Arguments>,
  given: Arguments,
  options = {},
): Promise<number> {
  const { output, texts, documents } = captureOutput(context.output);
  const work = async () => (await command.run({ ...context, arguments: given, options, output })) ?? 0;
  const code = await work().catch(async (error: unknown) => {
    if (!(error instanceof DevclusterError && error.code === 'SECRET_MISSING' && canPrompt(context))) throw error;
    await promptForSecrets(context, (error.details as { secrets: string[] }).secrets);
    return work();
  });
  for (const text of texts) context.progress.note(text);
  reports.push({ step: name, state: code === 0 ? 'done' : 'failed', result: documents[0] });
  return code;
}

async function printConclusion(
  context: Context<'onboard'>,
  steps: readonly StepReport[],
  code: number,
): Promise<number> {
  const ok = code === exitCodes.ok;
  const cluster = steps.some(({ step }) => step === 'up') ? await openCluster(context) : undefined;
  const outdated = await warnOfOutdatedApps(context, cluster);
  const outdatedSecrets = outdated.flatMap(({ app, secrets }) => (secrets.length > 0 ? { app, secrets } : []));
  const proxy = cluster && checkShellProxy({ env: context.env, plan: cluster.plan });
  if (proxy) context.progress.warn(`${proxy.title}\n  ${proxy.hint}`);
  const text = ok
    ? `You are set up. Try next:\n${await formatNextCommands(context)}`
    : adaptCommands('Fix what is reported above, then run `devcluster onboard` again; it keeps what is done.');
  context.output.result({ steps, ok, outdatedSecrets }, `\n${text}`);
  return code;
}

async function formatNextCommands(context: Context<'onboard'>): Promise<string> {
  const app = await findExampleApp(context);
  const definition = findProjectDefinition(context);
  const rows = [
    [adaptCommands('devcluster open'), 'see the cluster in your browser'],
    [adaptCommands('devcluster apps'), 'list the apps'],
    ...(app ? [[adaptCommands`devcluster logs ${app} -f`, "follow an app's output"]] : []),
    definition
      ? [adaptCommands('devcluster deploy'), "apply your changes to the project's apps"]
      : [adaptCommands('devcluster up'), 'apply your changes to devcluster.yml and its apps'],
    [adaptCommands('devcluster secret set NAME'), 'store a value that apps use as {{secret.NAME}}'],
    [adaptCommands('devcluster down'), 'remove the cluster, and keep its data'],
  ];
  return formatTable(rows, context.output.style, '  ');
}

/** Returns the path of the folder's marathon.json (.yml, .yaml). */
function findProjectDefinition({ cwd }: Context<'onboard'>): string | undefined {
  return projectNames.map((name) => join(cwd, name)).find((path) => existsSync(path));
}

/** Returns the id of a deployed app, preferring the user's own apps. */
async function findExampleApp(context: Context<'onboard'>): Promise<string | undefined> {
  const { marathon } = await openCluster(context);
  const ids = (await marathon.apps().catch(() => [])).map(({ id }) => id);
  return chooseSuggestedApp(ids);
}

/**
 * Offers to run the repository's definitions. They may be those of production, so only a person can agree.
 * @returns the paths for `init --from --build`
 */
async function offerDefinitions(context: Context<'onboard'>): Promise<string[] | undefined> {
  if (context.globals.yes || !canPrompt(context)) return undefined;
  const { searchRepository } = await import('../../features/init/search-repository.ts');
  const search = await searchRepository(context.cwd, ['.'], true).catch(() => undefined);
  if (!search) return undefined;
  const [first, ...others] = search.files;
  const files = others.length > 0 ? `${first?.path} and ${others.length} more` : first?.path;
  const steps = search.built.length > 0 ? 'them, build their images' : 'them';
  const message = `This folder has Marathon definitions (${files}). Configure the cluster for ${steps}, and run them on this machine?`;
  const isAccepted = await runPrompts(context, (prompts) => prompts.confirm({ message, default: false }));
  return isAccepted ? ['.'] : undefined;
}

function confirmProposals(context: Context<'onboard'>): Promise<boolean> {
  const message = 'Use these proposals? If not, they become comments.';
  return runPrompts(context, (prompts) => prompts.confirm({ message, default: false }));
}

/** Asks for consent, which scripts and --yes give automatically. */
async function confirmOrAssumeYes(context: Context<'onboard'>, question: string): Promise<boolean> {
  if (context.globals.yes || !canPrompt(context)) return true;
  return runPrompts(context, (prompts) => prompts.confirm({ message: question, default: true }));
}

/** Collects the output of a step, since `onboard` prints a single result. */
function captureOutput(output: Output): { output: Output; texts: string[]; documents: unknown[] } {
  const texts: string[] = [];
  const documents: unknown[] = [];
  const add = (document: unknown, text: string) => {
    documents.push(document);
    if (text && !output.json) texts.push(text);
  };
  return { output: { ...output, result: add, event: add }, texts, documents };
}

/**
 * Prompts for each needed secret that is neither in the store nor readable from its configured source.
 * @param needed the secrets that apps refer to, in addition to the configured ones, which wait until there is a cluster
 */
async function promptForSecrets(context: CommandContext, needed: readonly string[] = []): Promise<void> {
  const { store, cluster, ...configured } = await openGivenSecrets(context);
  const missing = cluster ? await listMissingSecrets(context, cluster, configured, needed) : needed.map(secretPath);
  if (missing.length === 0) return;
  context.progress.note(`Enter the missing secrets, which are stored for this cluster only: ${missing.join(', ')}`);
  for (const name of missing) {
    const value = extractSecret(await readSecretInput(context, `Value of ${name}:`), context.progress.warn);
    if (value.length > 0) await storeGivenSecret(store, configured, name, value);
  }
  await cluster?.runtime.docker?.copyFilesToNodes(cluster.plan);
}

async function listMissingSecrets(
  context: CommandContext,
  cluster: CliCluster,
  configured: SecretSources,
  needed: readonly string[],
): Promise<string[]> {
  const { store, sources, stale } = await storeSecrets(context, cluster, configured);
  const missing: string[] = [];
  for (const name of new Set([...Object.keys(sources), ...needed.map(secretPath)]))
    if (stale.includes(name) || !(await store.has(name))) missing.push(name);
  return missing;
}
