import { existsSync } from 'node:fs';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { noProgress } from '#support/logging/progress';
import { mapStrings } from '#support/values/map-strings';
import { adviseOnFolderConflict, describeFolderConflict } from '../../../cluster/up/runtime-advice.ts';
import { isIsolated } from '../../../config/isolation.ts';
import type { Build, ClusterConfig, Patch } from '../../../config/types.ts';
import type { OperationContext } from '../../context.ts';
import { findSplitGroups } from '../../definitions/cross-validate.ts';
import { allApps, type Definitions, toDefinitions } from '../../definitions/definition.ts';
import { readDefinitionFiles } from '../../definitions/files.ts';
import { type DefinitionFile, parseDefinitionText } from '../../definitions/parse.ts';
import { lacksId, patchDocument } from '../../definitions/patches.ts';
import { renderDefinitions } from '../../definitions/render.ts';
import { describeFolderNeed, describeImageNeed } from '../../definitions/runtime-needs.ts';
import { shellVariableOf, type TemplateVariables } from '../../definitions/variables.ts';
import { configuredValues, placeholderEndpoints } from '../../loading/cluster-values.ts';
import { listViolationsOnNewCluster } from '../../loading/strict.ts';
import { createFinding, patch } from '../../preflight/findings.ts';
import { listPrerequisites } from '../../preflight/prerequisites.ts';
import { type Proposal, proposeConfig } from '../../preflight/propose.ts';
import type { Finding, ParsedDefinition } from '../../preflight/types.ts';
import { parseDefinitions } from '../../preflight/workloads.ts';
import type { SearchResult } from '../search-repository.ts';
import { withExpectedList } from './choose-list.ts';
import { listComposeServices } from './compose.ts';
import { isSecret } from './defaults.ts';
import { addAllowedHosts, checkFetchHosts, selectNeededEntries } from './fetch-hosts.ts';
import { parseImage, repairId, toIdFromPath, toIdPart } from './names.ts';
import { listRepository, type Repository } from './repository.ts';
import { hiddenValue } from './service-needs.ts';
import { proposeServices, type ServiceEvidence, type ServiceProposal } from './service-proposals.ts';

/** What a configuration lacks for some definitions. */
export interface ConfigProposal extends Proposal {
  appCount: number;
  /** The paths of the files that define the apps. */
  files: string[];
  services: ServiceProposal[];
  /** What strict mode would reject. The configuration then needs `strict: false`. */
  violations: string[];
  /** The `network.allowed` that the cluster will get, without the proposed entries. Local processes have none. */
  allowed: ClusterConfig['network']['allowed'];
}

/**
 * Works out what a configuration lacks for the definitions that `deploy` reads from these files and folders. It builds
 * no image, and changes no cluster.
 * @param isolate is the user's choice of `--isolate` or `--no-isolate`
 * @throws DevclusterError usage for files that can't be read, or that define no app
 */
export async function proposeConfigForFiles(
  context: OperationContext,
  paths: readonly string[],
  config: ClusterConfig,
  isolate?: boolean,
): Promise<ConfigProposal> {
  const files = await readDefinitionFiles(paths, hideSecrets(context, config.variables));
  // The Compose files only add warnings, so the call succeeds without them.
  const composeImages = await listRepository(context.cwd, ['.']).then(listComposeImages, fallBackTo([]));
  return proposeForDefinitions(context, files, config, isolate, { findService: () => undefined, composeImages });
}

function listComposeImages(repository: Repository): string[] {
  return listComposeServices(repository, () => {}).flatMap(({ image }) => image ?? []);
}

