// Reads a repository's Compose files as Compose does, except that no value comes from the shell or from `.env`.
// `include` isn't followed, and `!reset` and `!override` have no effect.
import { basename, dirname, join } from 'node:path';
import { valueOr } from '#support/errors';
import { isObject } from '#support/values/is-object';
import { readYaml } from '../../../config/yaml.ts';
import { interpolate, unresolved } from '../../builds/interpolate.ts';
import { type Repository, readText } from './repository.ts';

/** A service after merging. A value that can't be resolved is empty, and an image loses such a tag. */
export interface ComposeService {
  name: string;
  image: string | undefined;
  environment: Record<string, string>;
  /** The names of the services in `depends_on` and `links`. */
  dependencies: string[];
  /** The project's other services by each host name that reaches them: name, link alias, container name, network alias. */
  peers: ReadonlyMap<string, ComposeService>;
  settings: Settings;
}

/** Each setting lists its values from all files, in the order of merging. A `context` is relative to the repository. */
type Settings = ReturnType<typeof toSettings>;
type Project = Map<string, Settings>;
type FileReader = (file: string) => Record<string, unknown>;

/** A Compose file for tests builds other images under the same names. */
const composeFile = /(^|\/)((docker-)?compose|fig)(?![^/]*test)[^/]*\.ya?ml$/i;
const defaultNames = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml', 'fig.yml'];
const maxFiles = 200;
const maxFileLength = 128 << 10;
const maxServices = 200;
const maxExtendsDepth = 4;

/**
 * Lists the services of each folder's default project first, then those of its other Compose files.
 * @param onUnreadable is called for each file that is invalid or too large
 */
export function listComposeServices(repository: Repository, onUnreadable: (file: string) => void): ComposeService[] {
  const depthOf = (path: string) => path.split('/').length;
  const paths = repository.files.filter((path) => composeFile.test(path)).sort((a, b) => depthOf(a) - depthOf(b));
  const read = createFileReader(repository, onUnreadable);
  return [...Map.groupBy(paths.slice(0, maxFiles), dirname).values()].flatMap((files) => {
    const baseFile = defaultNames.flatMap((name) => files.filter((file) => basename(file) === name))[0] ?? '';
    const override = files.find((file) => baseFile && /compose\.override\.ya?ml$/.test(file)) ?? '';
    const base = readProject(read, baseFile);
    const others = files.filter((file) => file !== baseFile && file !== override);
    const variants = others.flatMap((file) => {
      const own = readProject(read, file);
      return toServices(isOverlay(own, base) ? mergeProjects(base, own) : own).filter(({ name }) => own.has(name));
    });
    return [...toServices(mergeProjects(base, readProject(read, override))), ...variants];
  });
}

const mergeTag = /: +!(override|reset)\b/g;

/** Returns a function that parses each of the repository's own files once. Compose's tags for merging are ignored. */
function createFileReader(repository: Repository, onUnreadable: (file: string) => void): FileReader {
  const documents = new Map<string, unknown>();
  return (file) => {
    if (!documents.has(file) && documents.size < 2 * maxFiles) {
      const text = (repository.files.includes(file) && readText(repository, file)) || '';
      const parse = () => readYaml(text.replace(mergeTag, ':')).asSpelled;
      documents.set(file, text.length <= maxFileLength && valueOr(parse, undefined));
      if (/^\w/m.test(text) && !documents.get(file)) onUnreadable(file);
    }
    const document = toObject(documents.get(file));
    // The first version of the format has the services at the top.
    return toObject(document.services ?? document);
  };
}

function readProject(read: FileReader, file: string): Project {
  const names = Object.keys(read(file)).filter((name) => isObject(read(file)[name]));
  return new Map(names.slice(0, maxServices).map((name) => [name, readService(read, file, name)]));
}

function readService(read: FileReader, file: string, name: string, depth = 0): Settings {
  const service = toObject(read(file)[name]);
  const parent = isObject(service.extends) ? service.extends : { service: service.extends };
  const own = toSettings(file, service);
  if (!parent.service || depth === maxExtendsDepth) return own;
  const parentFile = parent.file ? join(dirname(file), String(parent.file)) : file;
  return mergeSettings(readService(read, parentFile, String(parent.service), depth + 1), own);
}

