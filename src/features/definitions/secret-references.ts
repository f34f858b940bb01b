import { DevclusterError } from '#support/errors';
import { isObject } from '#support/values/is-object';
import { listStrings } from '#support/values/list-strings';
import { type Json, mapStrings } from '#support/values/map-strings';
import { listObjects } from './shape.ts';

type JsonObject = { readonly [key: string]: Json };

/** A document in which Marathon's secret references have replaced the `{{secret.X}}` expressions. */
export interface ReferencedSecrets {
  document: Json;
  /** Maps each secret's name to the location of its first use. */
  secretLocations: Map<string, string>;
}

const wholeReference = /^\s*\{\{\s*secret\.(?:\[([\w./-]+)\]|([\w./-]+))\s*\}\}\s*$/;

/**
 * Rewrites `{{secret.db/password}}` as `{{secret.[db/password]}}`, because Handlebars needs brackets around such a
 * name.
 */
export function bracketSecrets(document: Json): Json {
  return mapStrings(document, (text) => text.replace(/(\{\{\s*secret\.)([\w-]*[/.][\w/.-]*)(?=\s*\}\})/g, '$1[$2]'));
}

/**
 * Turns `{{secret.X}}` into Marathon's references to secrets, so that the value appears nowhere: either as a whole
 * value of `env` (`{"secret": "X"}`), or as the `secret` of a volume, which becomes a file. Adds the secrets to the
 * app's `secrets` section.
 * @param source the file's name, for errors
 * @throws DevclusterError usage / SECRET_MISPLACED for a secret elsewhere or within a longer text
 */
export function referenceSecrets(document: Json, source: string): ReferencedSecrets {
  const secretLocations = new Map<string, string>();
  const recordFirstUse = (name: string, pointer: string) => {
    if (!secretLocations.has(name)) secretLocations.set(name, pointer);
  };

  const convertApp = (app: JsonObject, pointer: string): JsonObject => {
    const usedNames = new Set<string>();
    const claimSecret: ClaimSecret = (value, pointer) => {
      const name = typeof value === 'string' ? nameIn(value) : undefined;
      if (name === undefined) return undefined;
      usedNames.add(name);
      // The app's own `secrets` section may give this name another source.
      const isDeclaredByApp = isObject(app.secrets) && Object.hasOwn(app.secrets, name);
      if (!isDeclaredByApp && !isSuspended(app)) recordFirstUse(name, pointer);
      return name;
    };
    const changed: Record<string, Json> = { ...convertReferences(app, pointer, claimSecret) };
    if (usedNames.size > 0)
      changed.secrets = {
        ...Object.fromEntries([...usedNames].map((name) => [name, { source: name }])),
        ...(isObject(app.secrets) ? app.secrets : {}),
      };
    for (const { key, source } of usedSecrets(changed)) recordFirstUse(source, `${pointer}/secrets/${key}`);
    return changed;
  };

  const members = ['apps', 'pods', 'groups'];
  const visit = (value: Json, pointer: string): Json => {
    if (Array.isArray(value)) return (value as readonly Json[]).map((entry, i) => visit(entry, `${pointer}/${i}`));
    if (!isObject(value)) return value;
    if (!members.some((member) => member in value)) return convertApp(value, pointer);
    return mapObject(value, (member, key) => (members.includes(key) ? visit(member, `${pointer}/${key}`) : member));
  };

  const changed = visit(document, '');
  assertNoInlineSecrets(changed, source);
  return { document: changed, secretLocations };
}

/** Records the secret that a value refers to and returns its name, or returns undefined for any other value. */
type ClaimSecret = (value: Json | undefined, pointer: string) => string | undefined;

