// Nothing reaches a target unless it was aimed there. The target is a server that only records its requests.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { commands } from '../../src/cli/commands.ts';
import { keepCluster } from '../../src/features/temporary/keep.ts';
import { startCluster } from '../../src/fixture/start.ts';
import { startStubServer } from '../support/stub-server.ts';
import { it } from './fixture.ts';
import type { Result, Shell } from './shell.ts';
import { bin, type Workspace } from './workspace.ts';

/** These act on the user's own cluster, in this order, or refuse. A number is the exit code, if that isn't 0. */
const localLines: (string | [string, number])[] = [
  'init',
  'onboard',
  'up',
  ['up /hello', 2],
  'status',
  ['status /hello', 2],
  ['stop /hello', 2],
  ['start /hello', 2],
  ['restart /hello', 2],
  ['intercept /hello', 2],
  'exec /hello -- true',
  'samples',
  ['samples remove --target shared', 2],
  'logs marathon --tail 1',
  'generate config',
  'snapshot list',
  'trash',
  'secret list',
  'node resume node-1',
  'restart mesos-dns',
  'list',
  'env',
  'dns leader.mesos',
  'resolver install --print --for dnsmasq',
  'doctor',
  'support-bundle',
  ['images', 3],
  'completion --names apps',
  'target list',
  'version',
  'run -- true',
  'prune --test',
  'down',
];

const targetLines = [
  'deploy',
  'diff',
  'apps',
  'scale /hello 2',
  'update /hello --set mem=64',
  'restart-app /hello',
  'rollback /hello',
  'history /hello',
  'remove /hello',
  'catalog',
  'job run -- true',
  'events --since 1m',
  'open',
  'logs /hello',
  'generate kubernetes --app /hello',
];

const nameOf = (line: (typeof localLines)[number]) => String([line].flat()[0]).split(' ')[0];
const notice = /Commands about apps go to 'shared'; `.*(target use local|unset DEVCLUSTER_TARGET)` ends that/g;

async function addRecordingTarget(workspace: Workspace, env: Record<string, string> = {}) {
  const requests: string[] = [];
  const url = await startStubServer((path, method) => {
    requests.push(`${method} ${path}`);
    return { status: 403, json: { message: 'only recorded' } };
  });
  const settings = {
    DEVCLUSTER_NODES: '1',
    DEVCLUSTER_SAMPLES: 'false',
    DOCKER_HOST: `unix://${workspace.folder}/none`,
  };
  const shell = workspace.with({ input: '', env: { XDG_CONFIG_HOME: workspace.folder, ...settings, ...env } });
  await shell.run('target', 'add', 'shared', url, '--json').json();
  requests.length = 0;
  return { shell, requests };
}

async function runLine(shell: Shell, line: string): Promise<Result> {
  const words = ['--yes', ...line.split(' ')];
  if (line !== 'open') return /^(onboard|exec|job|run|logs)/.test(line) ? shell.spawn(...words) : shell.run(...words);
  // The console that `open` serves passes its page's requests on.
  const { child, ended } = shell.spawn(...words);
  onTestFinished(() => void child.kill());
  const url = await new Promise((resolve) => child.stdout!.once('data', resolve));
  await (await fetch(new URL('api/marathon/v2/apps', String(url).trim()))).text();
  child.kill('SIGINT');
  return ended;
}

it('has classified every command, as the manual does', async () => {
  expect(new Set([...localLines, ...targetLines].map(nameOf))).toEqual(new Set(commands.map(({ name }) => name)));
  const manual = await readFile(new URL('../../docs/production/targets.md', import.meta.url), 'utf8');
  const [sentence = ''] = /These commands can reach a target:.*?\n\n/s.exec(manual) ?? [];
  expect([...sentence.matchAll(/`([a-z-]+)[^`]*`/g)].map(([, name]) => name)).toEqual(targetLines.map(nameOf));
});

it.for(['target use', 'DEVCLUSTER_TARGET'])(
  'sends only those commands to the target of %s',
  async (source, { workspace }) => {
    const isStored = source === 'target use';
    const { shell, requests } = await addRecordingTarget(workspace, isStored ? {} : { DEVCLUSTER_TARGET: 'shared' });
    if (isStored) await shell.run('target', 'use', 'shared', '--json').json();
    for (const [line, expectedCode] of localLines.map((each) => (Array.isArray(each) ? each : ([each, 0] as const)))) {
      const { code, stderr } = await runLine(shell, line);
      expect
        .soft({ code, requests: requests.splice(0) }, `${line}\n${stderr}`)
        .toEqual({ code: expectedCode, requests: [] });
      if (['onboard', 'up', 'status'].includes(line)) expect.soft(stderr.match(notice) ?? [], line).toHaveLength(1);
    }
    for (const line of targetLines) {
      const { stderr } = await runLine(shell, line);
      expect.soft(requests.splice(0), `${line}\n${stderr}`).not.toEqual([]);
      expect.soft(stderr.match(notice) ?? [], line).toHaveLength(isStored ? 1 : 0);
    }
  },
);

it("asks the named target for a bare word's logs, instead of reading a local node's", async ({ workspace }) => {
  const { shell, requests } = await addRecordingTarget(workspace);
  const { stderr } = await runLine(shell, 'logs node-1 --target shared');
  expect(requests, stderr).not.toEqual([]);
});

it('keeps a script under `run` on its cluster, until the script itself chooses a target', async ({ workspace }) => {
  const { shell } = await addRecordingTarget(workspace);
  await shell.run('target', 'use', 'shared', '--json').json();
  const script = `
    dc() { "${process.execPath}" "${bin}" -q "$@" >/dev/null; }
    dc apps; echo "earlier choice $?"
    dc down --delete-data; dc apps; echo "after down $?"
    dc up; dc apps; echo "after up $?"; dc down --delete-data
    (unset DEVCLUSTER_NAME; dc apps); echo "outside $?"
    dc apps --target shared; echo "option $?"
    (export DEVCLUSTER_TARGET=shared; dc apps); echo "variable $?"
    dc target use shared; dc apps; echo "own choice $?"`;
  await writeFile(join(workspace.folder, 'test.sh'), script);
  const { stdout, stderr } = await shell.spawn('run', '-q', '--', 'sh', 'test.sh');
  // The target refuses every request, which gives the exit code 3.
  expect(stdout).toBe('earlier choice 0\nafter down 5\nafter up 0\noutside 3\noption 3\nvariable 3\nown choice 3\n');
  expect(stderr.match(/`target use shared` is ignored.*--target shared/g)).toHaveLength(3);
  expect(stderr).not.toMatch(notice);
});

it("keeps a child with the library's environment on its cluster, also once that is kept or removed", async ({
  workspace,
}) => {
  const { shell, requests } = await addRecordingTarget(workspace);
  await shell.run('target', 'use', 'shared', '--json').json();
  const stateHome = join(workspace.folder, 'other');
  const cluster = await startCluster({ nodes: 1, stateHome });
  const child = shell.with({ env: cluster.environment });
  try {
    await child.run('apps', '--json').json();
    await keepCluster(cluster.name, { XDG_STATE_HOME: stateHome });
    await child.run('apps', '--json').json();
    await child.run('down', '--delete-data');
    expect((await child.run('apps', '--json')).stdout).toContain('NO_SUCH_CLUSTER');
    expect(requests).toEqual([]);
  } finally {
    await cluster.stop();
    await child.run('down', '--delete-data');
  }
});
