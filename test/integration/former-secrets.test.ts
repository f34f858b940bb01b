// An app and a pod print their secrets, which are then replaced. Bundles and reports can't mask a value that is gone.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClusterClients } from '../../src/cluster/access/clients.ts';
import { createRecordStore, type PlannedRecord } from '../../src/cluster/state/record.ts';
import { collectReport } from '../../src/features/reports/write.ts';
import { eventually } from '../support/eventually.ts';
import { fakeRuntime } from '../unit/cluster/fakes.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

// Each value is printed inside a longer word, where only its task or its definition gives it away.
const print = `printf 'got x%sx x%sx x%sx\\n' "$KEY" "$(echo $PLAIN | cut -d= -f2)" "$OTHER" >&2`;
const idle = 'trap exit TERM; sleep 1000 & wait';
const resources = { cpus: 0.01, mem: 16 };
const withSecret = { KEY: '{{secret.KEY}}' };
const withShellValues = { PLAIN: 'name=@@NAME@@', OTHER: '{{env.OTHER}}' };
const definePod = (id: string, environment: object) => ({
  id,
  environment,
  containers: [{ name: 'main', resources, exec: { command: { shell: `${print}; ${idle}` } } }],
});
const withVolume = {
  container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }] },
};
const workloads = [
  { id: '/app', ...resources, cmd: `${print}; ${idle}`, env: withSecret },
  { id: '/shell', ...resources, cmd: `${print}; ${idle}`, env: withShellValues },
  { id: '/removed', ...resources, cmd: `${print}; ${idle}`, env: withShellValues },
  definePod('/pod', withSecret),
  definePod('/shell-pod', withShellValues),
  {
    id: '/data/store',
    role: 'data',
    ...resources,
    cmd: `echo "x$KEY." >>data/keys; cat data/keys; ${idle}`,
    env: withSecret,
    ...withVolume,
  },
];

let workspace: Workspace;

async function deploy(generation: string, apps: readonly { id: string }[]): Promise<void> {
  await writeFile(join(workspace.folder, 'marathon.json'), JSON.stringify(apps));
  await workspace
    .with({ input: `${generation}-key` })
    .spawn('secret', 'set', 'KEY', '--json')
    .json();
  const shell = workspace.with({ env: { NAME: `${generation}-name`, OTHER: `${generation}-other` } });
  await shell.run('deploy', 'marathon.json', '--json').json();
  for (const { id } of apps)
    await eventually(async () => expect((await workspace.spawn('logs', id)).stdout).toContain(`x${generation}-`));
}

beforeAll(async () => {
  workspace = await createWorkspace();
  await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ variables: { NAME: { env: 'NAME' } } }));
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  await deploy('former', workloads);
  await deploy('present', workloads.toSpliced(2, 1));
});
afterAll(() => workspace.close());

async function readRecord(): Promise<PlannedRecord> {
  return (await createRecordStore({ XDG_STATE_HOME: workspace.stateHome }).read(workspace.cluster)) as PlannedRecord;
}

function expectOnlyMaskedOutput(text: string): void {
  expect(text).not.toMatch(/(former|present)-(key|name)/);
  for (const id of ['app', 'pod']) {
    expect(text).toMatch(new RegExp(`\\b${id}\\.\\S+/stderr got x\\(removed\\)x xx xx`));
    expect(text).toMatch(new RegExp(`\\b${id}\\.\\S+/stderr \\(removed\\), since`));
  }
  expect(text).toMatch(/\bdata_store\.\S+\/stdout \(removed\), since/);
}

it("a test's report has no former secret or value of a variable, but the output of the other tasks", async () => {
  const env = { XDG_STATE_HOME: workspace.stateHome };
  const record = await readRecord();
  const subject = { record, runtime: fakeRuntime(), env, group: '/', isOwn: () => true, calls: [] };
  const report = Object.values((await collectReport(subject)).files).join('\n');
  expectOnlyMaskedOutput(report);
  expect(report.match(/shell\S+\/stderr got xx x\(removed\)x/g)).toHaveLength(4);
});

async function readBundle(name: string): Promise<string> {
  const file = join(workspace.folder, name);
  await workspace.run('support-bundle', '--app-output', '--output', file, '--json').json();
  return gunzipSync(await readFile(file)).toString();
}

it('a support bundle also lacks the values of `{{env.NAME}}`, and those of a removed app', async () => {
  await workspace.run('remove', '/removed', '--json').json();
  const bundle = await readBundle('bundle.tgz');
  expectOnlyMaskedOutput(bundle);
  expect(bundle).not.toMatch(/(former|present)-other/);
});

it('a support bundle lacks the parts of values from the shell, also of an app without labels', async () => {
  const cmd = `echo "got \${LOGIN#*:}" {{env.PIN}}; ${idle}`;
  const app = { id: '/parts', ...resources, cmd, env: { LOGIN: '@@NAME@@' } };
  await writeFile(join(workspace.folder, 'parts.json'), JSON.stringify(app));
  await workspace
    .with({ env: { NAME: 'bob:sesame', PIN: 'z=q' } })
    .run('deploy', 'parts.json', '--json')
    .json();
  const { marathon } = createClusterClients((await readRecord()).plan);
  await marathon.putApp({
    ...app,
    id: '/unlabelled',
    cmd: cmd.replace('{{env.PIN}}', 'z=q'),
    env: { LOGIN: 'bob:tulip' },
  });
  for (const id of ['/parts', '/unlabelled'])
    await eventually(async () => expect((await workspace.spawn('logs', id)).stdout).toContain('z=q'));
  expect((await readBundle('parts.tgz')).match(/.*(sesame|tulip|z=q).*/g)).toBeNull();
});
