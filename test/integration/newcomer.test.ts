import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { block, commandsOf } from '../support/manual.ts';
import { skipped } from '../support/skipped.ts';
import { bin, createWorkplace, type Workplace } from './devcluster.ts';
import { callJson } from './in-process.ts';

const root = join(import.meta.dirname, '../..');
/** If npx doesn't find this devcluster, it must not download another. */
const env = { npm_config_offline: 'true', npm_config_update_notifier: 'false', PASSWORD: 'open sesame' };

/** npx takes several times the CPU of most commands, so only the first command of each setting goes through it. */
const quickNpx = `npx() { [ "$1" = devcluster ] && shift && '${process.execPath}' '${bin}' "$@"; };`;

/** A reader's shell in a folder. */
function shellIn(place: Workplace, cwd: string, preamble = quickNpx) {
  const succeed = (line: string) => {
    const { status, stdout } = spawnSync('sh', ['-c', `exec 2>&1; ${preamble} ${line}`], {
      cwd,
      env: place.environment as NodeJS.ProcessEnv,
      encoding: 'utf8',
      timeout: 120_000,
    });
    expect(status, `${line}\n${stdout}`).toBe(0);
    return stdout;
  };
  /** Runs the commands of a block, which must succeed; returns a lookup of their output by a part of the command. */
  const follow = (lines: string) => {
    const outputs = commandsOf(lines).map((command) => ({ command, output: succeed(command) }));
    return (part: string) => outputs.find(({ command }) => command.includes(part))?.output;
  };
  return { succeed, follow };
}

/** A definition in which a block of members replaces those of the same names. */
const edited = (definition: string, members: string) =>
  JSON.stringify({ ...JSON.parse(definition), ...JSON.parse(`{${members.trim().replace(/,$/, '')}}`) });

it('README leads from a clone to a changed app, and back', { timeout: 240_000 }, async () => {
  const place = await createWorkplace({ env });
  onTestFinished(() => place.close());
  const clone = join(place.folder, 'devcluster');
  execFileSync('git', ['-c', 'safe.directory=*', 'clone', '--quiet', root, clone]);
  for (const folder of ['node_modules', 'dist']) await symlink(join(root, folder), join(clone, folder));
  const { follow } = shellIn(place, clone);

  expect(shellIn(place, clone, '').follow(block('start'))('up')).toContain('is ready in');
  await writeFile(join(clone, 'my-app.json'), block('firstApp'));
  const outputOf = follow(block('firstCommands'));
  expect(outputOf('deploy')).toContain('deployed: /my-app');
  expect(outputOf('open')).toContain('http://');
  expect(outputOf('apps')).toMatch(/^\/my-app +2\/2 +2 healthy/m);
  expect(outputOf('logs')).toContain('/health');
  expect(outputOf('diff')).toContain('/my-app stays as it is');
  expect(outputOf('rollback')).toContain('roll /my-app back to');
  expect(outputOf('status')).toContain('node-3');
  expect(outputOf('eval')).toBe('');

  await place.json('up');
  expect(await place.query('apps')).toContainEqual(expect.objectContaining({ id: '/my-app' }));
  expect(follow(block('openAndDown'))('open')).toContain('http://');
  expect(place.leftovers()).toEqual([]);
});

