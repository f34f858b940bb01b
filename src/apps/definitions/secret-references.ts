import { DevclusterError } from '../../support/errors.ts';
import { type Json, mapStrings } from './map-strings.ts';

type JsonObject = { readonly [key: string]: Json };

/** A definition with references in place of secrets, and the names of all secrets with their places. */
export interface ReferencedSecrets {
  document: Json;
  /** The first place of each name. */
  names: Map<string, string>;
}

const whole = /^\s*\{\{\s*secret\.(?:\[([\w./-]+)\]|([\w./-]+))\s*\}\}\s*$/;

/** `{{secret.db/password}}` in the form of handlebars, with brackets around what isn't a single word. */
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
  const names = new Map<string, string>();
  const note = (name: string, place: string) => {
    if (!names.has(name)) names.set(name, place);
  };

  const inApp = (app: JsonObject, place: string): JsonObject => {
    const used = new Set<string>();
    const take = (value: Json | undefined, at: string): string | undefined => {
      const name = typeof value === 'string' ? nameIn(value) : undefined;
      if (name === undefined) return undefined;
      used.add(name);
      // The app's own `secrets` may name another source for it.
      const isOwn = isObject(app.secrets) && Object.hasOwn(app.secrets, name);
      if (!isOwn && !isSuspended(app)) note(name, at);
      return name;
    };
    /** Converts a part that can refer to secrets: the app itself, its container, a pod, or one of its containers. */
    const inPart = (part: JsonObject, at: string): JsonObject =>
      mapObject(part, (member, key) => {
        if ((key === 'env' || key === 'environment') && isObject(member))
          return mapObject(member, (value, variable) => {
            const name = take(value, `${at}/${key}/${variable}`);
            return name === undefined ? value : { secret: name };
          });
        if (key === 'volumes' && Array.isArray(member))
          return (member as readonly Json[]).map((volume, i) => {
            if (!isObject(volume)) return volume;
            const name = take(volume.secret, `${at}/volumes/${i}/secret`);
            return name === undefined ? volume : { ...volume, secret: name };
          });
        if (key === 'container' && isObject(member)) return inPart(member, `${at}/container`);
        if (key === 'containers' && Array.isArray(member))
          return (member as readonly Json[]).map((each, i) =>
            isObject(each) ? inPart(each, `${at}/containers/${i}`) : each,
          );
        return member;
      });
    const changed: Record<string, Json> = { ...inPart(app, place) };
    if (used.size > 0)
      changed.secrets = {
        ...Object.fromEntries([...used].map((name) => [name, { source: name }])),
        ...(isObject(app.secrets) ? app.secrets : {}),
      };
    for (const { key, source } of usedSecrets(changed)) note(source, `${place}/secrets/${key}`);
    return changed;
  };

  const members = ['apps', 'pods', 'groups'];
  const visit = (value: Json, place: string): Json => {
    if (Array.isArray(value)) return (value as readonly Json[]).map((entry, i) => visit(entry, `${place}/${i}`));
    if (!isObject(value)) return value;
    if (!members.some((member) => member in value)) return inApp(value, place);
    return mapObject(value, (member, key) => (members.includes(key) ? visit(member, `${place}/${key}`) : member));
  };

  const changed = visit(document, '');
  refuseOthers(changed, source, '');
  return { document: changed, names };
}

/** An app without instances needs no secrets yet. */
const isSuspended = ({ instances }: Readonly<Record<string, unknown>>) => instances === 0;

/** The entries of an app's or a pod's `secrets` that its variables or volumes refer to. */
export function usedSecrets({
  secrets,
  ...rest
}: Readonly<Record<string, unknown>>): { key: string; source: string }[] {
  if (!isObject(secrets as Json) || isSuspended(rest)) return [];
  const text = JSON.stringify(rest);
  return Object.entries(secrets as JsonObject).flatMap(([key, entry]) =>
    isObject(entry) && typeof entry.source === 'string' && text.includes(`"secret":${JSON.stringify(key)}`)
      ? [{ key, source: entry.source }]
      : [],
  );
}

/** The secrets that an app or a pod gets as variables. */
export function secretVariables(definition: Readonly<Record<string, unknown>>): { variable: string; secret: string }[] {
  if (isSuspended(definition)) return [];
  const { secrets, containers } = definition as JsonObject;
  const parts = [
    definition as JsonObject,
    ...(Array.isArray(containers) ? (containers as Json[]).filter(isObject) : []),
  ];
  return parts
    .flatMap(({ env, environment }) => [env, environment].filter(isObject).flatMap((each) => Object.entries(each)))
    .flatMap(([variable, value]) => {
      const name = isObject(value) ? value.secret : undefined;
      const entry = isObject(secrets) && typeof name === 'string' ? secrets[name] : undefined;
      const secret = isObject(entry) ? entry.source : undefined;
      return typeof secret === 'string' ? [{ variable, secret }] : [];
    });
}

/** The secret's name, if the text is only a reference to it. */
function nameIn(text: string): string | undefined {
  const match = whole.exec(text);
  return match?.[1] ?? match?.[2];
}

function refuseOthers(value: Json, source: string, place: string): void {
  if (typeof value === 'string' && /(?<!\\)\{\{[^}]*\bsecret\./.test(value))
    throw new DevclusterError(
      'usage',
      'SECRET_MISPLACED',
      `${source}, at ${place || '/'}: a secret can't be put here, since its value would be seen in Marathon's API`,
      {
        hint: 'Use it as a whole value of `env`, or as a file: "container": {"type": "MESOS", "volumes": [{"containerPath": "secrets/x", "secret": "{{secret.X}}"}]}.',
      },
    );
  if (Array.isArray(value)) for (const [i, each] of value.entries()) refuseOthers(each, source, `${place}/${i}`);
  else if (isObject(value))
    for (const [key, each] of Object.entries(value)) refuseOthers(each, source, `${place}/${key}`);
}

function isObject(value: Json | undefined): value is JsonObject {
  return value !== null && typeof value === 'object' && !Array.isArray(value);
}

function mapObject(value: JsonObject, change: (member: Json, key: string) => Json): JsonObject {
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, change(member, key)]));
}
