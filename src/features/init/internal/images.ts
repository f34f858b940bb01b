// Matches the images of apps to the Dockerfiles from which the repository builds them.
// An app that runs another service's code is harder to notice than one whose image is pulled, so weak evidence for two
// matches builds nothing. No pattern is written into `build`, since `*` would also replace the images of later apps.
import { basename, dirname } from 'node:path';
import { splitWords } from '#support/text/split-words';
import { groupByEach } from '#support/values/group-by';
import { isObject } from '#support/values/is-object';
import type { Build } from '../../../config/types.ts';
import type { Candidate } from './candidates.ts';
import type { ComposeService } from './compose.ts';
import { type Dockerfile, findJavaOutput, listMissingSources, locateBuild } from './dockerfiles.ts';
import { type KnownBuild, listKnownBuilds } from './known-builds.ts';
import { isOfficialImage, isOnDockerHub, isToolImage, isWellKnownImage, parseImage, toServiceName } from './names.ts';
import type { Repository } from './repository.ts';

/** An app, or a container of a pod, that runs an image. Placeholders are written as `${NAME}`. */
export interface ImageUse {
  file: string;
  app: string;
  container?: string | undefined;
  image: string;
  /** The service's name according to the image, and according to the app. One that is unknown is empty. */
  names: [string, string];
}

export interface ImageMatch {
  use: ImageUse;
  dockerfile: Dockerfile;
  /** The members of an item of `build`. */
  build: Omit<Build, 'app'>;
  /** The sources of `COPY` that the context lacks. They are relative to it, and keep their wildcards. */
  missing: string[];
  /** The service of a Compose file that builds the Dockerfile. */
  service?: ComposeService | undefined;
  /** Whether only circumstances speak for the match, and no name does. */
  isGuess: boolean;
  /** The constant names under which the repository builds the Dockerfile. */
  builtNames: string[];
  /** The other Dockerfiles that fit equally well. */
  alternatives: Dockerfile[];
}

/**
 * The kinds of evidence for a match, from the weakest to the strongest.
 * - `sole`: no other image could be the repository's own, or no other is left.
 * - `similarName`: the Dockerfile's name resembles that of the image or the app.
 * - `folder`: the definition is in the Dockerfile's folder.
 * - `name`: the Dockerfile, its folder or one of its final stages is named after the image or the app.
 * - `service`: a Compose service with that name builds the Dockerfile.
 * - `repository`, `tag`: a Compose file or a script builds the Dockerfile under the image's name, or its name and tag.
 */
const evidence = { none: 0, sole: 1, similarName: 2, folder: 3, name: 4, service: 5, repository: 6, tag: 7 };

interface Option {
  use: ImageUse;
  dockerfile: Dockerfile;
  known?: KnownBuild;
  score: number;
  alternatives?: Dockerfile[];
}

export function listImageUses({ path: file, apps }: Candidate): ImageUse[] {
  // A name that is only a placeholder, such as `${API_IMAGE}`, still says which service it is.
  const toName = (text: string) => toServiceName(text.replace(/\$\{[^}]*\}/g, ' ')) || toServiceName(text);
  return apps.flatMap(({ id: app, definition }) =>
    (Array.isArray(definition.containers) ? definition.containers : [undefined]).flatMap((member): ImageUse[] => {
      // A deployment script may add the image, which then counts as empty.
      const docker = definition.container?.docker;
      const image = member ? member.image?.id : isObject(docker) && (docker.image ?? '');
      if (typeof image !== 'string') return [];
      const container = member && String(member.name);
      return [
        {
          file,
          app,
          container,
          image,
          names: [toName(parseImage(image).name), toName(container ?? basename(app))],
        },
      ];
    }),
  );
}

