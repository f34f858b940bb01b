import { test } from 'vitest';
import type { Endpoints } from '../../src/topology/types.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

interface Fixtures {
  /** A workspace for this test alone. Its cluster and files are removed when the test ends. */
  workspace: Workspace;
  /** A running cluster of one node, without sample apps, in the test's workspace. */
  cluster: { name: string; endpoints: Endpoints };
}

/** Vitest's `it` with fixtures, which are only set up for a test that names them: `it('…', async ({ workspace }) => …)`. */
export const it = test.extend<Fixtures>({
  // biome-ignore lint/correctness/noEmptyPattern: Vitest reads a fixture's dependencies from this pattern.
  workspace: async ({}, use) => {
    const workspace = await createWorkspace();
    try {
      await use(workspace);
    } finally {
      await workspace.close();
    }
  },
  cluster: async ({ workspace }, use) => {
    await use(await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json<Fixtures['cluster']>());
  },
});
