// Turns a catalog entry and the user's options into the Marathon definitions that `catalog add` deploys.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { chooseWording, formatRuntimeOption } from '#support/wording';
import { keptDefaults } from '../../compatibility/catalog-options.ts';
import { findBindError } from '../../runtime/allocation/free-port.ts';
import { mentionsFolder } from '../checkout/named-paths.ts';
import { allApps, describeImageUses, isPod, mapApps, toDefinitions } from '../definitions/definition.ts';
import { readDefinitionFiles } from '../definitions/files.ts';
import { type RenderedDefinitions, renderDefinitions } from '../definitions/render.ts';
import { renderStrings } from '../definitions/template.ts';
import { listInitialOptions } from './data-info.ts';
import type { EntryDestination } from './destination.ts';
import type { CatalogEntry } from './entry.ts';
import { isBuiltIn } from './find.ts';
import { catalogLabels, entryId, entryNameOf, findInstalledEntry, hostOf, type InstalledEntry } from './installed.ts';
import { choosePassword } from './internal/choose-password.ts';
import { sortDeletedOptions } from './internal/deleted-options.ts';
import { readOptions } from './internal/options.ts';
import { findPrograms } from './internal/programs.ts';
import { generatePassword, getsRandomPassword, randomPassword, toEarlierDefaults } from './password.ts';
import type { EntryOptions, OptionValue } from './types.ts';

export interface PreparedEntry {
  /** The id of the app or group that the entry becomes. */
  id: string;
  definitions: RenderedDefinitions;
  /** The values of all options, including the defaults. */
  options: EntryOptions;
  /** Whether the entry isn't installed yet. */
  isNew: boolean;
  /** Megabytes of memory, for all of its instances. */
  mem: number;
  /** Information for the user, a sentence each. */
  notes: string[];
  warnings: string[];
}

/** The user's choices for an entry. */
export interface EntryChoices {
  /** The name under which to install the entry. The default is the entry's own name. */
  name?: string | undefined;
  /** Settings such as `mem=512`. Those of an earlier installation are kept. */
  settings?: readonly string[];
  /** The ports that the user has chosen for other entries, which may not be installed yet. */
  takenPorts?: readonly number[];
  /** Whether the settings are those of devcluster.yml. */
  isConfigured?: boolean;
  /** The options that devcluster.yml has set before. Those that `settings` lacks return to their defaults. */
  earlierOptions?: readonly string[] | undefined;
  /** Returns the password for new data. A preview passes a stand-in. */
  generate?: () => string;
}

/**
 * Renders an entry's definitions for a cluster or target, ready to deploy.
 * @throws DevclusterError usage for errors in the entry or its options, missing if a program or runtime is missing,
 * conflict if something else has the entry's name
 */
export async function prepareEntry(
  entry: CatalogEntry,
  destination: EntryDestination,
  { name = entry.name, settings = [], takenPorts = [], earlierOptions = [], ...choices }: EntryChoices = {},
): Promise<PreparedEntry> {
  const id = entryId(name);
  const installedEntry = findInstalledEntry(destination.apps, id);
  if (installedEntry && installedEntry.entry !== entry.name)
    throw new DevclusterError(
      'conflict',
      'NAME_TAKEN',
      `${id} is ${installedEntry.entry ?? 'an app that is not of the catalog'}`,
      {
        hint: `Give it another name: --name ${name}-2`,
      },
    );
  const programs = destination.containers ? {} : requirePrograms(entry, destination.env);
  const requested = readOptions(entry, settings);
  const deleted = earlierOptions.filter((option) => !Object.hasOwn(requested, option));
  const { reset, notes } = planDeletions(entry, installedEntry, deleted, destination);
  const login = await planPassword(entry, id, destination, {
    ...choices,
    requested: reset.includes('password') ? { ...requested, password: randomPassword } : requested,
  });
  const kept = Object.entries(installedEntry?.options ?? {}).filter(([option]) => !reset.includes(option));
  const userOptions: Record<string, OptionValue> = { ...Object.fromEntries(kept), ...requested, ...login.options };
  if (userOptions.password === randomPassword) delete userOptions.password;
  if (!destination.containers && (!installedEntry || reset.includes('port')) && userOptions.port === undefined)
    Object.assign(
      userOptions,
      await choosePortOption(entry, destination, takenPorts, (port) =>
        notes.push(`${id} has the port ${port}, since another program has the usual one.`),
      ),
    );
  // Where a release has changed a built-in entry's image, an existing installation keeps the earlier one.
  const installedApp = destination.apps.find((app) => app.id === id);
  const options = isBuiltIn(entry)
    ? { ...toEarlierDefaults(entry.options), ...keptDefaults(entry.name, installedApp, userOptions) }
    : toEarlierDefaults(entry.options);
  const rendered = await render({ ...entry, options }, destination, { name, programs, set: userOptions });
  const labelled = mapApps(rendered, (app) => ({ ...app, labels: { ...app.labels, ...login.labels } }));
  const definitions = withInstalledId(labelled, id, entry);
  const isNew = installedEntry === undefined;
  const { warnings } = login;
  return {
    id,
    definitions,
    options: { ...options, ...userOptions },
    isNew,
    mem: memoryOf(definitions),
    notes,
    warnings,
  };
}

