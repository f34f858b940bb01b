// Describes what the search of `init --from` has taken, left out and guessed.
import { formatInline } from '../preflight/findings.ts';
import { describeConflict, listAlternatives, listOmittedSettings } from './internal/build-warnings.ts';
import { locateBuild } from './internal/dockerfiles.ts';
import { isOfficialImage, isWellKnownImage } from './internal/names.ts';
import { describeLeftOut, type SearchResult } from './search-repository.ts';

type ListName =
  | 'definitions'
  | 'leftOut'
  | 'unusedDefinitions'
  | 'images'
  | 'unbuiltDockerfiles'
  | 'guesses'
  | 'pulledImages'
  | 'spareDockerfiles'
  | 'templateDockerfiles'
  | 'conflicts'
  | 'alternatives'
  | 'omittedSettings'
  | 'detachedDockerfiles'
  | 'missingSources'
  | 'buildWarnings';

/** Each list has one text for each of its items. */
export type SearchReport = Partial<Record<ListName, string[]>>;

/** A longer list is printed only up to this item. */
export const maxPrintedItems = 30;

/** @param build whether the search has matched the apps to Dockerfiles */
export function describeSearch(search: SearchResult, build: boolean): SearchReport {
  const { repository, files, leftOut, built, variables, dockerfiles, conflicts } = search;
  const guesses = variables.filter(({ origin }) => origin === 'guess');
  const detached = built.filter(({ dockerfile }) => !dockerfile.readsContext);
  const incomplete = built.filter(({ missing }) => missing.length > 0);
  return {
    definitions: files.map(({ path }) => path),
    leftOut: leftOut.map(describeLeftOut),
    images: built.map(({ use, dockerfile }) => `${use.app} is built from ${dockerfile.path}`),
    guesses: guesses.map(({ name, value }) => `${name}: ${formatInline(value)}`),
    ...(build ? describePulledImages(search) : { unbuiltDockerfiles: dockerfiles.map(({ path }) => path) }),
    conflicts: conflicts.map(describeConflict),
    alternatives: built.flatMap((match) => listAlternatives(repository, match)),
    omittedSettings: built.flatMap(listOmittedSettings),
    detachedDockerfiles: detached.map(({ dockerfile }) => dockerfile.path),
    missingSources: incomplete.map(({ dockerfile, missing }) => `${dockerfile.path}: ${missing.join(', ')}`),
  };
}

/** The search spells devcluster's own `{{image}}` like this. */
const imagePlaceholder = `\${image}`;

/** A vendor's image may be the repository's own, so it is listed too while a Dockerfile is unused. */
function describePulledImages({ repository, built, pulled, dockerfiles }: SearchResult): SearchReport {
  const spare = dockerfiles.filter((each) => !each.isTemplate && !built.some(({ dockerfile }) => dockerfile === each));
  const isForeign = spare.length > 0 ? isOfficialImage : isWellKnownImage;
  const unbuilt = pulled.filter(({ image }) => !isForeign(image) && image !== imagePlaceholder);
  if (unbuilt.length === 0) return {};
  return {
    pulledImages: unbuilt.map(({ file, image }) => `${file}: ${image || '(it names no image)'}`),
    spareDockerfiles: spare.map((each, i) => {
      // Finding a context is slow, so it is skipped for the items that are only counted.
      if (i >= maxPrintedItems) return each.path;
      const item = formatInline({ app: 'ID', ...locateBuild(repository, each) });
      return `${each.path}${each.port ? ` (port ${each.port})` : ''}: - ${item}`;
    }),
    templateDockerfiles: dockerfiles.filter(({ isTemplate }) => isTemplate).map(({ path }) => path),
  };
}

/** Without a search, `init` names the files that a search would have considered. */
export function describeUnusedFiles({
  leftOut,
  dockerfiles,
}: Pick<SearchResult, 'leftOut' | 'dockerfiles'>): SearchReport {
  return { unusedDefinitions: leftOut.map(describeLeftOut), unbuiltDockerfiles: dockerfiles.map(({ path }) => path) };
}