/** Converts the references in an app, an app's container, a pod, or one of a pod's containers. */
function convertReferences(part: JsonObject, pointer: string, claimSecret: ClaimSecret): JsonObject {
  return mapObject(part, (member, key) => {
    const at = `${pointer}/${key}`;
    if ((key === 'env' || key === 'environment') && isObject(member))
      return mapObject(member, (value, variable) => {
        const name = claimSecret(value, `${at}/${variable}`);
        return name === undefined ? value : { secret: name };
      });
    if (key === 'volumes')
      return mapObjectItems(member, (volume, i) => {
        const name = claimSecret(volume.secret, `${at}/${i}/secret`);
        return name === undefined ? volume : { ...volume, secret: name };
      });
    if (key === 'container' && isObject(member)) return convertReferences(member, at, claimSecret);
    if (key === 'containers')
      return mapObjectItems(member, (container, i) => convertReferences(container, `${at}/${i}`, claimSecret));
    return member;
  });
}

/** Changes the objects in a list. Anything that isn't a list or an object is left for Marathon to reject. */
function mapObjectItems(list: Json, change: (item: JsonObject, index: number) => Json): Json {
  if (!Array.isArray(list)) return list;
  return (list as readonly Json[]).map((item, i) => (isObject(item) ? change(item, i) : item));
}

/** An app's or a pod's number of instances, as it is written. */
export function countInstances({ instances, scaling }: Readonly<Record<string, unknown>>): unknown {
  return instances ?? (isObject(scaling) ? scaling.instances : undefined);
}

/** An app or a pod without instances needs no secrets yet. */
const isSuspended = (definition: Readonly<Record<string, unknown>>) => countInstances(definition) === 0;

/** The entries of an app's or a pod's `secrets` that its variables or volumes refer to. */
export function usedSecrets({
  secrets,
  ...rest
}: Readonly<Record<string, unknown>>): { key: string; source: string }[] {
  if (!isObject(secrets) || isSuspended(rest)) return [];
  const text = JSON.stringify(rest);
  return Object.entries(secrets).flatMap(([key, entry]) =>
    isObject(entry) && typeof entry.source === 'string' && text.includes(`"secret":${JSON.stringify(key)}`)
      ? [{ key, source: entry.source }]
      : [],
  );
}

/** The secrets that an app or a pod gets as variables. */
export function secretVariables(definition: Readonly<Record<string, unknown>>): { variable: string; secret: string }[] {
  if (isSuspended(definition)) return [];
  const { secrets, containers } = definition;
  return [definition, ...listObjects(containers)]
    .flatMap(({ env, environment }) =>
      [env, environment].flatMap((each) => (isObject(each) ? Object.entries(each) : [])),
    )
    .flatMap(([variable, value]) => {
      const name = isObject(value) ? value.secret : undefined;
      const entry = isObject(secrets) && typeof name === 'string' ? secrets[name] : undefined;
      const secret = isObject(entry) ? entry.source : undefined;
      return typeof secret === 'string' ? [{ variable, secret }] : [];
    });
}

/** The secret's name, if the text is only a reference to it. */
function nameIn(text: string): string | undefined {
  const match = wholeReference.exec(text);
  return match?.[1] ?? match?.[2];
}

/** Rejects any `{{secret.X}}` that wasn't converted to a reference, because rendering it would expose the value. */
function assertNoInlineSecrets(document: Json, source: string): void {
  const inline = listStrings(document).find(({ text }) => /(?<!\\)\{\{[^}]*\bsecret\./.test(text));
  if (inline)
    throw new DevclusterError(
      'usage',
      'SECRET_MISPLACED',
      `${source}, at /${inline.steps.join('/')}: a secret can't be put here, since its value would be seen in Marathon's API`,
      {
        hint: 'Use it as a whole value of `env`, or as a file: "container": {"type": "MESOS", "volumes": [{"containerPath": "secrets/x", "secret": "{{secret.X}}"}]}.',
      },
    );
}

function mapObject(value: JsonObject, change: (member: Json, key: string) => Json): JsonObject {
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, change(member, key)]));
}
