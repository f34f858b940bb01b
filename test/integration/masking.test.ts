// Sends generated secrets, stored ones and values from the shell, through every output that quotes an app.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../support/eventually.ts';
import { findLeaks, type Secret, secretsOfAllForms } from '../support/secret-values.ts';
import type { Shell } from './shell.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const seed = Number(process.env.DEVCLUSTER_TEST_SEED ?? 1);
const [stored, fromShell, changed] = (await fc.sample(fc.noBias(secretsOfAllForms), { seed, numRuns: 3 })) as [
  Secret[],
  Secret[],
  Secret[],
];
const storedNames = stored.map((_, i) => `STORED_${i}`);
const shellNames = fromShell.map((_, i) => `SHELL_${i}`);
const names = [...storedNames, ...shellNames];
const toEnv = (secrets: Secret[]) => Object.fromEntries(secrets.map(({ value }, i) => [`SHELL_${i}`, value]));

const printAll = (variables: string[]) => variables.map((name) => `printf 'Error: no %s\\n' "$${name}" >&2`).join('; ');
const defineApp = (id: string, cmd: string, fields: object = {}) => ({
  id,
  cmd,
  cpus: 0.01,
  mem: 16,
  backoffSeconds: 300,
  env: Object.fromEntries([
    ...storedNames.map((name) => [name, `{{secret.${name}}}`]),
    ...shellNames.map((name) => [name, `@@FROM_${name}@@`]),
  ]),
  ...fields,
});
/** Most outputs quote only one line of a task, so each secret has an app of its own. */
const crashingApps = names.map((name, i) => defineApp(`/crash-${i}`, `${printAll([name])}; exit 127`));

let workspace: Workspace;
let shell: Shell;

/** Writes a project whose variables come from the shell. @returns a shell in its folder */
async function createProject(name: string, apps: object[], settings: object = {}): Promise<Shell> {
  const folder = join(workspace.folder, name);
  const variables = Object.fromEntries(shellNames.map((each) => [`FROM_${each}`, { env: each }]));
  await mkdir(folder);
  await writeFile(join(folder, 'marathon.json'), JSON.stringify(apps));
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify({ apps: ['marathon.json'], variables, ...settings }));
  return workspace.with({ folder, cluster: workspace.cluster, env: toEnv(fromShell) });
}

async function readOutput(from: Shell, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await from.run(...args);
  return stdout + stderr;
}

const readActivity = (app: string, ...flags: string[]) =>
  readOutput(workspace, 'events', '--since', '1h', '--app', app, ...flags);

/** The marker proves that the output quotes the secrets at all. */
function expectMasked(output: string): void {
  expect(findLeaks(output, [...stored, ...fromShell, ...changed])).toEqual([]);
  expect(output).toMatch(/\((secret|removed)\)/);
}

beforeAll(async () => {
  workspace = await createWorkspace();
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  for (const [i, { value }] of stored.entries())
    await workspace.with({ input: value }).spawn('secret', 'set', storedNames[i]!, '--json').json();
  shell = await createProject('crashing', crashingApps);
  await shell.run('deploy', '--no-wait', '--json').json();
  for (const { id } of crashingApps)
    await eventually(async () => expect(await readActivity(id)).toContain('Error: no'));
});
afterAll(() => workspace.close());

describe.each([
  ['text', ['--verbose']],
  ['JSON', ['--json']],
])('no part of a secret is in the %s', (format, flags) => {
  const prefix = format.toLowerCase();

  it.each(['status', 'apps'])('of the diagnoses of `%s`, even in a shell without the values', async (command) => {
    expectMasked(await readOutput(workspace, command, ...flags));
  });

  it.each(names.map((name, i) => [name, `/crash-${i}`]))('of the activity log of a crash with %s', async (_, id) => {
    expectMasked(await readActivity(id, ...flags));
  });

  it('of `diff`, whether it is the old value or the new one', async () => {
    expectMasked(await readOutput(shell.with({ env: toEnv(changed) }), 'diff', ...flags));
  });

  it('of a deployment whose app crashes', async () => {
    const app = defineApp(`/${prefix}-crash`, `${printAll(names)}; exit 127`);
    expectMasked(await readOutput(await createProject(`${prefix}-crash`, [app]), 'deploy', ...flags));
  });

  it("of a deployment whose task can't be launched", async () => {
    const app = defineApp(`/${prefix}-user`, 'true', { user: '@@FROM_SHELL_0@@' });
    expectMasked(await readOutput(await createProject(`${prefix}-user`, [app]), 'deploy', ...flags));
  });

  it('of a job of `prepare` that fails', async () => {
    const app = defineApp(`/${prefix}-job`, 'true');
    const prepare = [{ app: app.id, run: `${printAll(names)}; exit 3` }];
    expectMasked(await readOutput(await createProject(`${prefix}-job`, [app], { prepare }), 'deploy', ...flags));
  });
});

it('no part of a secret is in the manifests for Kubernetes of a running app', async () => {
  expectMasked(await readOutput(workspace, 'generate', 'kubernetes', '--app', '/crash-0'));
});

it("no part of a secret is in a support bundle, which has a report's output of tasks", async () => {
  // A bundle leaves out the output of the other apps, since they have values from the shell.
  const env = Object.fromEntries(storedNames.map((name) => [name, `{{secret.${name}}}`]));
  const app = defineApp('/stored', `${printAll(storedNames)}; exit 127`, { env });
  await (await createProject('stored', [app])).run('deploy', '--no-wait', '--json').json();
  await eventually(async () => expect(await readActivity(app.id)).toContain('Error: no'));
  const file = join(workspace.folder, 'bundle.tgz');
  await workspace.run('support-bundle', '--app-output', '--output', file, '--yes', '--json').json();
  const bundle = gunzipSync(await readFile(file)).toString();
  expectMasked(bundle);
  expect(bundle).toContain('/stderr Error: no (removed)');
});
