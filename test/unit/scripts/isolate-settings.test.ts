/** @module-tag extended */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { skippedWithout } from '../../support/skipped.ts';

const withSettings = join(import.meta.dirname, '../../../.ci/with-settings');
const program = `
  import { execSync } from 'node:child_process';
  import * as isolation from ${JSON.stringify(new URL('../../support/isolate-settings.mjs', import.meta.url))};
  isolation[process.env.ISOLATION ?? 'isolateSettings']();
  execSync(process.argv[1], { stdio: 'inherit' });`;

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-settings-'));
});
afterEach(() => rm(folder, { recursive: true }));

/** Returns what a script prints when the tests of a user with many settings start it. */
function runIsolated(script: string, variables: Record<string, string> = {}): string {
  const args = [withSettings, join(folder, 'home'), process.execPath, '--input-type=module', '-e', program, script];
  const env = { PATH: process.env.PATH, ...variables };
  return execFileSync('bash', args, { cwd: folder, env, encoding: 'utf8', stdio: 'pipe' }).trim();
}

it('runs this test with a temporary home folder', () => {
  expect(homedir()).toContain('devcluster-home-');
});

describe.skipIf(skippedWithout('bash', "a user's settings"))('a program that a test starts', () => {
  it.skipIf(skippedWithout('git', "git's settings")).each(['isolateSettings', 'isolateGit'])(
    "commits without the user's signature, hooks and ignore rules after %s",
    (ISOLATION) => {
      const commit = 'git add . && git -c user.name=t -c user.email=t@localhost commit -qm a';
      const script = `git init -q app && cd app && touch a.log && ${commit} && git log --format=%an --name-only`;
      expect(runIsolated(script, { ISOLATION })).toBe('t\n\na.log');
    },
  );

  it("gets none of the user's variables", () => {
    const printed = runIsolated('env', { UNHEARD_OF: '1', DOCKER_HOST: 'ssh://builder.invalid' });
    expect(printed).not.toMatch(/^(UNHEARD_OF|DOCKER_HOST|DEVCLUSTER_|MARATHON_|XDG_|NODE_|http_proxy)/m);
  });

  it('gets the variables that vary a run', () => {
    const variables = { DEVCLUSTER_TEST_SEED: '7', DOCKER_HOST: 'unix:///own.sock' };
    expect(runIsolated('echo $DEVCLUSTER_TEST_SEED $DOCKER_HOST', variables)).toBe('7 unix:///own.sock');
  });

  it('has the usual umask, and UTC', () => {
    expect(runIsolated('umask; date +%z')).toBe('0022\n+0000');
  });

  it("finds Docker's plugins, but not its settings", async () => {
    await mkdir(join(folder, 'cli-plugins'));
    for (const file of ['config.json', 'cli-plugins/docker-buildx']) await writeFile(join(folder, file), '');
    const printed = runIsolated('cd "$DOCKER_CONFIG" && echo * */*', { DOCKER_CONFIG: folder });
    expect(printed).toBe('cli-plugins cli-plugins/docker-buildx');
  });

  it('leaves no home folder behind', () => {
    expect(existsSync(runIsolated('echo "$HOME"'))).toBe(false);
  });
});