/** Does the same for the result of a search. @returns `build` has an item for each of the search's `built` */
export async function proposeConfigForSearch(
  context: OperationContext,
  search: SearchResult,
  config: ClusterConfig,
  isolate?: boolean,
): Promise<ConfigProposal & { build: Build[] }> {
  const proposed = Object.fromEntries(search.variables.map(({ name, value }) => [name, value]));
  const variables = hideSecrets(context, config.variables, proposed);
  const parsed = await Promise.all(search.files.map((file) => parseDefinitionText(file, variables)));
  const files = parsed.map((file) =>
    lacksId(file.document) ? { ...file, document: { ...file.document, id: file.path } } : file,
  );
  const ids = files.map(({ path, document }) => allApps(toDefinitions(path, document)).map(({ id }) => id));
  const positions = new Map(search.files.map(({ path }, i) => [path, i]));
  const build = search.built.map(({ use, build: settings }) => {
    const file = positions.get(use.file)!;
    const app = ids[file]![search.files[file]!.apps.findIndex(({ id }) => id === use.app)]!;
    return { app, ...(use.container && { container: use.container }), ...settings };
  });
  // A built image replaces the written one, with its placeholders.
  const imagePatches = build.map(({ app, container }, i): Patch => {
    const field = container ? `containers[name=${container}].image.id` : 'container.docker.image';
    return { app, set: { [field]: toIdPart(parseImage(search.built[i]!.use.image).name) } };
  });
  const toNewId = (id: string, i: number) => (search.files[i]!.hasId ? repairId : toIdFromPath)(id, search.name);
  const renames = files.flatMap(({ path: file }, i) =>
    ids[i]!.map((id) => ({ file, id, newId: toNewId(id, i) })).filter(({ id, newId }) => id !== newId),
  );
  const patches = [...imagePatches, ...renames.map(({ id, newId }) => ({ app: id, set: { id: newId } }))];
  const patchesByApp = Map.groupBy(patches, ({ app }) => app);
  const patched = files.map((file, i) => {
    const ownPatches = ids[i]!.flatMap((id) => patchesByApp.get(id) ?? []);
    return { ...file, document: patchDocument(file.document, ownPatches) };
  });
  // Patches and builds find an app by the id in its file.
  const toWrittenId = (id: string) => renames.find(({ newId }) => newId === id)?.id ?? id;
  const withWrittenId = (finding: Finding) => ({ ...finding, app: toWrittenId(finding.app) });
  const findService = ({ id }: ParsedDefinition) =>
    search.built[build.findIndex(({ app }) => app === toWrittenId(id))]?.service;
  const proposal = await proposeForDefinitions(context, patched, config, isolate, {
    findService,
    composeImages: listComposeImages(search.repository),
  });
  const problem = 'Marathon rejects this id, which a deployment script probably replaces';
  const solved = [
    ...renames.map((app) =>
      createFinding(app, { kind: 'syntax', field: 'id', problem, fix: patch({ set: { id: app.newId } }) }),
    ),
    ...proposal.solved.map(withWrittenId),
  ];
  const services = proposal.services.map((each) => ({ ...each, findings: each.findings.map(withWrittenId) }));
  return { ...proposal, solved, services, build };
}

/** Replaces the shell's secrets, and its unset variables, by a neutral word, so that no patch can repeat them. */
function hideSecrets(
  { env }: OperationContext,
  configured: ClusterConfig['variables'] = {},
  proposed: ClusterConfig['variables'] = {},
): TemplateVariables {
  const declared = { ...proposed, ...configured };
  const values = Object.entries(declared).map(([key, value]) => {
    const name = shellVariableOf(value) ?? '';
    const isVisible = Object.hasOwn(configured, key) && !isSecret(name, env[name]);
    return [name, (isVisible && env[name]) || hiddenValue];
  });
  return { declared, env: Object.fromEntries(values) };
}

