import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const cores = availableParallelism();

// With this variable, Node.js parses all trusted certificates at each start, which takes longer than most commands. No
// test contacts a server outside of this machine.
delete process.env.NODE_EXTRA_CA_CERTS;

/** Files in these folders take longest; at the end they would run alone, while cores are idle. */
const longestFirst = ['meet', 'browser', 'smoke', 'conformance'];

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification) => {
      const rank = longestFirst.findIndex((folder) => moduleId.includes(`/test/${folder}/`));
      return rank < 0 ? longestFirst.length : rank;
    };
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}

/** `npm test` runs the project `main`, without the tests that are tagged `slow`; see test/run.mjs. */
export default defineConfig({
  test: {
    // Most tests wait for servers and timers for most of their time. Vitest alone would give two cores one worker.
    maxWorkers: 2 * cores,
    // These end a wait that is in vain, also on a busy machine. What is too slow, the benches tell.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    sequence: { sequencer: LongestFirst },
    expect: { poll: { timeout: 30_000 } },
    tags: [{ name: 'slow', description: "Takes many seconds, or needs another project's server" }],
    projects: [
      {
        extends: true,
        test: {
          name: 'main',
          include: ['test/{unit,conformance,fuzz,smoke}/**/*.test.ts'],
          // One project without isolation shares the sources' modules, whose loading would take longer than the tests.
          isolate: false,
          setupFiles: ['test/support/seed.ts'],
        },
      },
      { extends: true, test: { name: 'browser', include: ['test/browser/**/*.test.ts'] } },
      // The machine's cores are their limit, but for what they wait.
      ...['integration', 'docker', 'meet'].map((name) => ({
        extends: true as const,
        test: {
          name,
          include: [`test/${name}/**/*.test.ts`],
          maxWorkers: cores + 1,
          testTimeout: 180_000,
          hookTimeout: 180_000,
          sequence: { groupOrder: 1 },
        },
      })),
    ],
  },
});
