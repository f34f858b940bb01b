import { existsSync, readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { removeApps } from './cleanup.ts';
import { createHealthChecks } from './health-checks.ts';
import type { Result } from './shell.ts';
import type { Workspace } from './workspace.ts';

/** The ways to lose a PostgreSQL's data by mistake, for clusters of processes and in Docker. */

const versions = '/usr/lib/postgresql';
export const postgres = existsSync(versions)
  ? readdirSync(versions)
      .map((version) => join(versions, version, 'bin'))
      .find((folder) => ['postgres', 'psql'].every((name) => existsSync(join(folder, name))))
  : undefined;

/** Runs the first command of devcluster in a text that matches. */
export async function follow(workspace: Workspace, { stdout, stderr }: Result, command: RegExp): Promise<Result> {
  const commands = [...`${stdout}${stderr}`.matchAll(/devcluster(?:\.js)? ([^`'\n#]+?) *(?:[`'#]|$)/gm)].map(
    ([, words = '']) => words,
  );
  const found = commands.find((words) => command.test(words));
  expect(found, `${stdout}${stderr}`).toBeDefined();
  const result = await workspace.run(...found!.split(' '));
  expect(result.code, result.stderr).toBe(0);
  return result;
}

interface Setting {
  workspace(): Workspace;
  /** A command that sets `as` to the prefix for a user that PostgreSQL accepts. */
  prepare: string;
  /** The container with this persistent volume. */
  container(volume: object): object;
}

const small = { cpus: 0.1, mem: 64 };
const web = { ...small, id: 'web', cmd: 'exec sleep 100000', healthChecks: createHealthChecks() };

function database({ prepare, container }: Setting, node: string) {
  const cmd = `${prepare}
    [ -d data/db ] || { rm -rf data/new; $as ${postgres}/initdb -N -U test --locale=C -D data/new && mv data/new data/db; }
    echo 'host all all samehost trust' >> data/db/pg_hba.conf
    exec $as ${postgres}/postgres -D data/db -h $HOST -p $PORT0 -k '' -F`;
  const volume = { containerPath: 'data', mode: 'RW', persistent: { size: 100 } };
  const healthChecks = [{ protocol: 'MESOS_TCP', delaySeconds: 0, intervalSeconds: 1 }];
  return {
    ...small,
    id: 'db',
    role: 'gr',
    cmd,
    healthChecks,
    constraints: [['node', 'IS', node]],
    container: container(volume),
  };
}

/** Starts a cluster of two nodes. Each test begins with a database on the first, whose row it has to bring back. */
export function testLostData(setting: Setting): void {
  const run = (...args: string[]) => setting.workspace().run(...args);
  const write = (name: string, value: object) =>
    writeFile(join(setting.workspace().folder, name), JSON.stringify(value));
  const group = (...apps: object[]) => write('gr.json', { id: '/gr', enforceRole: true, apps });
  const db = (node = 'node-1') => database(setting, node);
  const sql = (query: string) => {
    const psql = `${postgres}/psql -h $HOST -p $PORT0 -U test -At postgres -c`;
    const script = `until ${psql} ''; do sleep 0.2; done; ${psql} "${query}"`;
    return setting.workspace().spawn('exec', '/gr/db', '--', 'sh', '-c', script);
  };
  const seesRows = async () => expect((await sql('select * from notes')).stdout).toBe('precious\n');
  const restores = async (said: Result) => {
    await follow(setting.workspace(), said, /^trash restore \/gr\/db$/);
    await seesRows();
  };

  beforeAll(async () => {
    await group(db(), web);
    await write('devcluster.yml', {
      apps: ['gr.json'],
      samples: false,
      nodes: [{ control: true }, { control: false }],
    });
    await setting.workspace().spawn('up', '--json').json();
  });
  beforeEach(async () => {
    await group(db(), web);
    await run('deploy', 'gr.json', '--force', '--json').json();
    await sql("create table if not exists notes as select 'precious'");
  });

  test("`up` keeps a database that its group's file lacks, and says how to remove it", async () => {
    await group(web);
    const { stderr } = await setting.workspace().spawn('up');
    expect(stderr).toMatch(/\/gr\/db still runs, but this project no longer lists it.*remove \/gr\/db/);
    await seesRows();
  });

  test('`deploy --rollback` leaves that database alone', async () => {
    await group({ ...web, cmd: 'exit 1', healthChecks: [{ protocol: 'TCP' }], backoffSeconds: 0 });
    const failed = await setting.workspace().spawn('deploy', '--rollback', 'gr.json');
    expect([failed.code, failed.stderr]).toEqual([7, expect.stringContaining('runs again')]);
    await seesRows();
  });

  test('after `remove`, the app starts empty on another node, and the restore keeps what it wrote there', async () => {
    onTestFinished(async () => {
      await removeApps(setting.workspace());
      await run('trash', 'empty', '--json').json();
    });
    expect((await run('remove', '/gr/db')).stderr).toContain('Removing /gr/db moves its data to the trash');
    await group(db('node-2'));
    const again = await run('deploy', 'gr.json');
    expect(again.stderr).toContain('/gr/db starts empty');
    await sql("create table notes as select 'newer'");
    await restores(again);
    expect((await run('trash', 'restore', '/gr/db')).stderr).toContain('has been restored since its last removal');
    const { removals } = await setting.workspace().spawn('trash', '--json').json<{ removals: { id: string }[] }>();
    await setting.workspace().spawn('trash', 'restore', '/gr/db', '--id', removals[0]!.id, '--json').json();
    expect((await sql('select * from notes')).stdout).toBe('newer\n');
  });
}
