import { type Build, describeBuild, thisBuild } from '../support/build.ts';
import { adaptCommands } from '../support/command-lines.ts';

/**
 * A running node whose program isn't that of this build.
 *
 * - `first`: of release 57d14b0, whose nodes can't work together with later ones
 * - `older`, `newer`: it works together with the nodes of this build
 */
export interface OtherProgram {
  age: 'first' | 'older' | 'newer';
  /** Undefined for nodes of the first two releases, which don't name theirs. */
  build?: Build | undefined;
}

/** @returns undefined if the node runs the program of this build */
export function compareProgram(build: Build | undefined, own = thisBuild()): OtherProgram | undefined {
  if (!build) return { age: 'older' };
  if (build.nodes === own.nodes) return undefined;
  return { age: build.time > own.time ? 'newer' : 'older', build };
}

/** For a node that can't be asked: only the settings of the first release have no `access`. */
export function programOfUnitFile(settings: object): OtherProgram | undefined {
  return 'access' in settings ? undefined : { age: 'first' };
}

/** What a status says about such a node. */
export function describeOther({ age, build }: OtherProgram): string {
  const program = build ? adaptCommands`devcluster ${describeBuild(build)}` : 'an earlier devcluster';
  if (age === 'newer') return `it runs ${program}, which is newer than this one`;
  return adaptCommands`it runs ${program}; \`devcluster up\` replaces it by ${describeBuild(thisBuild())}`;
}
