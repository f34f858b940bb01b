/** Tells the user what the search of `init --from` has taken, left out and guessed. */

import { maxPrintedItems, type SearchReport } from '../../features/init/search-report.ts';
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

export function printSearchReport({ progress: { note, warn } }: CommandContext, report: SearchReport): void {
  printList(note, 'Definitions:', report.definitions);
  printList(note, 'Left out:', report.leftOut);
  printList(warn, headings.unused, report.unusedDefinitions);
  printList(note, 'Images:', report.images);
  printList(note, headings.unbuilt, report.unbuiltDockerfiles);
  printList(warn, headings.guesses, report.guesses);
  printList(warn, headings.pulled, report.pulledImages);
  printList(warn, headings.spare, report.spareDockerfiles);
  for (const path of report.templateDockerfiles ?? [])
    warn(`${path} is a template; under \`build\`, \`before\` can name the command that fills it in`);
  for (const conflict of report.conflicts ?? []) warn(conflict);
  printList(warn, headings.alternatives, report.alternatives);
  printList(warn, headings.omitted, report.omittedSettings);
  printList(warn, headings.detached, report.detachedDockerfiles);
  printList(warn, headings.missing, report.missingSources);
  for (const warning of report.buildWarnings ?? []) warn(warning);
}

/** Prints each item once, and nothing for an empty list. */
function printList(print: (text: string) => void, heading: string, items: readonly string[] = []): void {
  const lines = [...new Set(items)];
  const rest = lines.length > maxPrintedItems ? [`and ${lines.length - maxPrintedItems} more`] : [];
  if (lines.length > 0) print([heading, ...lines.slice(0, maxPrintedItems), ...rest].join('\n  '));
}
