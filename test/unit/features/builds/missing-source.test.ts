import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ImageSource } from '../../../../src/features/builds/image.ts';
import { explainMissingSource } from '../../../../src/features/builds/internal/missing-source.ts';
import { createRepository, type Files } from '../../cli/init-repository.ts';

/** Each function returns what a builder says of a source. The messages are those of Docker 28.5. */
const builders = {
  BuildKit: (path: string) => [
    path.includes('*')
      ? `ERROR: failed to build: failed to solve: lstat /${path.split('/')[0]}: no such file or directory`
      : `ERROR: failed to build: failed to solve: failed to compute cache key: failed to calculate checksum of ref a::b: "/${path.replace(/\/$/, '')}": not found`,
  ],
  classic: (path: string) => [
    `Step 3/3 : COPY ${path} /app/`,
    path.includes('*')
      ? 'COPY failed: no source files were specified'
      : `COPY failed: file not found in build context or excluded by .dockerignore: stat ${path}: file does not exist`,
  ],
};

describe.each(Object.entries(builders))('the hint after a failed COPY of %s', (builder, formatError) => {
  async function explain(path: string, files: Files = {}, settings: Partial<ImageSource> = {}) {
    // The first stage isn't built, so its missing sources aren't the cause.
    const Dockerfile = `FROM a\nCOPY coverage coverage/*.xml /\nFROM b\nCOPY ["${path}", "/app/"]\n`;
    const folder = await createRepository({ Dockerfile, '.gitignore': 'dist/\r\n\r\n*.jar\ncoverage\n', ...files });
    execFileSync('git', ['init', '-q'], { cwd: folder });
    return explainMissingSource({ folder, dockerfile: join(folder, 'Dockerfile'), ...settings }, formatError(path));
  }

  it.each(['dist', 'dist/', 'dist/my app.js', 'target/*.jar'])('says to build %s, which git ignores', async (path) => {
    const hint = await explain(path);
    expect(hint).toContain(
      `has no ${path.replace(/\/$/, '')}. git ignores it, so it has to be built first. Set \`before\``,
    );
    expect(hint).not.toMatch(/Dockerfile|dockerignore/);
  });

  it("says that an existing `before` command hasn't created the path", async () => {
    expect(await explain('dist', {}, { before: 'make' })).toContain("`before` command hasn't created it");
  });

  it.each(['dist', 'dist/a.js', 'dist/*.js'])('names .dockerignore if it excludes %s', async (path) => {
    const hint = await explain(
      path,
      { '.dockerignore': 'dist', 'dist/a.js': '' },
      { findProposal: () => 'Uncomment.' },
    );
    expect(hint).toMatch(/ exists, but \S+\/\.dockerignore keeps it from Docker/);
  });

  it('names both causes if a path that is not built is excluded too', async () => {
    expect(await explain('dist', { '.dockerignore': 'dist' })).toMatch(/`before`.*\.dockerignore excludes it too/);
  });

  it('names the ignore file that the builder reads', async () => {
    const hint = await explain('src', { '.dockerignore': 'src', 'Dockerfile.dockerignore': 'src', 'src/a': '' });
    expect(hint).toContain(builder === 'BuildKit' ? '/Dockerfile.dockerignore' : '/.dockerignore');
  });

  it.each(['scr', 'scr/*.js'])('says to correct the typo %s', async (path) => {
    const hint = await explain(path, { 'src/a.js': '' });
    expect(hint).toContain(`has no ${path}. Correct that path in `);
    expect(hint).not.toMatch(/before|ignore/);
  });

  it("fills in the build's arguments", async () => {
    const files = { Dockerfile: 'FROM a\nARG OUT=src\nCOPY $OUT /\n' };
    expect(await explain('dist', files, { args: { OUT: 'dist' } })).toContain('has no dist. git ignores it');
  });

  it('says nothing of a path in another stage', async () => {
    expect(await explain('dist', { Dockerfile: 'FROM a\nCOPY --from=b dist /\n' })).toBeUndefined();
  });
});
