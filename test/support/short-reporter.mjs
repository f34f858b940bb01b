import { DefaultReporter } from 'vitest/node';

/** What `skipped` in skipped.ts prints. */
const skipLine = /^skipped: (?<tests>.+?) \((?<reason>.+)\)$/gm;

/** Prints failures in full, and otherwise only progress on a terminal, the counts, and one line for each reason to skip. */
export class ShortReporter extends DefaultReporter {
  /** @type {Map<string, Set<string>>} */
  skips = new Map();

  constructor() {
    super({ silent: 'passed-only' });
  }

  onUserConsoleLog(log, state) {
    for (const { groups } of log.content.matchAll(skipLine))
      this.skips.set(groups.reason, (this.skips.get(groups.reason) ?? new Set()).add(groups.tests));
    super.onUserConsoleLog(log, state);
  }

  printTestModule(module) {
    if (module.state() === 'failed') super.printTestModule(module);
  }

  printTestCase(moduleState, test) {
    if (test.result().state === 'failed') super.printTestCase(moduleState, test);
  }

  onTestRunEnd(modules, errors, reason) {
    super.onTestRunEnd(modules, errors, reason);
    if (this.ctx.config.tagsFilter?.length > 0) {
      const slow = modules
        .flatMap((module) => [...module.children.allTests()])
        .filter(({ tags }) => tags.includes('slow'));
      this.log(
        `Left to \`npm run test:all\`: the slow checks, ${slow.length} slow tests, and those of whole clusters, Docker and browsers`,
      );
    }
    for (const [why, tests] of [...this.skips].sort()) this.log(`Skipped, ${why}: ${[...tests].join('; ')}`);
  }
}