function toSettings(file: string, service: Record<string, unknown>) {
  const build = isObject(service.build) ? service.build : { context: service.build, dockerfile: service.dockerfile };
  const aliases = Object.values(toObject(service.networks)).flatMap((network) => toObject(network).aliases ?? []);
  return {
    image: toList(service.image),
    defaultContext: service.build ? [dirname(file)] : [],
    context: toList(build.context).map((context) => join(dirname(file), context, '.')),
    dockerfile: toList(build.dockerfile),
    target: toList(build.target),
    platform: [...toList(build.platforms).slice(0, 1), ...toList(service.platform)],
    ssh: toList(build.ssh).map((entry) => entry.split('=')[0]!),
    secrets: [build.secrets]
      .flat()
      .flatMap((secret) => toList(isObject(secret) ? (secret.target ?? secret.source) : secret)),
    args: toAssignments(build.args),
    environment: toAssignments(service.environment),
    mounts: [service.volumes].flat().flatMap((volume) => toList(isObject(volume) ? volume.source : volume)),
    links: [...toList(service.depends_on), ...toList(service.links)],
    hostNames: [...toList(service.container_name), ...toList(aliases)],
  };
}

function mergeSettings(base: Settings | undefined, overlay: Settings): Settings {
  const keys = Object.keys(overlay) as (keyof Settings)[];
  return Object.fromEntries(keys.map((key) => [key, [...(base?.[key] ?? []), ...overlay[key]]])) as Settings;
}

const mergeProjects = (base: Project, overlay: Project): Project =>
  new Map([...base, ...[...overlay].map(([name, own]) => [name, mergeSettings(base.get(name), own)] as const)]);

/** Whether a file only makes sense on top of the base, because it leaves out a context, an image or a dependency. */
function isOverlay(project: Project, base: Project): boolean {
  return [...project].some(([name, { image, defaultContext, context, links }]) => {
    const isComplete = (defaultContext.length > 0 ? context : image).length > 0;
    return (base.has(name) && !isComplete) || links.some((other) => base.has(other) && !project.has(other));
  });
}

function toServices(project: Project): ComposeService[] {
  const services = new Map([...project].map(([name, settings]) => [name, toService(name, settings)]));
  const hosts = [...project].flatMap(([name, { hostNames }]) => [name, ...hostNames].map((host) => [name, host]));
  for (const [name, service] of services) {
    const links = service.settings.links.map((link) => link.split(':'));
    const reachable = [...hosts, ...links].filter(([other = '']) => other !== name && services.has(other));
    service.peers = new Map(reachable.map(([other = '', host = other]) => [host, services.get(other)!]));
  }
  return [...services.values()];
}

const unresolvedImageTag = /:[^/:]*\$\?[^/:]*$/;

function toService(name: string, settings: Settings): ComposeService {
  const toResolved = (value = '') => (value.includes(unresolved) ? '' : value);
  const image = settings.image.at(-1)?.replace(unresolvedImageTag, '');
  const variables = settings.environment.map((assignment) => assignment.split(/=(.*)/s));
  const environment = Object.fromEntries(variables.map(([key, value]) => [key, toResolved(value)]));
  const dependencies = [...new Set(settings.links.map((link) => link.split(':')[0]!))];
  return { name, image: image && toResolved(image), environment, dependencies, peers: new Map(), settings };
}

/** Lists a single value, the items of a list, or the keys of a map, with their variables replaced. */
const toList = (value: unknown): string[] =>
  (isObject(value) ? Object.keys(value) : [value ?? []].flat()).map((item) => interpolate(String(item)));

/** Variables are a map, or a list of `NAME=value`. One without a value would come from the shell. */
const toAssignments = (value: unknown): string[] =>
  toList(isObject(value) ? Object.entries(value).map(([name, text]) => `${name}=${text ?? ''}`) : value);

const toObject = (value: unknown): Record<string, unknown> => (isObject(value) ? value : {});
