// Describes the data of an installed catalog entry: what it was created with, and which versions can open it.
import * as z from 'zod/mini';
import type { AppInfo } from '#protocols/marathon/types';
import { valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { isSecretName } from '#support/secrets/patterns';
import type { RuntimeKind } from '../../config/types.ts';
import { isSettled } from '../app-state/counts.ts';
import type { CatalogEntry } from './entry.ts';
import { findBuiltInEntry, isBuiltIn } from './find.ts';
import { catalogLabels, readEntryOptions } from './installed.ts';
import { judgeVersion, versionRules } from './internal/data-versions.ts';
import { readProgramVersion } from './internal/program-version.ts';
import { hashSecret } from './internal/secret-hash.ts';
import { isGenerated, readEntryPassword, readReplacedPassword, toEarlierDefaults } from './password.ts';
import type { EntryOptions } from './types.ts';

/** These texts may come from somebody else's file, and are shown in messages, so they have no control characters. */
const text = z.string().check(z.maxLength(255), z.regex(/^\P{Cc}*$/u));
const version = z.string().check(z.regex(/^\d{1,9}(\.\d{1,9}){0,3}$/));
const listOf = <T extends z.ZodMiniType>(item: T) => z._default(z.array(item).check(z.maxLength(50)), []);

/** Labels and snapshots store this, so fields can only be added. Unknown ones are dropped. */
export const entryDataInfoSchema = z.object({
  entry: text,
  runtime: z.enum(['docker', 'process']),
  /** Undefined if the entry says nothing about its data. */
  rules: z.optional(
    z.object({
      isBuiltIn: z.boolean(),
      versions: z.catch(z.optional(z.enum(versionRules)), undefined),
      /** The program whose version counts with local processes. */
      versionProgram: z.optional(text),
      /** Whether both runtimes can open the data. */
      isPortable: z.boolean(),
      isTiedToAddress: z.boolean(),
    }),
  ),
  /** The options that apply only to new data, with the value that the data got and the one that is set now. */
  options: listOf(z.object({ name: text, initial: text, configured: text })),
  /** Such options that are secret, with a salted hash of the value that the data got. */
  secrets: listOf(z.object({ name: text, hash: text })),
  /** The password with which clients log in. Only snapshots store it, and those of earlier releases lack it. */
  password: z.catch(z.optional(z.string().check(z.maxLength(1000))), undefined),
  /** The data's random password, if the option has replaced it. Only snapshots store it. */
  replacedPassword: z.catch(z.optional(z.string().check(z.refine(isGenerated))), undefined),
  /** The version that has written the data. */
  dataVersion: z.optional(version),
  /** The version that the app runs, or tries to. */
  programVersion: z.optional(version),
  /** The address of the app's node, if the data is tied to it. */
  address: z.optional(text),
});

export type EntryDataInfo = z.infer<typeof entryDataInfoSchema>;

export interface DataEnvironment {
  runtime: RuntimeKind;
  env: Variables;
}

/**
 * Describes the data of an app from the catalog, and returns undefined for other apps. It never throws.
 * @param app the app with its tasks, preferably before it is stopped, since a failing app hasn't converted its data
 */
export async function readEntryDataInfo(
  app: AppInfo,
  environment: DataEnvironment,
): Promise<EntryDataInfo | undefined> {
  const name = app.labels?.[catalogLabels.entry];
  if (name === undefined) return undefined;
  const passwords = { password: readEntryPassword(app), replacedPassword: readReplacedPassword(app) };
  const parse = (info: object | undefined) => entryDataInfoSchema.safeParse(info && { ...info, ...passwords }).data;
  const read = async () => {
    const stored = readDataLabel(app) ?? (await inferDataInfo(app, await findBuiltInEntry(name), environment.runtime));
    return stored && addPresentState(stored, app, environment.env);
  };
  return parse(await read().catch(fallBackTo(undefined))) ?? parse({ entry: name, runtime: environment.runtime });
}

/** Describes the data of an entry's app from the definition that the trash keeps with it. */
export function readRemovedDataInfo(definition: AppInfo | undefined, runtime: RuntimeKind): EntryDataInfo | undefined {
  if (!definition?.labels) return undefined;
  const [label, password] = [readDataLabel(definition), readEntryPassword(definition)];
  if (password === undefined) return label;
  const entry = definition.labels[catalogLabels.entry];
  return entryDataInfoSchema.safeParse({
    entry,
    runtime,
    ...label,
    password,
    replacedPassword: readReplacedPassword(definition),
  }).data;
}

/** Describes data of a user's own entry about which an earlier release has stored nothing, so that it has the default password. */
export function describeEarlierData({ labels }: AppInfo, runtime: RuntimeKind): EntryDataInfo | undefined {
  const entry = labels[catalogLabels.entry];
  return entry && catalogLabels.defaultPassword in labels ? { entry, runtime, options: [], secrets: [] } : undefined;
}

/** In the label, `dataVersion` is the data's version from before the app's present version was deployed. */
export function readDataLabel({ labels }: AppInfo): EntryDataInfo | undefined {
  return entryDataInfoSchema.safeParse(valueOr(() => JSON.parse(labels[catalogLabels.data] ?? ''), undefined)).data;
}

/** An app without the label is assumed to have the options that its data was created with. */
async function inferDataInfo(
  app: AppInfo,
  entry: CatalogEntry | undefined,
  runtime: RuntimeKind,
): Promise<EntryDataInfo | undefined> {
  return entry && describeNewData(entry, runtime, { ...toEarlierDefaults(entry.options), ...readEntryOptions(app) });
}

/** Lists the options that apply only when an entry creates its data. */
export function listInitialOptions({ data }: CatalogEntry, runtime: RuntimeKind): string[] {
  const { initialOptions = [] } = data ?? {};
  return Array.isArray(initialOptions) ? initialOptions : (initialOptions[runtime] ?? []);
}

/** Describes the data that an entry creates with these options, without its version. */
export async function describeNewData(
  entry: CatalogEntry,
  runtime: RuntimeKind,
  values: EntryOptions,
): Promise<EntryDataInfo> {
  const { versions, versionProgram, portable = false, tiedToAddress = false } = entry.data ?? {};
  const options = listInitialOptions(entry, runtime).map((name) => ({ name, value: String(values[name]) }));
  // A value that the schema would reject is hashed too.
  const isPlain = ({ name, value }: { name: string; value: string }) =>
    !isSecretName(name) && !/key$/i.test(name) && text.safeParse(value).success;
  const rules = {
    isBuiltIn: isBuiltIn(entry),
    versions,
    versionProgram: runtime === 'process' ? versionProgram : undefined,
    isPortable: portable,
    isTiedToAddress: runtime === 'process' && tiedToAddress,
  };
  return {
    entry: entry.name,
    runtime,
    rules: entry.data && rules,
    options: options.filter(isPlain).map(({ name, value }) => ({ name, initial: value, configured: value })),
    secrets: await Promise.all(
      options
        .filter((each) => !isPlain(each))
        .map(async ({ name, value }) => ({ name, hash: await hashSecret(value) })),
    ),
  };
}

/** Adds what no label can know: the installed program's version, and whether that has opened the data. */
export async function addPresentState(stored: EntryDataInfo, app: AppInfo, env: Variables): Promise<EntryDataInfo> {
  const programVersion = await readProgramVersion(app, stored.rules?.versionProgram, env);
  return {
    ...stored,
    dataVersion: hasOpenedData(stored, app, programVersion) ? programVersion : (stored.dataVersion ?? programVersion),
    programVersion,
    address: stored.rules?.isTiedToAddress ? app.tasks?.[0]?.host : undefined,
  };
}

function hasOpenedData(stored: EntryDataInfo, app: AppInfo, programVersion: string | undefined): boolean {
  if (!isSettled(app)) return false;
  // A local program may have been replaced since it started, so only a running container proves its version.
  if (app.instances > 0 && stored.runtime === 'docker') return true;
  return judgeVersion(stored, stored.dataVersion, programVersion) !== 'incompatible';
}
