// The `Definitions` of one file, and helpers that classify and list its apps, pods and groups.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { TextPosition } from '#support/text/code-frame';
import { isObject } from '#support/values/is-object';
import type { Json } from '#support/values/map-strings';
import { describeMoveToDocker } from '#support/wording';
import { mentionsFolder } from '../checkout/named-paths.ts';
import { FileError } from './file-error.ts';
import { type GroupShape, imagesOf, type WorkloadDefinition, type WorkloadFields } from './shape.ts';

/** The apps, pods and groups that one file defines. */
export interface Definitions {
  /** The file's name, for messages. */
  source: string;
  /**
   * The folder whose files the apps may run. It is the definition's own folder, or the whole working tree if the apps
   * name files elsewhere in the tree.
   */
  sources?: string;
  /**
   * Finds the line and column of a value, given the definition's index among `apps` or `groups` and the path from
   * there.
   * @param part a substring of the value; if the file contains it literally, the result points to its last character
   */
  findPosition?: (
    kind: 'apps' | 'groups',
    index: number,
    steps: readonly (string | number)[],
    part?: string,
  ) => TextPosition | undefined;
  /** Names the patch that has set a value, if one has. */
  findPatch?: (kind: 'apps' | 'groups', index: number, steps: readonly (string | number)[]) => string | undefined;
  /** If members of the file's groups are left out, this translates an error's path, such as `/apps(0)/mem`, back. */
  toOriginalPath?: (kind: 'apps' | 'groups', index: number, path: string) => string;
  /** The paths that patches have set or removed, by the id of the app or pod. */
  patchedFields?: Readonly<Record<string, readonly string[]>>;
  /** The values that have come from the shell, and must not be shown. */
  shellValues?: readonly string[];
  /** The apps and the pods, which `isPod` tells apart. */
  apps: WorkloadDefinition[];
  groups: GroupShape[];
  /** The groups that a selection has taken members of `apps` out of. They have absolute ids, and no members. */
  enclosingGroups?: readonly GroupShape[];
}

/** Only pods have several containers. */
export function isPod(definition: object): boolean {
  return 'containers' in definition;
}

export function readInstanceCount(definition: WorkloadFields): number {
  const { scaling, instances } = definition;
  return Number((isPod(definition) ? scaling?.instances : instances) ?? 1);
}

export function withInstances(definition: WorkloadDefinition, instances: number): WorkloadDefinition {
  if (!isPod(definition)) return { ...definition, instances };
  return { ...definition, scaling: { kind: 'fixed', ...definition.scaling, instances } };
}

export function isGroup(definition: object): boolean {
  return !isPod(definition) && ['apps', 'pods', 'groups'].some((member) => member in definition);
}

/**
 * Sorts a document's entries into apps and groups. A pod's containers are left to `checkShape`, since a patch or a
 * variable may still repair them.
 * @throws DevclusterError usage when the document is neither an app, a pod, a list of them nor a group
 */
export function toDefinitions(source: string, document: Json): Definitions {
  const list = Array.isArray(document) ? (document as readonly Json[]) : [document];
  const apps: WorkloadDefinition[] = [];
  const groups: GroupShape[] = [];
  for (const [i, entry] of list.entries()) {
    const position = list.length > 1 ? `, entry ${i + 1}` : '';
    if (!isObject(entry) || typeof entry.id !== 'string') {
      throw new FileError(
        'NOT_A_DEFINITION',
        source,
        (file) => `${file}${position} is not an app definition${explainNonDefinition(entry)}`,
        {
          hint: isForContainers(entry)
            ? adaptCommands(
                'An app for a Dockerfile is {"id": "/my-app", "container": {"type": "DOCKER", "docker": {"image": "{{image}}"}}}; `devcluster catalog` has databases.',
              )
            : 'The smallest one is {"id": "/my-app", "cmd": "sleep 1000"}.',
        },
      );
    }
    const absolute = { ...entry, id: toAbsoluteId(entry.id) };
    if (isGroup(absolute)) groups.push(absolute);
    else apps.push(absolute);
  }
  groups.forEach(assertMembersHaveIds);
  assertUniqueIds(source, idsOf({ apps, groups }));
  return { source, apps, groups };
}

