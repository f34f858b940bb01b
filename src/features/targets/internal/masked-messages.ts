// Masks values from the user's shell in what Marathon reports about tasks, so that no command has to.

import type { AppInfo } from '#protocols/marathon/types';
import { addRemainders, minDistinctLength } from '#support/secrets/mask';
import { hasMessage, maskMessages } from '#support/secrets/message-fields';
import { removedMarker } from '#support/secrets/uri-credentials';
import { isObject } from '#support/values/is-object';
import { listStrings } from '#support/values/list-strings';
import { isUnreachable } from '../../../clients/http.ts';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { findMaskedValues, listMaskedValues, listTextsFromShell } from '../../definitions/masked-values.ts';

const maxPlainVersions = 500;

/**
 * Wraps a client, so that its events, its activity log and the apps' last failures are masked.
 * @param shellValues this shell's values. All of them are masked in a message whose version can't be read.
 */
export function withMaskedMessages(marathon: MarathonClient, shellValues: readonly string[]): MarathonClient {
  const textsByVersion = new Map<string, Promise<string[] | undefined>>();
  // Only versions without such texts are forgotten, since Marathon may drop a version before its last message.
  const plainVersions: string[] = [];
  const fetchTexts = (id: string, version: string) => {
    const key = `${id} ${version}`;
    const fetch = async () => {
      const definition = await marathon.version(id, version).catch(() => marathon.podVersion(id, version));
      const texts = listTextsToMask(definition, listShellValuesFor({ id }));
      if (texts.length === 0) plainVersions.push(key);
      if (plainVersions.length > maxPlainVersions) textsByVersion.delete(plainVersions.shift()!);
      return texts;
    };
    // A request that has failed, as during a change of the leader, is repeated for the next message.
    const forget = (error: unknown) => {
      if (isUnreachable(error)) textsByVersion.delete(key);
      return undefined;
    };
    return textsByVersion.getOrInsertComputed(key, () => fetch().catch(forget));
  };
  // Everything shows an app's id, so a part of it can't be kept secret.
  const listShellValuesFor = (record: object) => {
    const isId = (steps: readonly unknown[], text: string) =>
      /^(id|app|appId|pod)$/.test(String(steps.at(-1))) && text.startsWith('/');
    const ids = shellValues.length > 0 ? listStrings(record).filter(({ steps, text }) => isId(steps, text)) : [];
    return shellValues.filter((value) => !ids.some(({ text }) => text.includes(value)));
  };
  const mask = async <T extends object>(record: T): Promise<T> => {
    if (!hasMessage(record)) return record;
    const { app, appId = app, version } = record as { app?: string; appId?: string; version?: string };
    const texts = appId && version ? await fetchTexts(appId, version) : undefined;
    const values = listShellValuesFor(record);
    const { appDefinition, plan, ...rest } = record as Record<string, unknown>;
    return {
      ...record,
      ...maskMessages(rest, addRedactedForms([...(texts ?? values), ...findMaskedValues(record)])),
      ...(appDefinition !== undefined && { appDefinition: maskDefinition(appDefinition, values) }),
      ...(plan !== undefined && { plan: maskPlan(plan, values) }),
    };
  };
  const maskLastFailure = async <A extends AppInfo>(app: A): Promise<A> => {
    const { lastTaskFailure: failure, tasks: _, ...definition } = app;
    if (!failure) return app;
    const values = listShellValuesFor({ id: app.id });
    const needsVersion = failure.version !== app.version && maskMessages(failure, values).message !== failure.message;
    const earlierTexts = needsVersion ? ((await fetchTexts(app.id, failure.version)) ?? values) : [];
    return {
      ...app,
      lastTaskFailure: maskMessages(failure, [...earlierTexts, ...listTextsToMask(definition, values)]),
    };
  };
  return {
    ...marathon,
    appsWithTasks: async (idPart?: string) => Promise.all((await marathon.appsWithTasks(idPart)).map(maskLastFailure)),
    async activity(query) {
      const activity = await marathon.activity(query);
      return activity && { ...activity, entries: await Promise.all(activity.entries.map(mask)) };
    },
    async *events(signal, types) {
      for await (const event of marathon.events(signal, types)) yield await mask(event);
    },
  };
}

/** The servers remove a password from the middle of a value before they store it in the activity log. */
function addRedactedForms(values: readonly string[]): string[] {
  return [...values, ...addRemainders(values).filter((form) => form.includes(removedMarker) && form !== removedMarker)];
}

function listTextsToMask(definition: unknown, shellValues: readonly string[]): string[] {
  return [...listTextsFromShell(definition), ...selectReceivedValues(definition, shellValues)];
}

/**
 * Selects the values that an app or pod may have got from a shell. A version that predates the labels looks like one
 * without such values, so a value also counts if the definition has it, except inside a word, as `test` is in `latest`.
 */
function selectReceivedValues(app: unknown, values: readonly string[]): string[] {
  if (values.length === 0) return [];
  const maskedFields = listMaskedValues(app);
  const fields = listStrings(app).filter(({ steps }) => !String(steps.at(-1)).startsWith('devcluster.'));
  return values.filter(
    (value) =>
      maskedFields.some((text) => text.includes(value)) || fields.some(({ text }) => containsDistinctly(text, value)),
  );
}

function containsDistinctly(text: string, value: string): boolean {
  if (value.length >= minDistinctLength || !/^[a-z]+$/i.test(value)) return text.includes(value);
  return text.split(/[^a-z]+/i).includes(value);
}

function maskDefinition(appDefinition: unknown, shellValues: readonly string[]): unknown {
  return maskMessages({ appDefinition }, listTextsToMask(appDefinition, shellValues)).appDefinition;
}

/** A deployment's plan has all apps and pods of the cluster, and each is masked with its own values. */
function maskPlan(part: unknown, shellValues: readonly string[]): unknown {
  if (Array.isArray(part)) return part.map((each) => maskPlan(each, shellValues));
  if (!isObject(part)) return part;
  const isDefinition = String(part.id).startsWith('/') && !(part.apps || part.pods || part.groups);
  if (isDefinition) return maskDefinition(part, shellValues);
  return Object.fromEntries(Object.entries(part).map(([name, value]) => [name, maskPlan(value, shellValues)]));
}
