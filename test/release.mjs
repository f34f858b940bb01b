// npm run test:release [-- PART…]   what CI leaves out; the parts are scenarios, kubernetes, released, other-node and laptop
//   --report FILE   writes the results there instead of to test-artifacts/release.json, also after Ctrl-C
//   --after FILE    runs only what that report doesn't list as passed or failed; it can be repeated
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { root, runSteps } from '../scripts/steps.mjs';
import { listMissingRequirements } from './laptop/requirements.mjs';
import { exitOnSignals, runInterruptibly } from './released/interruption.mjs';
import { hasEngine } from './released/programs.mjs';
import { listReleases } from './released/releases.mjs';
import { runResumableSteps } from './support/resumable-steps.mjs';
import { formatCounts, readEarlierResults } from './support/test-reports.mjs';
import { packageBuild } from './support/test-selections.mjs';

const hasDocker = await hasEngine();

/** Each part lists its steps. */
const parts = {
  scenarios: () => [{ name: 'scenarios', args: ['test/run.mjs', '--release', '--built'], reportsTests: true }],
  kubernetes: () => [
    {
      name: 'kubernetes',
      args: ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/kubernetes/vitest.config.ts'],
      skipReason: explainKubernetesSkip(),
    },
  ],
  released: () =>
    listReleases().map((version) => ({
      name: `released ${version}`,
      args: ['test/released/run.mjs', version],
      skipReason: hasDocker
        ? undefined
        : 'no Docker engine responds; `npm run test:released` does what it can without one',
    })),
  'other-node': () => [{ name: 'other-node', args: ['test/other-node.mjs'] }],
  laptop: () => [{ name: 'laptop', args: ['test/laptop/run.mjs'], skipReason: explainLaptopSkip() }],
};

/** The test deploys to the cluster of KUBECONFIG, so that variable alone must not start it. */
function explainKubernetesSkip() {
  if (process.env.KUBECONFIG && process.env.DEVCLUSTER_KUBERNETES_LOAD) return undefined;
  return 'it needs KUBECONFIG and DEVCLUSTER_KUBERNETES_LOAD, as test/kubernetes.mjs describes';
}

function explainLaptopSkip() {
  const missing = listMissingRequirements();
  return missing.length > 0 ? `it needs ${missing.join(', and ')}` : undefined;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    report: { type: 'string', default: join(root, 'test-artifacts/release.json') },
    after: { type: 'string', multiple: true, default: [] },
  },
});
const partNames = Object.keys(parts);
const unknown = positionals.find((name) => !partNames.includes(name));
if (unknown !== undefined) {
  console.error(`There is no part '${unknown}'. The parts are ${partNames.join(', ')}.`);
  console.error('To run one file of tests, use `npm run test:all -- FILE`.');
  process.exit(2);
}
const chosen = partNames.filter((name) => positionals.length === 0 || positionals.includes(name));
const earlier = readEarlierResults(values.after);
if (!(await runSteps({ build: packageBuild }))) process.exit(1);

mkdirSync(dirname(values.report), { recursive: true });
exitOnSignals();
await runInterruptibly(async (signal) => {
  const steps = chosen.flatMap((name) => parts[name]());
  const results = await runResumableSteps(steps, { earlier, report: values.report, signal });
  const failures = results.filter(({ state }) => state === 'failed');
  for (const { file, name } of failures) console.log(`✖ ${file ? `${file} > ` : ''}${name}`);
  if (signal.aborted) console.log(`To continue, run the command again with --after ${values.report}`);
  // Whoever names a part relies on it having run.
  const lacksNamedPart = positionals.length > 0 && steps.some(({ skipReason }) => skipReason);
  if (lacksNamedPart) console.log('✖ A part that you have named was skipped.');
  if (failures.length > 0 || lacksNamedPart) process.exitCode ??= 1;
  console.log(formatCounts(results, { hasFailed: lacksNamedPart }));
});