export function matchImages(
  repository: Repository,
  uses: ImageUse[],
  dockerfiles: Dockerfile[],
  services: readonly ComposeService[],
): ImageMatch[] {
  const buildsOf = Map.groupBy(listKnownBuilds(repository, services), ({ dockerfile }) => dockerfile);
  const baseImages = new Set(dockerfiles.flatMap(({ bases }) => bases));
  const ownUses = new Set(uses.filter(({ image }) => !isWellKnownImage(image) && !baseImages.has(image)));
  const mainUses = omitSidecars([...ownUses]);
  const isSole = (use: ImageUse) => mainUses.every((other) => hasSameImage(use, other));
  const soleUses = new Set(mainUses.filter(isSole));
  const listOptions = (use: ImageUse, dockerfile: Dockerfile): Option[] => {
    const builds = buildsOf.get(dockerfile.path) ?? [];
    const known = builds.map((build) => ({ use, dockerfile, known: build, score: scoreKnownBuild(use, build) }));
    const score = scoreLocation(use, dockerfile, ownUses.has(use), soleUses.has(use));
    // In a submodule, the best location counts less than the worst one in the repository itself.
    return [...known, { use, dockerfile, score: repository.isInSubmodule(dockerfile.path) ? score / 10 : score }];
  };
  // Among equals, a Dockerfile that the repository builds wins.
  const rankOf = ({ score, dockerfile }: Option) =>
    -1e6 * score + 2 * dockerfile.rank + Number(!buildsOf.has(dockerfile.path));
  const findNamesakes = createNamesakeFinder(dockerfiles, buildsOf);
  const chosen = uses.flatMap((use) => {
    const scoreAll = (files: Dockerfile[]) =>
      files.flatMap((each) => listOptions(use, each)).filter(({ score }) => score > evidence.none);
    // Only an image that no name matches has to be compared with every Dockerfile.
    const named = scoreAll(findNamesakes(use));
    const options = named.some(({ score }) => score >= evidence.name) ? named : scoreAll(dockerfiles);
    const [best, ...others] = options.sort((a, b) => rankOf(a) - rankOf(b));
    const ties = others.filter((each) => each.dockerfile !== best?.dockerfile && rankOf(each) === rankOf(best!));
    const alternatives = [...new Set(ties.map(({ dockerfile }) => dockerfile))];
    return best && !(ties.length > 0 && best.score < evidence.folder) ? [{ ...best, alternatives }] : [];
  });
  const claims = Map.groupBy(chosen, ({ dockerfile }) => dockerfile);
  const matched = chosen.filter(
    (option) => !claims.get(option.dockerfile)!.some((other) => isContestedBy(option, other)),
  );
  const ownDockerfiles = dockerfiles.filter(({ path }) => !repository.isInSubmodule(path));
  return [...matched, ...matchLast(mainUses, ownDockerfiles, matched)].map((option) =>
    toMatch(repository, option, buildsOf.get(option.dockerfile.path) ?? []),
  );
}

/** Indexes the Dockerfiles by every name that can give `evidence.name` or more. The results keep their order. */
function createNamesakeFinder(
  dockerfiles: Dockerfile[],
  buildsOf: Map<string, KnownBuild[]>,
): (use: ImageUse) => Dockerfile[] {
  const index = groupByEach(dockerfiles.keys(), (i) => {
    const { path, names, finalStages } = dockerfiles[i]!;
    const builds = buildsOf.get(path) ?? [];
    const services = [...finalStages, ...builds.flatMap(({ service }) => service?.name ?? [])];
    const imageNames = builds.flatMap(({ images }) => images).map((image) => parseImage(image).name);
    return [...names, basename(dirname(path)), ...imageNames, ...services.map((name) => toServiceName(name) || name)];
  });
  return ({ names, image }) => {
    const positions = new Set([...names, parseImage(image).name].flatMap((name) => index.get(name) ?? []));
    return [...positions].sort((a, b) => a - b).map((i) => dockerfiles[i]!);
  };
}

/** If one image is left in the namespace of the matched ones, it takes the last plain Dockerfile. */
function matchLast(uses: ImageUse[], dockerfiles: Dockerfile[], matched: Option[]): Option[] {
  const namespaces = matched.map(({ use }) => parseImage(use.image).namespace);
  const left = uses.filter(
    (use) => namespaces.includes(parseImage(use.image).namespace) && !matched.some((each) => each.use === use),
  );
  const [last, ...others] = dockerfiles.filter((each) => !matched.some(({ dockerfile }) => dockerfile === each));
  if (!last || others.length > 0 || !left.every((use) => hasSameImage(use, left[0]!))) return [];
  const folder = basename(dirname(last.path));
  const isForOtherUse =
    basename(last.path) !== 'Dockerfile' || isWellKnownImage(folder) || /^(base|build(er)?|ci)$/.test(folder);
  return isForOtherUse ? [] : left.map((use) => ({ use, dockerfile: last, score: evidence.sole }));
}

/** A namespace with a domain, a port or a variable isn't an account on Docker Hub. */
const signOfPrivateRegistry = /[.:$]/;