/** Whether the content is a Compose file or a Dockerfile. */
function isForContainers(entry: Json): boolean {
  return typeof entry === 'string'
    ? /\bFROM\s/.test(entry)
    : entry !== null && typeof entry === 'object' && 'services' in entry;
}

function explainNonDefinition(entry: Json): string {
  const { message, id } = (entry ?? {}) as { message?: Json; id?: Json };
  if (typeof message === 'string') return `, but an error of a server: ${message}`;
  if (id !== undefined) return ': its "id" has to be text in quotes';
  const keys = isObject(entry) ? Object.keys(entry) : [];
  if (keys.includes('services')) return ', but a compose file: write an app for each of its services';
  if (keys.includes('apiVersion')) return ', but a manifest for Kubernetes: write an app for what it runs';
  const similar = keys.find((key) => key.toLowerCase() === 'id');
  return similar ? `: write "id", not "${similar}"` : ': an object with an "id" is expected';
}

function assertMembersHaveIds(group: GroupShape): void {
  for (const kind of ['apps', 'pods', 'groups'] as const) {
    const members: unknown = group[kind] ?? [];
    if (Array.isArray(members) && members.every((each) => typeof each?.id === 'string')) continue;
    const message = `The ${kind} of ${group.id} are not a list of objects with an "id"`;
    throw new DevclusterError('usage', 'NOT_A_DEFINITION', message, {
      hint: `For instance: {"id": "${group.id}", "apps": [{"id": "web", "cmd": "sleep 1000"}]}`,
    });
  }
  group.groups?.forEach(assertMembersHaveIds);
}

/** Rejects duplicate ids, because Marathon would silently keep only the last definition. */
function assertUniqueIds(source: string, ids: readonly string[]): void {
  if (new Set(ids).size === ids.length) return;
  const duplicateId = ids.find((id, i) => ids.indexOf(id) < i);
  throw new FileError('DEFINED_TWICE', source, (file) => `${file} defines ${duplicateId} twice`, {
    hint: 'Remove one of the two definitions, or change its id.',
  });
}

interface NamedDefinition {
  id: string;
  definition: WorkloadDefinition;
}

/** All apps and pods in a group and its subgroups. Their ids are made absolute, but otherwise kept as written. */
export function appsOfGroup(group: GroupShape, base = ''): NamedDefinition[] {
  const id = toAbsoluteId(group.id, base);
  const own = [...(group.apps ?? []), ...(group.pods ?? [])];
  return [
    ...own.map((each) => ({ id: toAbsoluteId(each.id, id), definition: each })),
    ...(group.groups ?? []).flatMap((child) => appsOfGroup(child, id)),
  ];
}

/** All apps and pods, including those in groups. */
export function allApps({ apps, groups }: Pick<Definitions, 'apps' | 'groups'>): NamedDefinition[] {
  const own = apps.map((definition) => ({ id: definition.id, definition }));
  return [...own, ...groups.flatMap((group) => appsOfGroup(group))];
}

/** Lists the apps and pods that run files from their definition's folder. */
export function listFolderApps(definitions: Definitions): string[] {
  const { sources } = definitions;
  return allApps(definitions).flatMap(({ id, definition }) =>
    sources && mentionsFolder(sources, definition) ? id : [],
  );
}

/**
 * Applies `change` to every app and pod, including those in groups. `app.id` is as written, and `fullId` is absolute.
 */
