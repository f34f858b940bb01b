// npm run check: format, lint, types, import rules, unused exports, command lines in hints, time limits in tests, tests
// that nothing runs, and generated files.
// npm run check:changed: format, lint, types and import rules, for what differs from the last commit.
// npm run lint, npm run typecheck: only that check, for all files.
// npm run format: corrects what the linter can.
import { execFileSync } from 'node:child_process';
import { installLinters, linterPath } from './linters/install.mjs';
import { listPartFolders } from './parts.mjs';
import { root, runSteps } from './steps.mjs';

const [biome, depcruise, knip] = ['biome', 'depcruise', 'knip'].map(linterPath);

// Each further checker repeats much of the others' work, and the other checks use the remaining cores.
const typesOf = (folder, name) =>
  `tsc -p ${folder} --checkers 1 --incremental --tsBuildInfoFile node_modules/.cache/${name}.json`;
const types = [
  typesOf('tsconfig.source.json', 'source-types'),
  typesOf('src/console', 'console-types'),
  typesOf('tsconfig.stop-tasks.json', 'stop-tasks-types'),
].join(' && ');

// The last release's declarations are compared with those that the package would publish.
const declarations = 'node scripts/bundling/types.mjs .tmp/declarations';

const importingFolders = [...listPartFolders(root, 'src'), ...listPartFolders(root, 'test')].join(' ');

export const checks = {
  types,
  lint: `${biome} check .`,
  'public declarations': `${declarations} && ${typesOf('test/released', 'released-types')}`,
  imports: `${depcruise} ${importingFolders} --output-type err-long`,
  'unused exports': `${knip} --include files,exports,types`,
  'command lines': 'node scripts/checks/check-command-lines.mjs',
  'time limits': 'node scripts/checks/check-time-limits.mjs',
  'test selections': 'node scripts/checks/check-test-selections.mjs',
  'generated files': 'node scripts/generate.mjs --check',
};

function checksOfChanges() {
  const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').filter(Boolean);
  const differing = (...args) => git('diff', '--name-only', '--no-renames', '--diff-filter=d', '-z', ...args, 'HEAD');
  const created = git('ls-files', '--others', '--exclude-standard', '-z');
  const files = [...differing(), ...created];
  // A forbidden import or a cycle can only begin in a file whose imports have changed.
  const importing = [...differing('-Gimport|from '), ...created].filter((file) =>
    /^(src|test|servers|common)\/.*\.tsx?$/.test(file),
  );
  const quoted = (paths) => paths.map((path) => `'${path.replaceAll("'", "'\\''")}'`).join(' ');
  const lint = files.includes('biome.json') ? '.' : quoted(files);
  const cruise = files.includes('.dependency-cruiser.cjs') ? importingFolders : quoted(importing);
  return {
    ...(lint && { lint: `${biome} check --no-errors-on-unmatched ${lint}` }),
    types,
    ...(cruise && { imports: `${depcruise} ${cruise} --output-type err-long` }),
  };
}

function selectSteps() {
  if (process.argv.includes('--format')) return { format: `${biome} check --write .` };
  if (process.argv.includes('--lint')) return { lint: checks.lint };
  if (process.argv.includes('--types')) return { types };
  return process.argv.includes('--changed') ? checksOfChanges() : checks;
}

if (import.meta.main) {
  if (!process.argv.includes('--types')) installLinters();
  process.exitCode = (await runSteps(selectSteps())) ? 0 : 1;
}