/** @returns the deleted options that return to their defaults, and notes about all of them */
function planDeletions(
  entry: CatalogEntry,
  installed: InstalledEntry | undefined,
  deleted: readonly string[],
  { apps, containers }: EntryDestination,
): { reset: string[]; notes: string[] } {
  const app = installed && apps.find(({ id }) => isIdInGroup(id, installed.id));
  if (!app) return { reset: [], notes: [] };
  const { reset, fixed } = sortDeletedOptions(entry, { ...installed, app }, deleted, containers ? 'docker' : 'process');
  const values = fixed.map((name) =>
    name === 'password' ? 'its `password`' : `\`${name}: ${installed.options[name]}\``,
  );
  const keptNote = `${installed.id} keeps ${values.join(' and ')}, which devcluster.yml no longer sets, since its data depends on that. A new cluster gets the default.`;
  const resetNotes = reset.map(
    (name) => `\`${name}\` of ${installed.id} returns to its default, since devcluster.yml no longer sets it.`,
  );
  return { reset, notes: fixed.length > 0 ? [...resetNotes, keptNote] : resetNotes };
}

/** Returns the option and the labels that store the entry's password. */
async function planPassword(
  entry: CatalogEntry,
  id: string,
  { apps, containers }: EntryDestination,
  { requested, isConfigured = false, generate = generatePassword }: EntryChoices & { requested: EntryOptions },
): Promise<{ options: EntryOptions; labels: Record<string, string>; warnings: string[] }> {
  if (!getsRandomPassword(entry.options)) return { options: {}, labels: {}, warnings: [] };
  const initialOptions = listInitialOptions(entry, containers ? 'docker' : 'process');
  const { password, dataPassword, isRequestIgnored } = await choosePassword({
    installed: apps.find((app) => isIdInGroup(app.id, id)),
    requested: requested.password?.toString(),
    isConfigured,
    appliesAtEachStart: isBuiltIn(entry) && !initialOptions.includes('password'),
    generate,
  });
  const ownDefault = String(entry.options.password);
  const labels = dataPassword && {
    [catalogLabels.dataPassword]: dataPassword,
    ...(ownDefault !== randomPassword && { [catalogLabels.defaultPassword]: ownDefault }),
  };
  const warning = adaptCommands`\`password\` applies only to new data, so ${id} keeps the password of its data. To use yours, change it in the server, and run \`devcluster catalog add ${entryNameOf(id)} --set password=…\`.`;
  return {
    options: password === undefined ? {} : { password },
    labels: labels || {},
    warnings: isRequestIgnored ? [warning] : [],
  };
}

/**
 * Describes an entry that can't run as a process of this machine, but can in Docker. Returns undefined for any other.
 * @throws DevclusterError if the entry is invalid, or has no definition for Docker
 */
export async function describeDockerNeed(
  entry: CatalogEntry,
  env: EntryDestination['env'],
): Promise<string | undefined> {
  const need = `the catalog entry ${entry.name}`;
  const dockerFile = await findDefinitionFile(entry, 'docker');
  const processFile = await findDefinitionFile(entry, 'process').catch(fallBackTo(undefined));
  if (processFile === undefined) return need;
  if (processFile === dockerFile) {
    const files = await readDefinitionFiles([processFile]);
    if (describeImageUses(files.map(({ path, document }) => toDefinitions(path, document)))) return need;
  }
  const programPaths = findPrograms(entry, env);
  const missing = entry.programs.filter((program) => !(program in programPaths));
  return missing.length > 0 ? `${need}, unless you install ${missing.join(', ')}` : undefined;
}

function requirePrograms(entry: CatalogEntry, env: EntryDestination['env']): Record<string, string> {
  const programPaths = findPrograms(entry, env);
  const missing = entry.programs.filter((program) => !(program in programPaths));
  if (missing.length === 0) return programPaths;
  const install = pickInstallCommand(entry.install);
  throw new DevclusterError(
    'missing',
    'PROGRAM_MISSING',
    `${entry.name} needs ${missing.length > 1 ? 'programs that are' : 'a program that is'} not on this machine: ${missing.join(', ')}`,
    {
      hint: `${install ? `Install it: ${install}. Or` : 'Install it, or'} let the cluster run in Docker: ${describeNewCluster('docker')}`,
      details: { programs: missing, install },
    },
  );
}

/** Picks Homebrew's command on a Mac from a text such as `apt install x, or brew install x`. Elsewhere it keeps all. */
function pickInstallCommand(ways: string | undefined): string | undefined {
  const brew = process.platform === 'darwin' && ways?.split(', or ').find((way) => way.startsWith('brew '));
  return brew || ways;
}

