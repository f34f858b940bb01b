// Records in a label what an entry's data was created with, and warns of options and versions that don't fit that data.
// The label follows the app through the trash and snapshots. A mismatch isn't an error, since the user may have made
// the change with SQL.

import type { AppInfo } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import type { RuntimeKind } from '../../config/types.ts';
import { allApps, isPod, mapApps } from '../definitions/definition.ts';
import type { WorkloadDefinition, WorkloadFields } from '../definitions/shape.ts';
import { declaredVolumes } from '../definitions/volumes.ts';
import {
  addPresentState,
  type DataEnvironment,
  describeNewData,
  type EntryDataInfo,
  entryDataInfoSchema,
  readDataLabel,
  readEntryDataInfo,
} from './data-info.ts';
import type { EntryDestination } from './destination.ts';
import type { CatalogEntry } from './entry.ts';
import { findBuiltInEntry } from './find.ts';
import { catalogLabels, entryNameOf, readEntryOptions } from './installed.ts';
import { chooseRestoredPassword } from './internal/choose-password.ts';
import { judgeVersion } from './internal/data-versions.ts';
import { type AppHistory, fetchFirstOptions } from './internal/first-options.ts';
import { readProgramVersion } from './internal/program-version.ts';
import { hashSecret, matchesHash } from './internal/secret-hash.ts';
import { adoptPassword, randomPassword, readEntryPassword, toEarlierDefaults } from './password.ts';
import type { PreparedEntry } from './prepare.ts';
import type { EntryOptions } from './types.ts';

/** An entry that is about to be deployed. */
interface EntryChange extends DataEnvironment {
  entry: CatalogEntry;
  id: string;
  /** The values of all options. */
  values: EntryOptions;
  marathon: AppHistory;
}

interface LabelOutcome {
  info: EntryDataInfo;
  warnings: string[];
}

/** Labels those apps of a prepared entry that keep data. An entry that says nothing about its data stays as it is. */
export async function labelEntryData(
  entry: CatalogEntry,
  prepared: PreparedEntry,
  { containers, env, apps }: EntryDestination,
  marathon: AppHistory,
): Promise<PreparedEntry> {
  if (!entry.data) return prepared;
  const runtime: RuntimeKind = containers ? 'docker' : 'process';
  const change = { entry, id: prepared.id, values: prepared.options, runtime, env, marathon };
  const outcomes = new Map<string, LabelOutcome>();
  for (const { id, definition } of allApps(prepared.definitions)) {
    if (isPod(definition) || declaredVolumes(definition).length === 0) continue;
    const installed = apps.find((app) => app.id === id);
    outcomes.set(id, await (installed ? planUpdate(change, definition, installed) : planCreation(change, definition)));
  }
  const definitions = mapApps(prepared.definitions, (app, id): WorkloadDefinition => {
    const info = outcomes.get(id)?.info;
    return info ? { ...app, labels: { ...app.labels, [catalogLabels.data]: formatLabel(info) } } : app;
  });
  const warnings = new Set([...outcomes.values()].flatMap((outcome) => outcome.warnings));
  return { ...prepared, definitions, warnings: [...prepared.warnings, ...warnings] };
}

/**
 * Makes an entry's labels describe data that is restored into its volume: the entry adopts that data's password, and later
 * warnings compare with that data. It changes nothing itself.
 * @returns all labels to give the app, or undefined if they stay; and warnings about passwords that differ
 */
export async function adoptRestoredData(
  installed: AppInfo,
  saved: EntryDataInfo,
  environment: DataEnvironment,
): Promise<{ labels: Record<string, string> | undefined; warnings: string[] }> {
  const current = await readEntryDataInfo(installed, environment);
  if (current?.entry !== saved.entry) return { labels: undefined, warnings: [] };
  const password = await chooseRestoredPassword(installed, saved, current);
  const app = keepReplacedPassword(password === undefined ? installed : adoptPassword(installed, password), saved);
  const adoptedLabels = app === installed ? undefined : app.labels;
  if (!current.rules) return { labels: adoptedLabels, warnings: [] };
  const defaults = current.rules.isBuiltIn ? (await findBuiltInEntry(current.entry))?.options : {};
  const values = { ...toEarlierDefaults(defaults ?? {}), ...readEntryOptions(app) };
  // The saved data's own hash takes precedence, but it has none if nothing but its password is known.
  const adoptedSecrets = password === undefined ? [] : [{ name: 'password', hash: await hashSecret(password) }];
  const origin = { ...saved, secrets: [...saved.secrets, ...adoptedSecrets] };
  const restored = { ...keepInitialValues(current, origin), dataVersion: saved.dataVersion };
  const changedSecrets = await listChangedSecrets(restored, values);
  const warnings = changedSecrets.map(
    (name) =>
      `The restored data of ${app.id} was created with another ${name} than the option has. Set \`${name}\` to that one, or change it in the server.`,
  );
  const stored = readDataLabel(app);
  // An app without the label needs none as long as its options describe its data.
  const isDescribed = stored
    ? formatLabel(stored) === formatLabel(restored)
    : changedSecrets.length + listChangedOptions(restored).length === 0 && saved.dataVersion === current.dataVersion;
  return {
    labels: isDescribed ? adoptedLabels : { ...app.labels, [catalogLabels.data]: formatLabel(restored) },
    warnings,
  };
}

