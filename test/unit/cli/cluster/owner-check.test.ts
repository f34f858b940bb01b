// Every command and action is classified here, so that a new one can't act on another project's cluster in silence.
import { execSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { commands } from '../../../../src/cli/commands.ts';
import { createProcessOwner } from '../../../../src/cluster/state/owner.ts';
import { createRecordStore, newRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject } from '../recorded-cluster.ts';
import { respondWith, runCommand } from '../stubbed-cluster.ts';

/** The commands and actions that change or run something, with the rest of a command line. */
const acting: Record<string, string> = {
  up: '--runtime docker',
  onboard: '',
  down: '',
  deploy: '',
  intercept: '/web',
  scale: '/web 1',
  update: '/web --set mem=64',
  'restart-app': '/web',
  rollback: '/web',
  remove: '/web',
  exec: '/web -- true',
  stop: '/web',
  start: '/web',
  restart: 'node-1',
  'job run': '-- true',
  'catalog add': 'redis',
  'catalog remove': 'redis',
  'samples deploy': '',
  'samples remove': '',
  'snapshot save': '',
  'snapshot restore': 'seed',
  'snapshot remove': 'seed',
  'trash restore': '/web',
  'trash empty': '',
  'secret set': '',
  'secret import': 'none.env',
  'secret remove': 'TOKEN',
  'node kill': 'node-1',
  'node pause': 'node-1',
  'node resume': 'node-1',
  'node partition': 'node-1',
  'node heal': 'node-1',
  'resolver install': '',
  'resolver remove': '',
};

const reading = [
  ...['apps', 'diff', 'status', 'events', 'logs', 'env', 'history', 'dns', 'open', 'generate', 'support-bundle'],
  ...['catalog list', 'catalog show', 'samples list', 'snapshot list', 'trash list', 'secret list', 'resolver status'],
];

const withoutSelectedCluster = [
  ...['run', 'prune', 'list', 'init', 'doctor', 'completion', 'version'],
  ...['images list', 'images pull', 'images prune', 'target add', 'target list', 'target use', 'target remove'],
];

/** Creates a project in which DEVCLUSTER_NAME selects another project's cluster, which has no nodes. */
async function createMisledProject(variables: object = {}, fields: object = {}) {
  const { cwd, env } = await createProject({ '../other/devcluster.yml': { name: 'other' } });
  const configFolder = join(cwd, '../other');
  const record = newRecord({
    name: 'other',
    runtime: 'process',
    engine: 'embedded',
    config: applyDefaults({}, 'other'),
  });
  await createRecordStore(env).write({
    ...record,
    ...fields,
    projectFolder: configFolder,
    configFolder,
    configFile: join(configFolder, 'devcluster.yml'),
  });
  Object.assign(env, { DEVCLUSTER_NAME: 'other' }, variables);
  return { cwd, env, configFolder };
}

async function isRefused(line: string, variables: object = {}): Promise<boolean> {
  const { cwd, env, configFolder } = await createMisledProject(variables);
  const { code, stderr } = await runCommand({ cwd, env }, line.trim().split(' '));
  const message = `DEVCLUSTER_NAME selects 'other', which belongs to the project in ${configFolder}\n`;
  return code === exitCodes.conflict && stderr.includes(message);
}

it('declares for every command and action whether it acts on the cluster', () => {
  const declared = commands.flatMap(({ name, actsOnCluster, arguments: args }) => {
    const actions = args?.find((argument) => argument.name === 'action')?.choices;
    const isActing = (action: string) =>
      typeof actsOnCluster === 'boolean' ? actsOnCluster : actsOnCluster.includes(action);
    return actions?.map((action) => [`${name} ${action}`, isActing(action)]) ?? [[name, actsOnCluster]];
  });
  const names = [...Object.keys(acting), ...reading, ...withoutSelectedCluster];
  expect(Object.fromEntries(declared)).toEqual(Object.fromEntries(names.map((name) => [name, name in acting])));
});

// `onboard` would start a cluster, so integration/wrong-cluster.test.ts covers it.
it.each(Object.entries(acting).filter(([name]) => name !== 'onboard'))(
  "`%s` refuses another repository's cluster, also with --yes",
  async (name, rest) => {
    expect(await isRefused(`${name} --yes ${rest}`)).toBe(true);
  },
);

it.each([
  'apps',
  'diff',
  'secret',
  'trash list',
  'deploy --dry-run',
  'resolver install --print',
  'scale /web 1 -c other',
  'down --all',
])("`%s` isn't refused", async (line) => {
  expect(await isRefused(line)).toBe(false);
});

it.each([
  ['scale /web 1', false],
  ['scale /web 1 --target local', true],
  ['exec /web -- true', true],
  ['samples remove', true],
])('with a default target, `%s` is refused: %s', async (line, expected) => {
  expect(await isRefused(line, { DEVCLUSTER_TARGET: await startStubServer(respondWith({})) })).toBe(expected);
});

it.each([{ owner: createProcessOwner() }, { wasTemporary: true }])(
  'accepts a temporary cluster of another repository (%#)',
  async (fields) => {
    const { stderr } = await runCommand(await createMisledProject({}, fields), ['scale', '/web', '1']);
    expect(stderr).not.toContain('unset DEVCLUSTER_NAME');
  },
);

it('warns in a repository that has no configuration file', async () => {
  const { cwd, env, configFolder } = await createMisledProject();
  execSync('rm devcluster.yml && git init -q', { cwd });
  const { stderr } = await runCommand({ cwd, env }, ['scale', '/web', '1']);
  expect(stderr).toContain(`belongs to the project in ${configFolder}`);
});
