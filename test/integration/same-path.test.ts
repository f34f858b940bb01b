// Makes the same random edits in four checkouts, each with its own cluster, and deploys them in four ways. Some edits are
// made while a task starts.
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { prepareRerun, startTestRun } from '../../src/fixture/runners/test-run.ts';
import { listSeeds } from '../support/deployment-steps/steps.ts';
import { eventually } from '../support/eventually.ts';
import { createPicker } from '../support/repository-steps.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../support/worktrees.ts';
import { createContainerCheck, sleepAfter } from './health-checks.ts';
import type { Shell } from './shell.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

/** The values that an edit can change. Each is a number that only grows. */
type Sources = Record<'code' | 'program' | 'secret' | 'variable' | 'podCode' | 'shared', number>;
type Edit = keyof Sources | 'commit' | 'nothing';

/** An edit. If it has a `late` one, that follows once the new task has read its files, and before it is healthy. */
type Step = { edit: Edit; late?: undefined } | { edit: 'code' | 'podCode'; late: keyof Sources };

interface Checkout {
  workspace: Workspace;
  folder: string;
  shell: Shell;
}

const files = {
  code: 'web/code',
  program: 'web/dist/main.sh',
  secret: 'key',
  variable: 'web/apps.json',
  podCode: 'pod/code',
  shared: 'shared/code',
} satisfies Record<keyof Sources, string>;

/** It reads a file beside the app's folder, without a path that shows that. */
const readShared = 'cd {{folder}} && cat "$(dirname "$PWD")/shared/code"';

/** /web and /shop/plain share a file, but only /web runs from its folder. */
function writeSource({ workspace, folder }: Checkout, name: keyof Sources, value: number): void {
  const contents: Partial<Record<keyof Sources, unknown>> = {
    program: `echo ${value}`,
    variable: JSON.stringify([
      createApp(workspace, 'web', `$(cat {{folder}}/code) $(sh {{folder}}/dist/main.sh) $KEY $(${readShared})`),
      { id: '/shop', apps: [createApp(workspace, 'plain', `${value} $KEY`)] },
    ]),
  };
  write(folder, files[name], String(contents[name] ?? value));
}

function write(folder: string, name: string, text: string): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), text);
}

/** Each launch adds a line to a log, with the values that the task has started from. */
const logLaunch = ({ folder }: Workspace, name: string, values: string) => `echo ${values} >>${folder}/${name}.log`;

/** A task doesn't get healthy while this file exists. */
const locateHold = ({ folder }: Workspace) => join(folder, 'hold');

function runAfterLaunch(workspace: Workspace, name: string, values: string): ReturnType<typeof sleepAfter> {
  return sleepAfter(
    `${logLaunch(workspace, name, values)}; while test -e ${locateHold(workspace)}; do sleep 0.05; done`,
  );
}

function createApp(workspace: Workspace, id: string, values: string): object {
  return { id, cpus: 0.1, mem: 16, env: { KEY: '{{secret.KEY}}' }, ...runAfterLaunch(workspace, id, values) };
}

/** The model: a launch for each change of these values, and no other. */
function listValues({ code, program, secret, variable, podCode, shared }: Sources): Record<string, string> {
  return { web: `${code} ${program} ${secret} ${shared}`, plain: `${variable} ${secret}`, pod: `${podCode} ${shared}` };
}

async function createCheckout(sources: Sources): Promise<Checkout> {
  const workspace = await createWorkspace();
  onTestFinished(workspace.close);
  const folder = join(workspace.folder, 'project');
  const checkout = { workspace, folder, shell: workspace.with({ folder }) };
  for (const [name, value] of Object.entries(sources)) writeSource(checkout, name as keyof Sources, value);
  const exec = { command: { shell: runAfterLaunch(workspace, 'pod', `$(cat {{folder}}/code) $(${readShared})`).cmd } };
  const healthCheck = createContainerCheck('test -e "$MESOS_SANDBOX/ready"');
  const containers = [{ name: 'main', resources: { cpus: 0.1, mem: 16 }, exec, healthCheck }];
  write(folder, 'pod/pod.json', JSON.stringify({ id: '/pod', containers }));
  write(folder, '.gitignore', 'dist\nkey\n');
  const prepare = [{ app: '/web', run: logLaunch(workspace, 'job', 'ran'), onSave: true }];
  const secrets = { KEY: { file: 'key' } };
  const apps = ['web/apps.json', 'pod/pod.json'];
  write(
    folder,
    'devcluster.yml',
    JSON.stringify({ nodes: 1, samples: false, runtime: 'process', apps, secrets, prepare }),
  );
  commitAndAddWorktrees(folder);
  return checkout;
}

