// Says which tests each command runs, and which build they need. The tags are described in vitest.config.ts.
import { readFileSync } from 'node:fs';

/**
 * @typedef {object} Selection
 * @property {string[]} [projects] The default is all projects of vitest.config.ts.
 * @property {string[]} leftOutTags
 * @property {string} [requiredTag]
 */

/** @type {Record<'quick' | 'extended' | 'ci' | 'release' | 'all', Selection>} */
export const selections = {
  quick: { projects: ['main'], leftOutTags: ['extended', 'slow', 'release'] },
  extended: { projects: ['main'], leftOutTags: ['slow', 'release'] },
  ci: { leftOutTags: ['release'] },
  release: { leftOutTags: [], requiredTag: 'release' },
  all: { leftOutTags: [] },
};

/** Tests of whole clusters also install the package, which needs the library's declarations. */
export const packageBuild = 'node scripts/build.mjs && npm run --silent types';

/** Returns the options with which Vitest runs only the selected tests. */
export function toVitestOptions({ projects, leftOutTags, requiredTag }) {
  const tagsFilter = [...leftOutTags.map((tag) => `!${tag}`), ...(requiredTag ? [requiredTag] : [])];
  return { ...(projects && { project: projects }), ...(tagsFilter.length > 0 && { tagsFilter }) };
}

export function includesTest({ leftOutTags, requiredTag }, tags) {
  return !tags.some((tag) => leftOutTags.includes(tag)) && (requiredTag === undefined || tags.includes(requiredTag));
}

/**
 * Finds the files that may have selected tests. Vitest would load a file even if its `@module-tag` leaves out all of
 * its tests. A required tag can't exclude a file, since the file may get the tag from a helper.
 */
export async function findTestFiles(vitest, { leftOutTags }, filters = []) {
  const isWorthLoading = ({ moduleId }) => !readModuleTags(moduleId).some((tag) => leftOutTags.includes(tag));
  return (await vitest.globTestSpecifications(filters)).filter(isWorthLoading);
}

/** Like Vitest, this accepts a module's tag only after the sign of a comment. */
function readModuleTags(file) {
  return [...readFileSync(file, 'utf8').matchAll(/(?:\/\/|\*)\s*@module-tag\s+([\w/-]+)/g)].map(([, tag]) => tag);
}