/** Returns the option `port` with the next free port if the entry's default port is taken, and no options otherwise. */
async function choosePortOption(
  { options: { port: defaultPort } }: CatalogEntry,
  { addresses, apps, reservePort }: EntryDestination,
  takenPorts: readonly number[],
  onOtherPort: (port: number) => void,
): Promise<EntryOptions> {
  if (typeof defaultPort !== 'number') return {};
  // A port in another entry's URL counts as taken, even while that entry isn't listening.
  const isInEntryUrl = (port: number) => apps.some(({ labels }) => labels[catalogLabels.url]?.includes(`:${port}`));
  const isFree = async (port: number) =>
    !takenPorts.includes(port) &&
    !isInEntryUrl(port) &&
    (await reservePort?.(port)) !== false &&
    (await Promise.all(addresses.map((address) => findBindError(address, port, 'tcp')))).every((why) => !why);
  for (let port = defaultPort; port < defaultPort + 100; port++)
    if (await isFree(port)) {
      if (port === defaultPort) return {};
      onOtherPort(port);
      return { port };
    }
  return {};
}

async function render(
  entry: CatalogEntry,
  { containers, cluster, env }: EntryDestination,
  { name, programs, set: userOptions }: { name: string; programs: Record<string, string>; set: EntryOptions },
): Promise<RenderedDefinitions> {
  const options = { ...entry.options, ...userOptions };
  const values = { options, programs, name, host: hostOf(entryId(name), cluster.domain), cluster, env };
  const [file] = await readDefinitionFiles([await findDefinitionFile(entry, containers ? 'docker' : 'process')]);
  if (file?.trailingComma) throw file.trailingComma.error;
  const sources = { values, lazy: {}, readGitInfo: async () => undefined, now: new Date() };
  const definitions = await renderDefinitions(file!, sources);
  const labels = {
    [catalogLabels.entry]: entry.name,
    ...(Object.keys(userOptions).length > 0 ? { [catalogLabels.options]: JSON.stringify(userOptions) } : {}),
    ...(entry.url === undefined ? {} : { [catalogLabels.url]: urlOf(entry.url, values, entry.folder) }),
  };
  return mapApps(definitions, (app) => ({ ...app, labels: { ...app.labels, ...labels } }));
}

/** Encodes the options, since passwords may contain characters with a meaning in URLs. */
function urlOf(template: string, values: { options: EntryOptions }, folder: string): string {
  const options = Object.entries(values.options).map(([name, value]) => [name, encodeURIComponent(value)]);
  const encoded = { ...values, options: Object.fromEntries(options) };
  return String(renderStrings(template, encoded, join(folder, 'README.md')));
}

/** Finds the entry's definition file for a runtime, or else the one that serves both runtimes. */
async function findDefinitionFile({ name, folder }: CatalogEntry, runtime: 'docker' | 'process'): Promise<string> {
  const names = await readdir(folder);
  const filesNamed = (stem: string) =>
    ['json', 'yml', 'yaml'].flatMap((ending) => names.filter((name) => name.toLowerCase() === `${stem}.${ending}`));
  const [fileName] = [...filesNamed(runtime), ...filesNamed('marathon')];
  if (fileName !== undefined) return join(folder, fileName);
  const otherRuntime = { docker: 'process', process: 'docker' }[runtime];
  throw filesNamed(otherRuntime).length > 0
    ? new DevclusterError(
        'missing',
        'OTHER_RUNTIME',
        `${name} runs only on clusters of the runtime '${otherRuntime}'`,
        {
          hint: `Make one: ${describeNewCluster(otherRuntime)}`,
        },
      )
    : new DevclusterError('usage', 'BAD_CATALOG_ENTRY', `${folder} holds no marathon.json (.yml, .yaml)`, {
        hint: 'An entry has one, or docker.yml and process.yml for the two runtimes; see docs/data/catalog.md.',
      });
}

/** Gives the entry's only app or group the id under which it is installed. */
function withInstalledId(
  definitions: RenderedDefinitions,
  id: string,
  { folder, isCopy }: CatalogEntry,
): RenderedDefinitions {
  const { apps, groups, source } = definitions;
  if (apps.length + groups.length !== 1 || apps.some(isPod))
    throw new DevclusterError('usage', 'BAD_CATALOG_ENTRY', `${source} has to define one app or one group`, {
      hint: 'Put several apps into a group: {"id": "/name", "apps": […]}.',
    });
  if (isCopy && mentionsFolder(folder, [apps, groups]))
    throw new DevclusterError('usage', 'BAD_CATALOG_ENTRY', `${source} names its own folder, which isn't kept`, {
      hint: 'Clone the repository yourself, and add the entry by its path.',
    });
  return {
    ...definitions,
    apps: apps.map((app) => ({ ...app, id })),
    groups: groups.map((group) => ({ ...group, id })),
  };
}

function memoryOf(definitions: RenderedDefinitions): number {
  return allApps(definitions).reduce((sum, { definition }) => {
    const { mem = 128, instances = 1 } = definition as { mem?: number; instances?: number };
    return sum + mem * instances;
  }, 0);
}

function describeNewCluster(runtime: string): string {
  return chooseWording({
    cli: adaptCommands`devcluster up --runtime ${runtime}`,
    library: formatRuntimeOption(runtime),
  });
}
