// Constants that `devcluster run` and the test library share. Test runs themselves are in
// `fixture/runners/test-run.ts`.
import { join } from 'node:path';

/**
 * The environment variable through which workers find their test run. `devcluster run` and `startRun()` set it to a
 * `TestRun` as JSON, and `joinCluster()` reads it.
 */
export const runVariable = 'DEVCLUSTER_TEST_RUN';

/** The default folder for reports about failed tests. */
export const defaultArtifacts = join('test-results', 'devcluster');