describe('in a project that has devcluster installed', { timeout: 120_000 }, () => {
  let place: Workplace;
  let shell: ReturnType<typeof shellIn>;
  const save = (name: string, text: string) => writeFile(join(place.folder, name), text);
  const deployed = async (definition: string) => {
    await save('app.json', definition);
    await callJson(place, 'deploy', join(place.folder, 'app.json'));
  };
  const logsOf = async (id: string) => (await place.run('logs', id)).stdout;

  beforeAll(async () => {
    place = await createWorkplace({ env });
    shell = shellIn(place, place.folder);
    await mkdir(join(place.folder, 'node_modules/.bin'), { recursive: true });
    await symlink(root, join(place.folder, 'node_modules/devcluster'));
    await symlink(bin, join(place.folder, 'node_modules/.bin/devcluster'));
    await save('package.json', JSON.stringify({ scripts: { start: 'node server.js', test: 'echo at $MARATHON_URL' } }));
    await save(
      'server.js',
      `require('http').createServer((q, s) => s.end()).listen(process.env.PORT, process.env.HOST);
      console.log('my own server');`,
    );
    await place.json('up', '--nodes', '1', '--no-samples');
  });
  afterAll(() => place.close());

  it("README's definition runs one's own server.js", async () => {
    await deployed(edited(block('firstApp'), block('ownServer')));
    expect(await logsOf('/my-app')).toContain('my own server');
    await callJson(place, 'remove', '/my-app');
  });

  it("README's script starts and removes a cluster", async () => {
    await save('script.mjs', block('library'));
    shell.succeed('node script.mjs');
  });

  it.skipIf(skipped(existsSync('/usr/lib/postgresql'), 'the guestbook of docs/apps.md', 'install postgresql'))(
    'the guestbook reaches its database',
    async () => {
      await save('marathon.json', block('guestbook'));
      const outputOf = shell.follow(block('withDatabase'));
      expect(outputOf('deploy')).toContain('/guestbook');
      expect(outputOf('job run')).toMatch(/^hello$/m);
      const query = await place.run('exec', '/guestbook', '--', 'sh', '-c', 'psql "$DATABASE_URL" -Atc "select 42"');
      expect(query).toMatchObject({ code: 0, stdout: '42\n' });
    },
  );

  it('a debugger can attach', async () => {
    await deployed(edited(block('guestbook'), `${block('debugger')} "id": "/debugged", "healthChecks": []`));
    await expect.poll(() => logsOf('/debugged'), { timeout: 30_000 }).toContain('Debugger listening on ws://');
  });

  it('a deployment fails with the reason when its app crashes', async () => {
    const cmd = 'echo DATABASE_URL is not set >&2; exit 3';
    await save('app.json', JSON.stringify({ id: '/crash', cmd, cpus: 0.1, mem: 32, backoffFactor: 1 }));
    const { code, stderr } = await place.run('deploy', 'app.json');
    const [reason = ''] = block('crashReason').replace('/my-app', '/crash').split(';');
    expect([code, stderr]).toEqual([7, expect.stringMatching(reason.replace(/\d+ starts/, '\\d+ starts'))]);
    await callJson(place, 'remove', '/crash');
  });

  it('removed data comes back from the trash', async () => {
    const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] };
    await deployed(JSON.stringify({ id: '/shop/db', role: 'shop', cmd: 'exec sleep 1000', mem: 16, container }));
    await place.run('exec', '/shop/db', '--', 'sh', '-c', 'echo kept > data/file');
    await callJson(place, 'remove', '/shop/db', '--yes');
    await expect.poll(async () => JSON.stringify(await place.query('trash', 'list'))).toContain('/shop/db');
    expect(shell.follow(block('trash'))('trash')).toContain('/shop/db');
    expect((await place.run('exec', '/shop/db', '--', 'cat', 'data/file')).stdout).toBe('kept\n');
  });

  it('an app gets a secret as a variable and as a file', async () => {
    await save('.env', 'API_KEY=from-a-file\n');
    shell.follow(block('setSecrets'));
    await deployed(edited('{ "id": "/secretive", "cmd": "exec sleep 1000", "cpus": 0.1 }', block('useSecrets')));
    const both = await place.run('exec', '/secretive', '--', 'sh', '-c', 'echo "$PASSWORD"; cat keys/db');
    expect(both.stdout).toBe(`${env.PASSWORD}\n${env.PASSWORD}`);
  });

  it("GitLab's script runs the project's tests with a cluster", () => {
    const script: string[] = parse(block('gitlab')).test.script;
    expect(shellIn(place, place.folder, '').follow(script.join('\n'))('run')).toMatch(/^at http:/m);
  });
});
