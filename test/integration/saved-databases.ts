// Snapshots of the catalog's PostgreSQL and Redis, for clusters of processes and in Docker.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { findProgram } from '../support/find-program.mjs';
import { postgres } from './lost-data.ts';
import type { Shell } from './shell.ts';
import type { Workspace } from './workspace.ts';

export const hasDatabases = postgres !== undefined && ['git', 'redis-server', 'redis-cli'].every(findProgram);

const rowCount = 20_000;

/** Connects from this machine, with the URLs that `devcluster env` prints now. */
async function connect(shell: Shell) {
  const { POSTGRES_URL = '', REDIS_URL = '' } = await shell.run('env', '--json').json<Record<string, string>>();
  const run = (program: string, ...args: string[]) => execFileSync(program, args, { encoding: 'utf8' }).trim();
  return {
    sql: (query: string) => run(`${postgres}/psql`, POSTGRES_URL, '-Atc', query),
    redis: (...command: string[]) => run('redis-cli', '--no-auth-warning', '-u', REDIS_URL, ...command),
  };
}

async function readEverything(shell: Shell): Promise<string[]> {
  const { sql, redis } = await connect(shell);
  return [sql("select count(*), md5(string_agg(note, '' order by id)) from orders"), redis('get', 'cart')];
}

async function dropEverything(shell: Shell): Promise<void> {
  const { sql, redis } = await connect(shell);
  sql('drop table orders');
  redis('flushall');
}

/**
 * Fills both databases, and gets every row back: after `down` and `stop`, from a snapshot, in a second
 * worktree, and on a new cluster from a snapshot and from a file.
 * @param options those of both entries
 */
export async function checkSavedDatabases(workspace: Workspace, options: object = {}): Promise<void> {
  const [mainFolder = '', worktreeFolder = ''] = ['main', 'second'].map((name) => join(workspace.folder, name));
  const catalog = ['postgres', 'redis'].map((entry) => ({ entry, options }));
  const config = { name: workspace.cluster, worktrees: 'separate', nodes: 1, samples: false, parallel: true, catalog };
  mkdirSync(mainFolder);
  writeFileSync(join(mainFolder, 'devcluster.yml'), JSON.stringify(config));
  const git = (...args: string[]) =>
    execFileSync('git', ['-C', mainFolder, '-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args]);
  git('init', '-q');
  git('add', '.');
  git('commit', '-qm', 'first');
  git('worktree', 'add', '-q', worktreeFolder);
  const [main, second] = [mainFolder, worktreeFolder].map((folder) =>
    workspace.with({ folder, env: { DEVCLUSTER_NAME: '' } }),
  ) as [Shell, Shell];

  await main.run('up', '--json').json();
  const { sql, redis } = await connect(main);
  // PostgreSQL empties an unlogged table if it was killed.
  sql(
    `create unlogged table orders as select id, md5(random()::text) as note from generate_series(1, ${rowCount}) as id`,
  );
  redis('set', 'cart', 'three apples');
  const everything = await readEverything(main);
  expect(everything).toEqual([expect.stringContaining(`${rowCount}|`), 'three apples']);
  await main.run('down', '--json').json();
  await main.run('up', '--json').json();
  expect(await readEverything(main)).toEqual(everything);
  await main.run('stop', '/catalog', '--json').json();
  expect(await main.run('apps', '--json').json()).toMatchObject([{ tasksRunning: 0 }, { tasksRunning: 0 }]);
  await main.run('start', '/catalog', '--json').json();
  expect(await readEverything(main)).toEqual(everything);
  await main.run('snapshot', 'save', 'seeded', '--json').json();
  await dropEverything(main);
  await main.run('snapshot', 'restore', 'seeded', '--json').json();
  expect(await readEverything(main)).toEqual(everything);

  const file = join(workspace.folder, 'seed.tar');
  const serverStart = async () => (await connect(main)).sql('select pg_postmaster_start_time()');
  const startedAt = await serverStart();
  try {
    await second.run('up', '--json').json();
    await second.run('snapshot', 'restore', 'seeded', '--json').json();
    expect(await readEverything(second)).toEqual(everything);
    await second.run('snapshot', 'save', '--file', file, '--json').json();
    await dropEverything(second);
  } finally {
    await second.run('down', '--delete-data');
  }
  expect([await readEverything(main), await serverStart()]).toEqual([everything, startedAt]);

  await main.run('down', '--delete-data', '--json').json();
  await main.run('up', '--json').json();
  await main.run('snapshot', 'restore', 'seeded', '--json').json();
  expect(await readEverything(main)).toEqual(everything);
  await dropEverything(main);
  expect(await main.run('snapshot', 'restore', '--file', file, '--json').json()).toMatchObject({ omitted: 0 });
  expect(await readEverything(main)).toEqual(everything);
}
