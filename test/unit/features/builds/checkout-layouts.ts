// A repository whose app is in a subfolder, for the tests of hooks and worktrees.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { commitAndAddWorktrees } from '../../../support/worktrees.ts';

/** Creates the repository `main` in a temporary folder, to which the paths of `at` and `write` are relative. */
export function createLayout(...worktrees: string[]) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'layout-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const at = (path: string) => join(root, path);
  const write = (path: string, text = path) => {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), text, { mode: 0o755 });
  };
  write('main/.gitignore', 'ignored\n');
  write('main/Dockerfile', 'COPY . .');
  write('main/web/src/code');
  commitAndAddWorktrees(at('main'), ...worktrees);
  return { at, write };
}