async function proposeForDefinitions(
  context: OperationContext,
  files: readonly DefinitionFile[],
  configured: ClusterConfig,
  isolate: boolean | undefined,
  compose: Pick<ServiceEvidence, 'findService' | 'composeImages'>,
): Promise<ConfigProposal> {
  const definitions = await Promise.all(files.map((file) => renderOffline(context, file, configured)));
  const apps = definitions.flatMap(allApps);
  const paths = files.map(({ path }) => path);
  if (apps.length === 0)
    throw new DevclusterError('usage', 'NO_DEFINITIONS', `There is no app in ${paths.join(', ')}`, {
      hint: 'Name the files or folders with your Marathon definitions.',
    });
  for (const { message, hint } of findSplitGroups(definitions))
    context.progress.warn(`${message}, ${adaptCommands('so `devcluster up` refuses them.')}\n  ${hint}`);
  const needed = listPrerequisites(parseDefinitions(definitions).workloads);
  const templates = files.map(({ path, document }) =>
    toDefinitions(path, patchDocument(document, configured.patches ?? [])),
  );
  const needs = { docker: describeImageNeed(templates), process: describeFolderNeed(templates) };
  const config = withExpectedList(context.env, configured, isolate);
  const inDocker = config.runtime === 'docker' && context.env.DEVCLUSTER_RUNTIME !== 'process';
  if (inDocker && needs.process)
    context.progress.warn(`${describeFolderConflict(needs.process)}.\n  ${adviseOnFolderConflict()}`);
  const needsDocker = inDocker || isIsolated(config) || needs.docker !== undefined;
  const missing = { ...needed, files: new Set([...needed.files].filter((path) => needsDocker || !existsSync(path))) };
  const withoutWarnings = { ...context, progress: noProgress };
  const masked = await Promise.all(files.map((file) => renderOffline(withoutWarnings, hideShellValues(file), config)));
  const maskedWorkloads = parseDefinitions(masked).workloads;
  const downloads = checkFetchHosts(maskedWorkloads, config);
  const { fixed, ...proposal } = proposeConfig(definitions, { config: addAllowedHosts(config, downloads) }, missing);
  const services = proposeServices(maskedWorkloads, {
    config,
    unsolved: proposal.unsolved,
    ...compose,
  });
  for (const warning of services.flatMap(({ warnings }) => warnings)) context.progress.warn(warning);
  const solved = [...proposal.solved, ...selectNeededEntries(downloads, proposal.solved)];
  const unsolved = [...proposal.unsolved, ...downloads.filter(({ fix }) => !fix)];
  return {
    ...proposal,
    solved,
    unsolved,
    services,
    violations: [
      ...files.flatMap(({ trailingComma }) => trailingComma?.warning ?? []),
      ...listViolationsOnNewCluster(fixed.definitions, fixed.config),
    ],
    allowed: config.network.allowed,
    appCount: apps.length,
    files: paths,
  };
}

const shellPlaceholder = /\{\{+ *env\.[^{}]*\}\}+/g;

/** A proposal repeats parts of an app's variables and URIs, so it must not see the values of `{{env.NAME}}` in them. */
function hideShellValues(file: DefinitionFile): DefinitionFile {
  const hide = (text: string, pointer: string) =>
    /\/(env|environment|fetch|uris|artifacts)\//.test(pointer) ? text.replace(shellPlaceholder, hiddenValue) : text;
  return { ...file, document: mapStrings(file.document, hide) };
}

/** Fills in placeholders without git or Docker. A file with an undefined placeholder is checked as it is written. */
async function renderOffline(
  { env, progress }: OperationContext,
  file: DefinitionFile,
  config: ClusterConfig,
): Promise<Definitions> {
  const document = patchDocument(file.document, config.patches ?? []);
  const values = { cluster: { ...configuredValues(config), ...placeholderEndpoints }, env };
  const git = { commit: 'commit', short: 'commit', branch: 'branch' };
  const lazy = { image: async () => 'image', git: async () => git };
  try {
    return await renderDefinitions(
      { ...file, document },
      { values, lazy, readGitInfo: async () => undefined, now: new Date() },
    );
  } catch (error) {
    if (!(error instanceof DevclusterError) || error.code !== 'TEMPLATE_ERROR') throw error;
    progress.warn(`${error.message}\n  ${error.hint}`);
    return toDefinitions(file.path, document);
  }
}
