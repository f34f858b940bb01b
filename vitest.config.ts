import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const cores = availableParallelism();

// With this variable, Node.js parses all trusted certificates at each start, which takes longer than most commands. No
// test contacts a server outside of this machine.
delete process.env.NODE_EXTRA_CA_CERTS;

/** Vitest sorts projects by their names. Those with the longest files would come last, and run alone. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const isLongest = ({ project }: TestSpecification) => ['meet', 'browser', 'smoke'].includes(project.name);
    return [...sorted.filter(isLongest), ...sorted.filter((file) => !isLongest(file))];
  }
}

/** `npm test` runs the first four projects, without the tests that are tagged `slow`; see test/run.mjs. */
export default defineConfig({
  test: {
    // Most tests wait for servers and timers for most of their time. Vitest alone would give two cores one worker.
    maxWorkers: 2 * cores,
    // Files in one process share the sources' modules, whose loading would take more time than the tests.
    isolate: false,
    // These end a wait that is in vain, also on a busy machine. What is too slow, the benches tell.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    sequence: { sequencer: LongestFirst },
    expect: { poll: { timeout: 30_000 } },
    tags: [{ name: 'slow', description: "Takes many seconds, or needs another project's server" }],
    projects: [
      ...['unit', 'conformance', 'fuzz'].map((name) => ({
        extends: true as const,
        test: { name, include: [`test/${name}/**/*.test.ts`], setupFiles: ['test/support/seed.ts'] },
      })),
      // The others run whole clusters from what `npm run build` made.
      { extends: true, test: { name: 'smoke', include: ['test/smoke/**/*.test.ts'], testTimeout: 180_000 } },
      { extends: true, test: { name: 'browser', include: ['test/browser/**/*.test.ts'], isolate: true } },
      // The machine's cores are their limit, but for what they wait.
      ...['integration', 'docker', 'meet'].map((name) => ({
        extends: true as const,
        test: {
          name,
          include: [`test/${name}/**/*.test.ts`],
          isolate: true,
          maxWorkers: cores + 1,
          testTimeout: 180_000,
          hookTimeout: 180_000,
          sequence: { groupOrder: 1 },
        },
      })),
    ],
  },
});