/** Leaves out the images that are probably another project's, beside one that is more likely the repository's own. */
function omitSidecars(uses: ImageUse[]): ImageUse[] {
  const namespaces = [...new Set(uses.flatMap(({ image }) => (isToolImage(image) ? [] : parseImage(image).namespace)))];
  const isSidecar = (image: string) =>
    isOnDockerHub(image) &&
    namespaces.some(
      (other) => other !== parseImage(image).namespace && (isToolImage(image) || signOfPrivateRegistry.test(other)),
    );
  return uses.filter(({ image }) => !isSidecar(image));
}

/** An image may have another name in each stage, such as `api` and `api-dev`. */
const hasSameImage = (a: ImageUse, b: ImageUse) =>
  parseImage(a.image).name === parseImage(b.image).name || (a.names[0] !== '' && a.names[0] === b.names[0]);

/** Returns the stage for an image, in a Dockerfile that builds several. */
const findTarget = ({ names }: ImageUse, { finalStages }: Dockerfile) =>
  finalStages.length > 1 ? finalStages.find((stage) => names.includes(toServiceName(stage) || stage)) : undefined;

/** Weak evidence doesn't give one Dockerfile to different images. */
function isContestedBy({ use, score }: Option, other: Option): boolean {
  if (score >= evidence.name || other.score < score) return false;
  return !hasSameImage(use, other.use);
}

function scoreKnownBuild(use: ImageUse, { images, service }: KnownBuild): number {
  const own = parseImage(use.image);
  const namesakes = images.map(parseImage).filter(({ name }) => name === own.name && !name.includes('$'));
  if (isOfficialImage(use.image)) return images.includes(use.image) ? evidence.tag : evidence.none;
  if (namesakes.length > 0) return namesakes.some(({ tag }) => tag === own.tag) ? evidence.tag : evidence.repository;
  const isService = service && use.names.includes(toServiceName(service.name) || service.name);
  return isService && !isWellKnownImage(use.image) ? evidence.service : evidence.none;
}

function scoreLocation(use: ImageUse, dockerfile: Dockerfile, isOwn: boolean, isSole: boolean): number {
  const { path, bases, folder, names } = dockerfile;
  if (isOfficialImage(use.image) || bases.includes(use.image)) return evidence.none;
  const image = parseImage(use.image).name;
  // An app named after its project may still run a database.
  const appNames = use.names.slice(0, isOwn ? 2 : 1).filter(Boolean);
  if (appNames.some((name) => names.includes(name)) || basename(dirname(path)) === image) return evidence.name;
  const extendsImage = bases.some((base) => parseImage(base).name === image);
  if (!isOwn && !extendsImage) return evidence.none;
  if (findTarget(use, dockerfile)) return evidence.name;
  if (folder !== '.' && use.file.startsWith(`${folder}/`)) return evidence.folder;
  const contains = (a: string, b: string) => `-${a}-`.includes(`-${b}-`);
  const isSimilar = appNames.some((name) => contains(name, names[0]!) || contains(names[0]!, name));
  // Several services may share an image's name, and differ in its tag.
  const isInTag = splitWords(parseImage(use.image).tag).includes(names[0]!);
  // Every service of a project may have the project's name in its own, so that says less than a subfolder's name.
  if ((isSimilar || isInTag) && (folder !== '.' || names.length > 1)) return evidence.similarName;
  return isSole || isSimilar || extendsImage ? evidence.sole : evidence.none;
}

/** @param builds all builds of the same Dockerfile, whose stages may be for another purpose, such as tests */
function toMatch(repository: Repository, option: Option, builds: KnownBuild[]): ImageMatch {
  const { use, dockerfile, known, score, alternatives = [] } = option;
  const [usual] = builds;
  const location = locateBuild(repository, dockerfile, (known ?? usual)?.context);
  const output = dockerfile.needsJarFile && findJavaOutput(repository, location.context);
  const args = { ...(output && { JAR_FILE: `${output}/*.jar` }), ...(known ?? usual)?.args };
  const target = known?.target ?? findTarget(use, dockerfile);
  const build = { ...location, ...(Object.keys(args).length > 0 && { args }), ...(target && { target }) };
  // Several services may build one Dockerfile, such as a web server and its worker.
  const services = [known, ...builds].flatMap((each) => each?.service ?? []);
  const service = services.find(({ name }) => toServiceName(name) === use.names[1]) ?? services[0];
  const missing = listMissingSources(repository, dockerfile, build);
  const names = new Set(builds.flatMap(({ images }) => images).map((image) => parseImage(image).name));
  const builtNames = [...names].filter((name) => /^[\w.-]+$/.test(name));
  return { use, dockerfile, build, missing, service, isGuess: score < evidence.name, builtNames, alternatives };
}
