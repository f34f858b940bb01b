/** Tells the user what the search of `init --from` has taken, left out and guessed. */

import type { Build } from '../../config/types.ts';
import { describeConflict, listAlternatives, listOmittedSettings } from '../../features/init/build-warnings.ts';
import { locateBuild } from '../../features/init/dockerfiles.ts';
import { isOfficialImage, isWellKnownImage } from '../../features/init/names.ts';
import { describeLeftOut, type SearchResult } from '../../features/init/search-repository.ts';
import { formatInline } from '../../features/preflight/findings.ts';
import type { CommandContext } from '../table/spec.ts';

const headings = {
  guesses: 'these values are guesses; check them under `variables`:',
  pulled: 'no Dockerfile fits these images, so they are pulled; if one is yours, add it under `build`:',
  spare: "these Dockerfiles aren't used; to build an app from one, add its line under `build`, with the app's id:",
  alternatives: "other Dockerfiles fit equally well; to use one, replace the app's item under `build`:",
  omitted: "these settings of Compose weren't copied; if a build needs them, add them to its item under `build`:",
  detached:
    "these Dockerfiles copy nothing from the checkout, so your edits won't run unless a base image has ONBUILD:",
  missing:
    "these Dockerfiles copy files that don't exist yet; under `build`, `before` can name the command that makes them:",
  unused: 'these files have definitions too, and count only if you name them or add --build:',
  unbuilt: 'Nothing is built. With --build, `init` matches the apps to these Dockerfiles, so that they run your code:',
};

/** @param build the items for the search's `built`; undefined without `--build` */
export function reportSearch({ progress }: CommandContext, search: SearchResult, build: Build[] | undefined): void {
  const { files, leftOut, built, variables, dockerfiles } = search;
  const { note, warn } = progress;
  printList(note, 'Definitions:', files, ({ path }) => path);
  printList(note, 'Left out:', leftOut, describeLeftOut);
  printList(note, 'Images:', built, ({ dockerfile }, i) => `${build?.[i]?.app} is built from ${dockerfile.path}`);
  printList(note, headings.unbuilt, build ? [] : dockerfiles, ({ path }) => path);
  const guesses = variables.filter(({ origin }) => origin === 'guess');
  printList(warn, headings.guesses, guesses, ({ name, value }) => `${name}: ${formatInline(value)}`);
  if (build) reportPulledImages(warn, search);
  for (const conflict of search.conflicts) warn(describeConflict(conflict));
  const alternatives = built.flatMap((match) => listAlternatives(search.repository, match));
  printList(warn, headings.alternatives, alternatives, String);
  printList(warn, headings.omitted, built.flatMap(listOmittedSettings), String);
  const detached = built.filter(({ dockerfile }) => !dockerfile.readsContext);
  printList(warn, headings.detached, detached, ({ dockerfile }) => dockerfile.path);
  const incomplete = built.filter(({ missing }) => missing.length > 0);
  printList(warn, headings.missing, incomplete, (each) => `${each.dockerfile.path}: ${each.missing.join(', ')}`);
}

/** A vendor's image may be the repository's own, so it is listed too while a Dockerfile is unused. */
function reportPulledImages(
  warn: (text: string) => void,
  { repository, built, pulled, dockerfiles }: SearchResult,
): void {
  const spare = dockerfiles.filter((each) => !each.isTemplate && !built.some(({ dockerfile }) => dockerfile === each));
  const isForeign = spare.length > 0 ? isOfficialImage : isWellKnownImage;
  const unbuilt = pulled.filter(({ image }) => !isForeign(image) && !/^\$\{image\}$/.test(image));
  if (unbuilt.length === 0) return;
  printList(warn, headings.pulled, unbuilt, ({ file, image }) => `${file}: ${image || '(it names no image)'}`);
  printList(warn, headings.spare, spare, (each, i) => {
    const item = i < maxLines && formatInline({ app: 'ID', ...locateBuild(repository, each) });
    return `${each.path}${each.port ? ` (port ${each.port})` : ''}: - ${item}`;
  });
  for (const { path } of dockerfiles.filter(({ isTemplate }) => isTemplate))
    warn(`${path} is a template; under \`build\`, \`before\` can name the command that fills it in`);
}

/** Without a search, `init` names the files that a search would have considered. */
export function reportUnusedFiles(
  { progress }: CommandContext,
  unused: Pick<SearchResult, 'leftOut' | 'dockerfiles'>,
): void {
  printList(progress.warn, headings.unused, unused.leftOut, describeLeftOut);
  printList(progress.note, headings.unbuilt, unused.dockerfiles, ({ path }) => path);
}

const maxLines = 30;

/** Prints nothing for an empty list. */
function printList<T>(
  print: (text: string) => void,
  heading: string,
  items: T[],
  format: (item: T, index: number) => string,
): void {
  const lines = [...new Set(items.map(format))];
  const rest = lines.length > maxLines ? [`and ${lines.length - maxLines} more`] : [];
  if (lines.length > 0) print([heading, ...lines.slice(0, maxLines), ...rest].join('\n  '));
}
