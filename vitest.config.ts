import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { deadlineMs } from './test/support/deadline.ts';
import { isolateGit, isolateSettings } from './test/support/isolate-settings.mjs';

// `test:real` pulls the given images with the user's logins, whose credential helpers may need any setting.
if (process.env.DEVCLUSTER_TEST_IMAGES) isolateGit();
else isolateSettings();
process.env.NODE_ENV = 'test';
// With this variable, an error of programming fails a test even where a command would survive it.
process.env.DEVCLUSTER_TEST_STRICT = '1';

/**
 * The order of folders and files. Those of a project stay together, since a worker only keeps its modules if the next file
 * is of the same project. Otherwise long files come first: at the end they would run alone, while cores are idle.
 */
const order = [
  'browser/',
  ...['smoke/', 'conformance/', 'fuzz/', 'unit/'],
  ...['docker/manual.', 'chaos/', 'docker/'],
  ...['real-zookeeper', 'snapshot-faults', 'snapshot-databases', 'node-stops', 'released-outputs', 'mac'].map(
    (name) => `integration/${name}.`,
  ),
  'integration/',
];

class InOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification) => order.findIndex((path) => moduleId.includes(`/test/${path}`));
    const sizeOf = ({ moduleId }: TestSpecification) => statSync(moduleId).size;
    return files.toSorted((a, b) => rankOf(a) - rankOf(b) || sizeOf(b) - sizeOf(a));
  }
}

const shuffleSeed = process.env.DEVCLUSTER_TEST_SHUFFLE;

/** Shuffles the files of each project. A seed gives the same order in every clone, and for any selection of files. */
class Shuffled extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const keyOf = ({ project, moduleId }: TestSpecification) => {
      const path = relative(project.config.root, moduleId);
      return `${project.name} ${createHash('sha256').update(`${shuffleSeed} ${path}`).digest('hex')}`;
    };
    return files.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b), 'en'));
  }
}

const browserWithDocker = 'test/browser/docker-and-target.test.ts';
const clusterTests = { globalSetup: ['test/support/stale-build.ts'] };

/** `npm test` runs the project `main`, without the tests that have a tag; see test/support/test-selections.mjs. */
export default defineConfig({
  test: {
    // Tests often wait for servers and timers, and Vitest alone would give two cores one worker. More workers than these
    // lose more by loading the sources again than they gain.
    maxWorkers: Math.ceil(1.5 * availableParallelism()),
    // Files of a project share the sources' modules, whose loading would take longer than many tests.
    isolate: false,
    // Most code in a test runs too briefly for V8's inlining to repay the time that it takes to compile.
    execArgv: ['--no-turbo-inlining'],
    // A test outlasts its waits, so that a hang fails with the message of the wait.
    testTimeout: 2 * deadlineMs,
    hookTimeout: 2 * deadlineMs,
    sequence: shuffleSeed
      ? { sequencer: Shuffled, shuffle: { tests: true }, seed: Number(shuffleSeed) }
      : { sequencer: InOrder },
    expect: { poll: { timeout: deadlineMs } },
    // Only code that runs in the tests' own processes is counted, not that of spawned commands and nodes.
    coverage: { include: ['src/**/*.ts', '{servers,common}/*/src/**/*.ts'], reporter: ['text-summary', 'html'] },
    tags: [
      { name: 'extended', description: 'Needs only Node.js, but costs too much for `npm test`' },
      { name: 'slow', description: "Takes many seconds, or needs another project's server" },
      { name: 'release', description: 'A long scenario or a repetition, which CI leaves to `npm run test:release`' },
    ],
    // test/run.mjs sets the variable. Without it Vite loads the modules, as watching and coverage require.
    ...(process.env.DEVCLUSTER_TEST_PRECOMPILED && { runner: 'test/support/precompiled-runner.mjs' }),
    server: { deps: { external: [/precompiled-runner/] } },
    projects: [
      {
        test: {
          name: 'main',
          include: [
            'test/{unit,conformance,fuzz,smoke}/**/*.test.ts',
            '{servers,common}/*/test/{unit,conformance,fuzz}/**/*.test.ts',
          ],
          setupFiles: ['test/support/seed.ts', 'test/support/load-steps.ts'],
        },
      },
      {
        test: {
          ...clusterTests,
          name: 'browser',
          include: ['test/browser/**/*.test.ts'],
          exclude: [browserWithDocker],
        },
      },
      {
        test: {
          ...clusterTests,
          name: 'clusters',
          include: ['test/{integration,docker,chaos}/**/*.test.ts'],
          // Whole clusters wait more than other tests do.
          maxWorkers: 2 * availableParallelism(),
          // Most of these polls run a command, which would keep a core busy at the default interval.
          expect: { poll: { timeout: deadlineMs, interval: 200 } },
          // Each Docker network adds an address to the machine, and Chromium then aborts its waiting requests with
          // ERR_NETWORK_CHANGED. So this project starts when the browser's tests have ended.
          sequence: { groupOrder: 1 },
        },
      },
      // This file has both a browser and a Docker network, so it runs alone.
      {
        test: { ...clusterTests, name: 'browser-docker', include: [browserWithDocker], sequence: { groupOrder: 2 } },
      },
    ],
  },
});