/** The value `(random)` of the option then returns to the password that the restored data was created with. */
function keepReplacedPassword(app: AppInfo, { password, replacedPassword }: EntryDataInfo): AppInfo {
  if (replacedPassword === undefined || readEntryPassword(app) !== password) return app;
  return { ...app, labels: { ...app.labels, [catalogLabels.dataPassword]: replacedPassword } };
}

async function planCreation(
  { entry, runtime, values, env }: EntryChange,
  definition: WorkloadFields,
): Promise<LabelOutcome> {
  const info = await describeNewData(entry, runtime, values);
  const dataVersion = await readProgramVersion(definition, info.rules?.versionProgram, env);
  return { info: { ...info, dataVersion }, warnings: [] };
}

async function planUpdate(change: EntryChange, definition: WorkloadFields, installed: AppInfo): Promise<LabelOutcome> {
  const { entry, id, runtime, values, env } = change;
  const label = readDataLabel(installed);
  const desired = await describeNewData(entry, runtime, values);
  const origin = label ?? (await inferOrigin(change, installed));
  const stored = { ...keepInitialValues(desired, origin), dataVersion: label?.dataVersion };
  const present = await addPresentState(stored, installed, env);
  const version = await readProgramVersion(definition, desired.rules?.versionProgram, env);
  const changesVersion = version !== present.programVersion;
  const warnings = [
    ...describeChangedOptions(id, listChangedOptions(stored), await listChangedSecrets(stored, values), installed),
    ...describeChangedVersion(id, present, version),
  ];
  return { info: changesVersion || !label ? { ...stored, dataVersion: present.dataVersion } : stored, warnings };
}

/** Describes the data of an app without the label, whose options may have changed since its first version. */
async function inferOrigin({ entry, runtime, marathon }: EntryChange, installed: AppInfo): Promise<EntryDataInfo> {
  const first = await fetchFirstOptions(marathon, installed.id).catch(fallBackTo(undefined));
  return describeNewData(entry, runtime, {
    ...toEarlierDefaults(entry.options),
    ...(first ?? readEntryOptions(installed)),
  });
}

/** Returns `info` with the initial values that `origin` knows. */
function keepInitialValues(info: EntryDataInfo, origin: EntryDataInfo): EntryDataInfo {
  return {
    ...info,
    options: info.options.map((option) => ({
      ...option,
      initial: origin.options.find(({ name }) => name === option.name)?.initial ?? option.initial,
    })),
    secrets: info.secrets.map((secret) => origin.secrets.find(({ name }) => name === secret.name) ?? secret),
  };
}

function listChangedOptions({ options }: EntryDataInfo): EntryDataInfo['options'] {
  return options.filter(({ initial, configured }) => initial !== configured);
}

async function listChangedSecrets({ secrets }: EntryDataInfo, values: EntryOptions): Promise<string[]> {
  const matches = await Promise.all(
    secrets.map(({ name, hash }) => !Object.hasOwn(values, name) || matchesHash(String(values[name]), hash)),
  );
  return secrets.filter((_, i) => !matches[i]).map(({ name }) => name);
}

function describeChangedOptions(
  id: string,
  options: EntryDataInfo['options'],
  secrets: readonly string[],
  { labels }: AppInfo,
): string[] {
  const origins = [
    ...options.map(({ name, initial }) => `${name} '${initial}'`),
    ...secrets.map((name) => `another ${name}`),
  ];
  if (origins.length === 0) return [];
  const names = [...options.map(({ name }) => name), ...secrets].map((name) => `\`${name}\``).join(' and ');
  const [verb, pronoun] = origins.length > 1 ? ['apply', 'them'] : ['applies', 'it'];
  const hasOwnPassword = secrets.includes('password') && catalogLabels.dataPassword in labels;
  const howTo = hasOwnPassword ? ` (\`--set 'password=${randomPassword}'\`)` : '';
  const advice = hasOwnPassword ? 'Unless you have changed it in the server, set' : 'Set';
  return [
    `${names} ${verb} only to new data, and the data of ${id} was created with ${origins.join(' and ')}, so its URL may not work. ${advice} ${pronoun} back${howTo}, or ${describeFreshStart(id)}`,
  ];
}

function describeChangedVersion(id: string, present: EntryDataInfo, version: string | undefined): string[] {
  const { dataVersion, programVersion, runtime } = present;
  const verdict = judgeVersion(present, dataVersion, version);
  const program = runtime === 'docker' ? 'version' : 'the installed version';
  const cause = `The data of ${id} is from version ${dataVersion}`;
  if (verdict === 'incompatible')
    return [`${cause}, which ${program} ${version} can't open. Go back to that version, or ${describeFreshStart(id)}`];
  if (verdict !== 'upgrade' || version === programVersion) return [];
  return [
    `${cause}, and ${program} ${version} converts it for good. If that fails, go back, or ${describeFreshStart(id)}`,
  ];
}

function describeFreshStart(id: string): string {
  return adaptCommands`start empty: \`devcluster catalog remove ${entryNameOf(id)}\` removes the entry with its data. Then repeat this command.`;
}

/** The schema puts the fields in one order, so that an unchanged entry keeps its label and its tasks. */
function formatLabel(all: EntryDataInfo): string {
  const info = {
    ...all,
    programVersion: undefined,
    address: undefined,
    password: undefined,
    replacedPassword: undefined,
  };
  return JSON.stringify(entryDataInfoSchema.safeParse(info).data ?? info);
}
