import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';

const repository = fileURLToPath(new URL('../../..', import.meta.url));

it('reports forbidden imports, also in .tsx files, and cycles through dynamic imports', {
  tags: ['slow'],
}, async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'import-rules-'));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  const files = {
    'src/console/page.tsx': `import type { A } from '../cluster/a.ts'; export const page = (a: A) => <p>{a}</p>;`,
    'src/cluster/a.ts': 'export type A = string;',
    'src/cli/b.ts': `import '../fixture/c.ts'; import '../operations/d.ts';`,
    'src/fixture/c.ts': `import '../operations/d.ts';`,
    'src/operations/d.ts': `import '../cluster/a.ts';`,
    'src/support/f.ts': `export const load = () => import('./g.ts');`,
    'src/support/g.ts': `import './f.ts';`,
    'src/apps/e.ts': `import '../operations/d.ts';`,
  };
  for (const [file, text] of Object.entries(files)) {
    await mkdir(dirname(join(cwd, file)), { recursive: true });
    await writeFile(join(cwd, file), text);
  }
  const { stdout } = await execa(
    join(repository, 'node_modules/.bin/depcruise'),
    ['src', '--config', join(repository, '.dependency-cruiser.cjs'), '--output-type', 'err'],
    { cwd, reject: false, env: { NO_COLOR: '1' } },
  );
  expect(stdout.match(/(?<=error ).*/g)?.sort()).toEqual([
    'apps-imports-downward-only: src/apps/e.ts → src/operations/d.ts',
    'cli-does-not-know-fixture: src/cli/b.ts → src/fixture/c.ts',
    'console-knows-only-what-runs-in-browsers: src/console/page.tsx → src/cluster/a.ts',
    expect.stringMatching(/^no-cycles: src\/support\/f\.ts/),
  ]);
});
