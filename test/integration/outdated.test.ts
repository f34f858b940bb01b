import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, vi } from 'vitest';
import { eventually } from '../support/eventually.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { createContainerCheck, sleepAfter } from './health-checks.ts';
import type { Workspace } from './workspace.ts';

const resources = { cpus: 0.1, mem: 16 };
const createApp = (id: string, command: string) => ({ id, ...resources, ...sleepAfter(command) });

/** Commits the files, and starts their cluster. */
async function startProject(workspace: Workspace, files: Record<string, string | object>) {
  const folder = join(workspace.folder, 'project');
  const write = (name: string, content: string | object) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  };
  const shell = workspace.with({ folder });
  const processStart = vi.spyOn(performance, 'timeOrigin', 'get');
  onTestFinished(() => processStart.mockRestore());
  /** @returns the command's warnings */
  const run = async (line: string) => {
    // A command tells its own tasks by the start of its process.
    processStart.mockReturnValue(Date.now());
    const { code, stderr } = await shell.run(...line.split(' '));
    expect(code, stderr).toBe(0);
    return stderr.match(/^warning: .*(\n {2}\/.*)*\n {2}To update .*/gm) ?? [];
  };
  const followAdvice = async (warning = '') => {
    for (const line of warning.match(/(deploy|restart-app) [^&`]+/g) ?? []) await run(line.trim());
  };
  for (const [name, content] of Object.entries(files)) write(name, content);
  commitAndAddWorktrees(folder);
  expect(await run('up')).toEqual([]);
  return { folder, shell, write, run, followAdvice, git: (...args: string[]) => runGit(folder, ...args) };
}

describe.skipIf(noGit)('the warning about outdated apps', () => {
  it('names each cause until its advice is followed, and `diff` plans what it names', { tags: ['release'] }, async ({
    workspace,
  }) => {
    const [command, env] = ['sh {{folder}}/dist/main.sh', { KEY: '{{secret.KEY}}' }];
    const exec = { command: { shell: sleepAfter(command).cmd } };
    const { shell, write, run, followAdvice } = await startProject(workspace, {
      'devcluster.yml': {
        nodes: 1,
        samples: false,
        apps: ['web.json', 'pod.json', 'shop.json'],
        secrets: { KEY: { file: 'key' } },
      },
      'web.json': { ...createApp('/web', command), env },
      'pod.json': {
        id: '/pod',
        environment: env,
        containers: [{ name: 'main', resources, exec, healthCheck: createContainerCheck() }],
      },
      'shop.json': { id: '/shop', apps: [{ ...createApp('api', command), env }] },
      '.gitignore': 'dist\nkey',
      'dist/main.sh': 'echo 1',
      key: 'first',
      code: '1',
      'other.json': createApp('/other', 'true'),
    });
    const { MARATHON_URL: url } = (await shell.run('env', '--json').json()) as Record<string, string>;
    const relaunchFromDiscardedEdit = async () => {
      write('code', 'experiment');
      await fetch(`${url}/v2/apps/web/restart`, { method: 'POST', headers: { 'content-type': 'application/json' } });
      await eventually(async () => expect(await (await fetch(`${url}/v2/deployments`)).json()).toEqual([]));
      expect(await run('status /web')).toEqual([]);
      write('code', '2');
    };
    const all = ['/pod', '/shop/api', '/web'];
    const causes = [
      { text: 'code', ids: all, cause: () => write('code', '2') },
      { text: 'dist/main.sh', ids: all, cause: () => write('dist/main.sh', 'echo 2') },
      { text: 'code', ids: ['/web'], cause: relaunchFromDiscardedEdit },
      { text: 'the secret KEY', ids: all, cause: () => write('key', 'second') },
    ];
    const listPlanned = async () => {
      const { changes } = await shell.run('diff', '--json').json<{ changes: { id: string; change: string }[] }>();
      return changes.flatMap(({ id, change }) => (change === 'none' ? [] : id)).sort();
    };
    for (const { text, ids, cause } of causes) {
      const listNamed = (warnings: string[]) =>
        warnings.map((each) => all.filter((id) => each.includes(`${id}: ${text} has changed since its task started.`)));
      await cause();
      expect(await listPlanned(), text).toEqual(ids);
      expect(await run('diff'), text).toEqual([]);
      expect(listNamed(await run('status /web')), text).toEqual([['/web']]);
      const warnings = await run('diff other.json');
      expect(listNamed(warnings), text).toEqual([ids]);
      await followAdvice(warnings[0]);
      expect(await listPlanned(), `after the advice: ${text}`).toEqual([]);
    }

    write('key', 'wrong');
    expect(await listPlanned()).toEqual(all);
    write('key', 'second');
    expect(await listPlanned(), 'after the secret is restored').toEqual([]);

    write('dist/main.sh', 'echo 3');
    await run(`target add staging ${url}`);
    await run('target use staging');
    for (const line of ['diff other.json --target local', `status /web -c ${workspace.cluster}`])
      expect(await run(line), line).toEqual([expect.stringMatching(/deploy .*\/web.* --target local/)]);
    expect((await shell.run('diff', 'shop.json', '--plain-secrets')).stderr).not.toContain('To update');
    await run('target use local');
  });

  it('appears on a sound day only while an edit is undeployed', async ({ workspace }) => {
    const { folder, write, run, git } = await startProject(workspace, {
      'devcluster.yml': { nodes: 1, samples: false, apps: ['web/app.json', 'writer/app.json'] },
      'web/app.json': createApp('/web', 'sh {{folder}}/dist/main.sh'),
      'web/dist/main.sh': 'echo 1',
      'web/code': '1',
      'writer/app.json': createApp('/writer', 'cd {{folder}} && sh main.sh'),
      'writer/main.sh': 'echo $$ >>app.log; echo $$ >>visits.txt',
      'writer/code': '1',
      '.gitignore': 'dist',
    });
    const edit = (text: string) => {
      for (const app of ['web', 'writer']) write(`${app}/code`, text);
    };
    const expectQuietAfter = async (step: string) => {
      for (const name of ['app.log', 'visits.txt']) appendFileSync(join(folder, 'writer', name), step);
      write('web/dist/main.sh', 'echo 1');
      git('checkout', 'other');
      git('checkout', '-');
      for (const id of ['/web', '/writer']) expect(await run(`status ${id}`), `${id} after ${step}`).toEqual([]);
    };
    expect(await run('diff /writer')).toEqual([]);
    write('web/added.js', '');
    expect(await run('diff /writer')).toEqual([]);
    git('add', 'web');
    expect(await run('diff /writer')).toEqual([expect.stringContaining('/web: added.js has changed')]);
    git('rm', '-f', 'web/added.js');
    git('checkout', '-b', 'other');
    edit('other');
    git('commit', '-am', 'other');
    expect(await run('status /web')).toEqual([expect.stringContaining('deploy /web')]);
    git('checkout', '-');
    expect(await run('status /web')).toEqual([]);
    edit('2');
    expect(await run('status /writer')).toEqual([expect.stringContaining('/writer: code has changed')]);
    expect(await run('deploy')).toEqual([]);
    git('commit', '-am', 'second');
    await expectQuietAfter('a commit');
    for (const lines of [
      ['scale /web 2', 'restart /writer'],
      ['stop /web', 'start /web'],
      ['stop', 'start'],
    ]) {
      for (const line of lines) await run(line);
      await expectQuietAfter(lines.join());
    }
  });
});

it.skipIf(noGit)(
  'stops replacing an app that writes its own files at each start',
  { tags: ['release'] },
  async ({ workspace }) => {
    const { folder, write, run } = await startProject(workspace, {
      'devcluster.yml': { nodes: 1, samples: false, apps: ['web/app.json'] },
      'web/app.json': createApp('/web', 'cd {{folder}} && sh start.sh && sh dist/main.sh'),
      'web/start.sh': 'echo $$ >>starts.log; mkdir -p dist; echo "echo compiled" >dist/main.sh',
      '.gitignore': 'dist',
    });
    const countStartsAfterDeploy = async () => {
      await run('deploy');
      return readFileSync(join(folder, 'web/starts.log'), 'utf8').trimEnd().split('\n').length;
    };
    for (const count of [2, 3, 3]) expect(await countStartsAfterDeploy()).toBe(count);
    write('web/draft.js', '');
    for (const count of [4, 4]) expect(await countStartsAfterDeploy()).toBe(count);
  },
);
