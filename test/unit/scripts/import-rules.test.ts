import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { skipped } from '../../support/skipped.ts';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const depcruise = join(repository, 'node_modules/.linters/node_modules/.bin/depcruise');

it('reports forbidden imports, also in .tsx files, and cycles through dynamic imports', {
  tags: ['slow'],
  skip: skipped(existsSync(depcruise), 'the import rules', '`npm run check` installs the linters'),
}, async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'import-rules-'));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  const files = {
    'src/console/page.tsx': `import type { A } from '../cluster/a.ts'; export const page = (a: A) => <p>{a}</p>;`,
    'src/cluster/a.ts': 'export type A = string;',
    'src/cli/b.ts': `import '../fixture/c.ts'; import '../features/deploy/d.ts';`,
    'src/fixture/c.ts': `import '../features/deploy/internal/h.ts'; import '../features/unlisted/i.ts';`,
    'src/features/deploy/d.ts': `import '../../cluster/a.ts'; import './internal/h.ts';`,
    'src/features/deploy/internal/h.ts': `import '../../jobs/internal/j.ts';`,
    'src/features/jobs/internal/j.ts': '',
    'src/features/unlisted/i.ts': '',
    'src/support/f.ts': `export const load = () => import('./g.ts');`,
    'src/support/g.ts': `import './f.ts';`,
    'src/features/jobs/e.ts': `import '../deploy/d.ts';`,
  };
  for (const [file, text] of Object.entries(files)) {
    await mkdir(dirname(join(cwd, file)), { recursive: true });
    await writeFile(join(cwd, file), text);
  }
  const { stdout } = await execa(
    depcruise,
    ['src', '--config', join(repository, '.dependency-cruiser.cjs'), '--output-type', 'err'],
    { cwd, reject: false, env: { NO_COLOR: '1' } },
  );
  expect(stdout.match(/(?<=error ).*/g)?.sort()).toEqual([
    'cli-does-not-know-fixture: src/cli/b.ts → src/fixture/c.ts',
    'console-knows-only-what-runs-in-browsers: src/console/page.tsx → src/cluster/a.ts',
    'folder-has-no-place-in-the-order: src/fixture/c.ts → src/features/unlisted/i.ts',
    'internal-files-stay-in-their-feature: src/features/deploy/internal/h.ts → src/features/jobs/internal/j.ts',
    'internal-files-stay-in-their-feature: src/fixture/c.ts → src/features/deploy/internal/h.ts',
    'jobs-imports-downward-only: src/features/jobs/e.ts → src/features/deploy/d.ts',
    expect.stringMatching(/^no-cycles: src\/support\/f\.ts/),
  ]);
});