/** Each way starts a checkout's cluster, and returns a function that deploys an edit. */
const ways: Record<string, (checkout: Checkout) => Promise<(edit: Edit) => Promise<unknown>>> = {
  async up({ shell }) {
    await shell.spawn('up', '--json').json();
    return () => shell.spawn('up', '--json').json();
  },
  async deploy({ shell }) {
    await shell.spawn('up', '--json').json();
    return () => shell.spawn('deploy', '--json').json();
  },
  async watch({ shell, folder }) {
    await shell.spawn('up', '--json').json();
    const watch = shell.spawn('deploy', '--watch');
    onTestFinished(async () => {
      watch.child.kill('SIGINT');
      await watch;
    });
    await watch.waitForOutput('deploy /pod');
    // A secret's file isn't watched, so its edit goes along with the next save.
    return async (edit) => edit === 'secret' && appendFileSync(join(folder, 'devcluster.yml'), '\n');
  },
  async library({ workspace, folder }) {
    const { cluster: name, stateHome } = workspace;
    const artifacts = join(workspace.folder, 'reports');
    const started = await startTestRun({ config: join(folder, 'devcluster.yml'), name, stateHome, artifacts }, []);
    onTestFinished(started.stop);
    expect(started.run.failure).toBeUndefined();
    return async () => expect((await prepareRerun(started, new AbortController().signal)).failure).toBeUndefined();
  },
};

function readLog({ workspace }: Checkout, name: string): string[] {
  return readFileSync(join(workspace.folder, `${name}.log`), 'utf8')
    .trimEnd()
    .split('\n');
}

async function runSeed(seed: number): Promise<void> {
  const pick = createPicker(seed);
  const sources: Sources = { code: 0, program: 0, secret: 0, variable: 0, podCode: 0, shared: 0 };
  const launches = Object.fromEntries(Object.entries(listValues(sources)).map(([name, values]) => [name, [values]]));
  const runs = await Promise.all(
    Object.entries(ways).map(async ([way, start]) => {
      const checkout = await createCheckout(sources);
      return { way, checkout, deploy: await start(checkout) };
    }),
  );
  // Each kind of edit comes once, in a random order.
  const steps: Step[] = [
    ...([...Object.keys(sources), 'commit', 'nothing'] as Edit[]).map((edit) => ({ edit })),
    { edit: 'code', late: 'program' },
    { edit: pick(['code', 'podCode'] as const), late: 'shared' },
    pick<Step>([
      { edit: 'code', late: 'code' },
      { edit: 'podCode', late: 'podCode' },
    ]),
  ];
  /** @returns the source's new value */
  const advanceModel = (edited: keyof Sources) => {
    sources[edited]++;
    for (const [name, values] of Object.entries(listValues(sources)))
      if (launches[name]!.at(-1) !== values) launches[name]!.push(values);
    return sources[edited];
  };
  const log: string[] = [];
  while (steps.length > 0) {
    const [{ edit, late }] = steps.splice(steps.indexOf(pick(steps)), 1) as [Step];
    log.push(late ? `${edit} and then ${late}` : edit);
    const value = edit === 'commit' || edit === 'nothing' ? 0 : advanceModel(edit);
    const launchesBeforeLateEdit = structuredClone(launches);
    const lateValue = late ? advanceModel(late) : 0;
    const check = async ({ way, checkout, deploy }: (typeof runs)[number]) => {
      const context = `DEVCLUSTER_TEST_SEED=${seed}, ${way}, after ${log.join(', ')}`;
      const jobCount = readLog(checkout, 'job').length;
      const expectLaunches = (expected = launches) =>
        expect(
          Object.fromEntries(Object.keys(expected).map((name) => [name, readLog(checkout, name)])),
          context,
        ).toEqual(expected);
      if (late) writeFileSync(locateHold(checkout.workspace), '');
      if (edit === 'commit') runGit(checkout.folder, 'commit', '--allow-empty', '-am', 'edit');
      else if (edit !== 'nothing') writeSource(checkout, edit, value);
      if (late) {
        const editDuringStart = async () => {
          await eventually(() => expectLaunches(launchesBeforeLateEdit));
          writeSource(checkout, late, lateValue);
          rmSync(locateHold(checkout.workspace));
        };
        await Promise.all([deploy(edit), editDuringStart()]);
      }
      await deploy(edit);
      if (way !== 'watch') expectLaunches();
      else await eventually(async () => [expectLaunches(), await expectIdle(checkout)]);
      expect(await checkout.shell.spawn('diff', '--json').json(), context).toMatchObject({ changed: false });
      const jobRuns = readLog(checkout, 'job').length - jobCount;
      if (['code', 'program', 'secret'].includes(edit)) expect(jobRuns, context).toBeGreaterThan(0);
      if (['commit', 'nothing'].includes(edit) && way !== 'watch') expect(jobRuns, context).toBe(0);
    };
    await Promise.all(runs.map(check));
  }
}

async function expectIdle({ shell }: Checkout): Promise<void> {
  const { MARATHON_URL: url } = await shell.spawn('env', '--json').json<Record<string, string>>();
  expect(await (await fetch(`${url}/v2/deployments`)).json()).toEqual([]);
}

describe.skipIf(noGit)('`up`, `deploy`, `--watch` and a rerun of tests', () => {
  it.for(listSeeds(1))('launch the same tasks for the same edits (seed %i)', runSeed);
});
