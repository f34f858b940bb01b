/** @module-tag extended */
// An answer covers only the plan that its question has shown. The embedded Marathon stands in for that of a team.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { startAll } from '#marathon/test/conformance/harness';
import { createMarathonClient, type MarathonClient } from '../../../src/clients/marathon.ts';
import { type RelayOptions, startTargetRelay } from '../../support/target-relay.ts';
import { startInFakeTerminal } from '../../unit/cli/fake-terminal.ts';
import { createProject, type Project } from '../../unit/cli/recorded-cluster.ts';
import { runCommand } from '../../unit/cli/stubbed-cluster.ts';

let servers: Awaited<ReturnType<typeof startAll>>;
let marathon: MarathonClient;
let project: Project;

beforeAll(async () => {
  servers = await startAll();
  marathon = createMarathonClient({ urls: [servers.marathon.url] });
});
beforeEach(async () => {
  project = await createProject();
  Object.assign(project.env, { XDG_CONFIG_HOME: project.env.HOME });
});
afterAll(() => servers.close());

const defineApp = (id: string) => ({ id, cmd: 'sleep 1000', instances: 0 });

async function addAsColleague(id: string, env: Record<string, string> = {}): Promise<void> {
  await marathon.putApp({ ...defineApp(id), env });
  await expect.poll(marathon.deployments).toEqual([]);
}

const listApps = async (group: string) =>
  (await marathon.apps()).flatMap(({ id }) => (id.startsWith(`/${group}/`) ? id : [])).sort();

const writeGroup = (group: string, ...members: string[]) =>
  writeFile(join(project.cwd, `${group}.json`), JSON.stringify({ id: group, apps: members.map(defineApp) }));

/** Makes Marathon the default target, and types a command. */
async function typeForTarget(line: string, options?: RelayOptions) {
  await runCommand(project, ['target', 'add', 'shared', await startTargetRelay(servers.marathon.url, options)]);
  await runCommand(project, ['target', 'use', 'shared']);
  return startInFakeTerminal(project, line);
}

describe('a question about a target', () => {
  it.each([
    ['deploy b.json', 'b'],
    ['deploy c.json --watch', 'c'],
    ['remove /d', 'd'],
  ])("of `%s` doesn't cover an app that is added before the answer", async (line, group) => {
    await addAsColleague(`/${group}/db`);
    await writeGroup(group, 'web');
    const terminal = await typeForTarget(line);
    await terminal.sees(new RegExp(`/${group}/db.*y/N`, 's'));
    await addAsColleague(`/${group}/orders`);
    terminal.type('y\r');
    await terminal.sees(`That would remove /${group}/orders`);
    expect([await terminal.ended, await listApps(group)]).toEqual([6, [`/${group}/db`, `/${group}/orders`]]);
  });

  it.each([
    ['update /j/web --set env.A=1', 'j', 0, { A: '1' }],
    ['scale /k/web 0', 'k', 0, {}],
    ['rollback /l/web', 'l', 6, {}],
    ['deploy m.json', 'm', 6, {}],
  ])('of `%s` keeps a variable that is changed before the answer', async (line, group, code, added) => {
    const id = `/${group}/web`;
    await addAsColleague(id);
    await addAsColleague(id, { DB: 'old' });
    await writeGroup(group, 'web');
    const terminal = await typeForTarget(line);
    await terminal.sees('y/N');
    await addAsColleague(id, { DB: 'new' });
    terminal.type('y\r');
    expect([await terminal.ended, (await marathon.app(id)).env]).toEqual([code, { DB: 'new', ...added }]);
  });

  it.each([
    ['scale /n 1', '/n'],
    ['restart-app /o', '/o'],
  ])("of `%s` keeps a pod's variable that is changed before the answer", async (line, id) => {
    const containers = [{ name: 'a', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'sleep 1000' } } }];
    const putPod = async (database: string) => {
      await marathon.putPod({
        id,
        containers,
        environment: { DB: database },
        scaling: { kind: 'fixed', instances: 0 },
      });
      await expect.poll(marathon.deployments).toEqual([]);
    };
    await putPod('old');
    const terminal = await typeForTarget(line);
    await terminal.sees('y/N');
    await putPod('new');
    terminal.type('y\r');
    expect(await terminal.ended).toBe(0);
    expect((await marathon.pods()).find((pod) => pod.id === id)?.spec.environment).toEqual({ DB: 'new' });
  });

  it("comes after an edit's warning, which isn't repeated after the answer", async () => {
    await marathon.putApp({ ...defineApp('/limited'), mem: 32, resourceLimits: { mem: 64 } });
    await expect.poll(marathon.deployments).toEqual([]);
    const terminal = await typeForTarget('update /limited --set mem=128');
    await terminal.sees(/resourceLimits becomes.*y\/N/s);
    terminal.type('y\r');
    expect(await terminal.ended).toBe(0);
    expect(terminal.readOutput().match(/resourceLimits becomes/g)).toHaveLength(1);
  });

  it("doesn't cover an app that is added while an earlier file is deployed", async () => {
    await Promise.all([writeGroup('e', 'web'), writeGroup('f', 'web')]);
    const terminal = await typeForTarget('deploy e.json f.json', { beforeChange: () => addAsColleague('/f/orders') });
    await terminal.sees('y/N');
    terminal.type('y\r');
    await terminal.sees('Already deployed: /e');
    expect([await terminal.ended, await listApps('f')]).toEqual([6, ['/f/orders']]);
  });

  it("of --watch doesn't cover a later save's removal", async () => {
    await writeGroup('g', 'web', 'worker');
    const terminal = await typeForTarget('deploy g.json --watch');
    await terminal.sees('y/N');
    terminal.type('y\r');
    await terminal.sees('✔ deploy /g');
    await writeGroup('g', 'web');
    await terminal.sees('That would remove /g/worker');
    expect(await listApps('g')).toEqual(['/g/web', '/g/worker']);
    await writeGroup('g', 'web', 'worker', 'mail');
    await terminal.sees('✔ deploy /g');
  });

  it('of --watch follows the errors of the files that its plan leaves out', async () => {
    await Promise.all([writeGroup('i', 'web'), writeFile(join(project.cwd, 'broken.json'), '{ "id": ')]);
    const terminal = await typeForTarget('deploy broken.json i.json --watch');
    await terminal.sees(/error: .*broken\.json.*y\/N/s);
    terminal.type('y\r');
    await terminal.sees(/Each save is deployed(?:(?!error: ).)*✔ deploy \/i/s);
  });

  it('ends --watch if the answer is no', async () => {
    await writeGroup('h', 'web');
    const terminal = await typeForTarget('deploy h.json --watch');
    await terminal.sees('y/N');
    terminal.type('n\r');
    expect([await terminal.ended, await listApps('h')]).toEqual([130, []]);
  });
});