export function mapApps<D extends Definitions>(
  definitions: D,
  change: (app: WorkloadDefinition, fullId: string) => WorkloadDefinition,
): D {
  const inside = (apps: readonly WorkloadDefinition[], group: string) =>
    apps.map((app) => change(app, toAbsoluteId(app.id, group)));
  const inGroup = (group: GroupShape, base: string): GroupShape => {
    const id = toAbsoluteId(group.id, base);
    return {
      ...group,
      ...(group.apps ? { apps: inside(group.apps, id) } : {}),
      ...(group.pods ? { pods: inside(group.pods, id) } : {}),
      ...(group.groups ? { groups: group.groups.map((child) => inGroup(child, id)) } : {}),
    };
  };
  return {
    ...definitions,
    apps: definitions.apps.map((app) => change(app, app.id)),
    groups: definitions.groups.map((group) => inGroup(group, '')),
  };
}

/** Leaves out the apps and pods with these absolute ids, including those in groups. */
export function omitApps<D extends Definitions>(definitions: D, ids: readonly string[]): D {
  const omitFrom = (apps: readonly WorkloadDefinition[], base: string) =>
    apps.filter(({ id }) => !ids.includes(toAbsoluteId(id, base)));
  const omitFromGroup = (group: GroupShape, base: string): GroupShape => {
    const id = toAbsoluteId(group.id, base);
    return {
      ...group,
      ...(group.apps && { apps: omitFrom(group.apps, id) }),
      ...(group.pods && { pods: omitFrom(group.pods, id) }),
      ...(group.groups && { groups: group.groups.map((child) => omitFromGroup(child, id)) }),
    };
  };
  const groups = definitions.groups.map((group) => omitFromGroup(group, ''));
  return { ...definitions, apps: omitFrom(definitions.apps, ''), groups };
}

/** The ids of all apps, pods and groups. */
function idsOf({ apps, groups }: Pick<Definitions, 'apps' | 'groups'>): string[] {
  const inside = (group: GroupShape, base: string): string[] => {
    const id = toAbsoluteId(group.id, base);
    return [id, ...(group.groups ?? []).flatMap((child) => inside(child, id))];
  };
  return [...allApps({ apps, groups }).map(({ id }) => id), ...groups.flatMap((group) => inside(group, ''))];
}

/**
 * Returns warnings about apps that several files define, because a later file replaces what an earlier one deployed.
 */
export function describeRedefinitions(definitions: readonly Definitions[]): string[] {
  const sources = new Map<string, string>();
  return definitions.flatMap((each) =>
    allApps(each).flatMap(({ id }) => {
      const other = sources.get(id);
      sources.set(id, each.source);
      return other === undefined ? [] : [`${other} and ${each.source} both define ${id}; the second one wins`];
    }),
  );
}

/** Returns a copy of the app or pod that uses the image `by` in place of `image`. */
export function replaceImage(definition: WorkloadDefinition, image: string, by: string): WorkloadDefinition {
  const { container, containers } = definition;
  return {
    ...definition,
    ...(container?.docker?.image === image
      ? { container: { ...container, docker: { ...container.docker, image: by } } }
      : {}),
    ...(containers
      ? {
          containers: containers.map((each) =>
            each.image?.id === image ? { ...each, image: { ...each.image, id: by } } : each,
          ),
        }
      : {}),
  };
}

/**
 * Rejects apps and pods that have an image. Callers use this with the process runtime, where Marathon would retry such
 * apps forever.
 * @throws DevclusterError missing / NO_CONTAINERS, which names them
 */
export function assertNoImages(definitions: readonly Definitions[]): void {
  const apps = describeImageUses(definitions);
  if (!apps) return;
  const message = `This cluster runs tasks as processes and has no containers for ${apps}`;
  throw new DevclusterError('missing', 'NO_CONTAINERS', message, {
    hint: `Leave out the image, or ${describeMoveToDocker()}`,
  });
}

/** Lists the apps and pods that have an image, as in `/web (nginx:1)`. Returns '' if there are none. */
export function describeImageUses(definitions: readonly Definitions[]): string {
  const uses = definitions.flatMap(allApps).map(({ id, definition }) => ({ id, image: imagesOf(definition)[0] }));
  return uses.flatMap(({ id, image }) => (image === undefined ? [] : `${id} (${image})`)).join(', ');
}
