/**
 * Where this version differs from a release on purpose, by the release's commit and the scenario's title. An entry has
 * the lines that the comparison prints, and the reason why the release's result was wrong:
 *
 *     build: [{ differences: ['deploy # after git fetch: tasks./built is "kept", was "replaced"'], reason: '…' }]
 *
 * The comparison fails if an entry has no reason, or if one of its differences doesn't occur.
 */
export const intendedDifferences = {
  '7e7b80a': {},
};
