import { join } from 'node:path';

/**
 * The variable with the settings of the current run of tests, as JSON, for workers of runners that have no other way to
 * pass them.
 */
export const runVariable = 'DEVCLUSTER_TEST_RUN';

/** The default folder for reports about failed tests. */
export const defaultArtifacts = join('test-results', 'devcluster');
