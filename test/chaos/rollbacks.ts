import { execFileSync, execSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { AppJson } from '#protocols/marathon/types';
import { deadlineMs, deadlineSeconds } from '../support/deadline.ts';
import { skippedWithout } from '../support/skipped.ts';
import { idle, isUp, type Known, most, type Step, small, step } from './known.ts';
import type { User } from './user.ts';

/** Rollbacks of an app that runs from a folder in git. */

const changes = ['files', 'definition', 'files and definition', 'command to one that fails'] as const;
const noGit = skippedWithout('git', 'rollbacks in the random days');

export const rollingBack: fc.Arbitrary<Step> = fc
  .record({ change: fc.constantFrom(...changes), instances: fc.integer({ min: 1, max: most }) })
  .map(({ change, instances }) =>
    step(
      `rollback × ${instances} after changing its ${change}`,
      (known) => isUp(known) && !noGit,
      (known, user) => rollBack(known, user, change, instances),
    ),
  );

async function rollBack(known: Known, user: User, change: (typeof changes)[number], instances: number): Promise<void> {
  const name = `source-${++known.changes}`;
  const [id, cwd] = [`/${name}`, join(user.workspace.folder, name)];
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], { cwd, encoding: 'utf8' });
  const commit = (code: string, word: string, end = idle) => {
    const cmd = `echo $(cat {{folder}}/code) $WORD > answer && ${end}`;
    writeFileSync(join(cwd, 'app.json'), JSON.stringify({ ...small, id, instances, cmd, env: { WORD: word } }));
    writeFileSync(join(cwd, 'code'), code);
    git('add', '.');
    git('commit', '-qm', code);
    return join(name, 'app.json');
  };
  mkdirSync(cwd);
  git('init', '-q');
  await user.does('deploy', commit('old', 'one'));
  if (change === 'command to one that fails')
    for (const end of ['exit 1', 'exit 2']) await user.fails(7, 'deploy', commit('old', 'one', end));
  else
    await user.does('deploy', commit(/files/.test(change) ? 'new' : 'old', /definition/.test(change) ? 'two' : 'one'));
  if (change === 'files') {
    const { stderr } = await user.fails(7, 'rollback', id);
    execSync(/`(git .*?)`/.exec(stderr)?.[1] ?? 'false', { stdio: 'ignore' });
  }

  const { stderr } = await user.does('rollback', id, '--timeout', deadlineSeconds);
  const reported = /back to (\S+Z)/.exec(stderr)?.[1];
  const { env } = await user.asks<AppJson>('MARATHON_URL', `/v2/apps${id}/versions/${reported}`, deadlineMs);
  const [current] = await user.workspace.run('history', id, '--json').json<{ commit: string }[]>();
  const { stdout: answer } = await user.does('exec', id, '--', 'cat', 'answer');
  expect(answer.trim(), 'the answer of the reported version').toBe(`${git('show', `${current?.commit}:code`)} one`);
  expect(env?.WORD).toBe('one');
  if (!answer.startsWith('old')) expect(stderr).toContain('only the definition is restored');
  await user.does('remove', id, '--yes');
}
