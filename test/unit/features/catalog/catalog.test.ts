import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { readApp } from '#marathon/model/update';
import { accepted, config, makeRoot, t0 } from '#marathon/test/unit/model/make';
import { serializeApp } from '#protocols/marathon/definition/normalize';
import type { AppInfo } from '#protocols/marathon/types';
import { stallsUpgrade } from '#protocols/marathon/upgrade-stall';
import { findUpstreamIssues } from '#protocols/marathon/upstream-rules/index';
import type { EntryDestination } from '../../../../src/features/catalog/destination.ts';
import { readEntry } from '../../../../src/features/catalog/entry.ts';
import { entryNames, withEntry } from '../../../../src/features/catalog/find.ts';
import { catalogLabels, entryId, findInstalledEntry } from '../../../../src/features/catalog/installed.ts';
import { findPrograms } from '../../../../src/features/catalog/internal/programs.ts';
import { type EntryChoices, prepareEntry } from '../../../../src/features/catalog/prepare.ts';
import { planEntryUpgrade } from '../../../../src/features/catalog/upgrade.ts';
import { mapApps } from '../../../../src/features/definitions/definition.ts';
import { asMac } from '../../../support/as-mac.ts';
import { buildAppInfo } from '../../../support/builders.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'catalog-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const finding = () => ({ cwd: folder, signal: new AbortController().signal });
const place = (more: Partial<EntryDestination> = {}): EntryDestination => ({
  containers: true,
  addresses: ['127.0.0.1'],
  cluster: { domain: 'mesos', marathons: ['http://a:1', 'http://b:2'], tasksAt: '127.0.0.1' },
  env: {},
  apps: [],
  ...more,
});
const prepare = (text: string, where: EntryDestination, wish?: EntryChoices) =>
  withEntry(text, finding(), (entry) => prepareEntry(entry, where, wish));

async function write(files: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await mkdir(join(folder, name, '..'), { recursive: true });
    await writeFile(join(folder, name), text);
  }
}

async function program(path: string): Promise<void> {
  await write({ [path]: '' });
  await chmod(join(folder, path), 0o755);
}

/** The app as Marathon has it once it took the definition. */
async function deployed(text: string, where: EntryDestination, wish?: EntryChoices): Promise<AppInfo> {
  const { definitions } = await prepare(text, where, wish);
  expect(findUpstreamIssues({ route: 'replace', id: '/', body: definitions.apps })).toEqual([]);
  const context = { config: { ...config, features: new Set<string>() }, root: makeRoot(), now: t0 };
  return buildAppInfo(accepted(readApp(definitions.apps[0], context)));
}

describe('the entries that come with devcluster', async () => {
  for (const name of await entryNames())
    it.each([true, false])(
      `${name} is taken by Marathon, keeps its data and is watched (containers: %s)`,
      async (containers) => {
        for (const each of await withEntry(name, finding(), async ({ programs }) => programs))
          await program(`bin/${each}`);
        const app = await deployed(name, place({ containers, env: { PATH: join(folder, 'bin') } }));
        expect(app.id).toBe(`/catalog/${name}`);
        expect(app.role).toBe('catalog');
        expect(app.container?.volumes).toContainEqual(expect.objectContaining({ persistent: expect.anything() }));
        expect(app.healthChecks).not.toEqual([]);
        expect(stallsUpgrade(app, app)).toBe(false);
        expect(app.taskKillGracePeriodSeconds).toBe(60);
        expect(JSON.stringify(app)).not.toContain('{{');
        // Throws where the shell can't read it.
        if (app.cmd) await promisify(execFile)('sh', ['-n', '-c', app.cmd]);
      },
    );

  it.each([true, false])('opensearch gets watermarks in megabytes (containers: %s)', async (containers) => {
    // These programs stand in for all that the command runs, and only the server prints its arguments.
    const scripts = {
      opensearch: 'echo "$@"',
      chroot: 'shift 4; exec sh -c "$(echo "$1" | sed "s/.*entrypoint.sh//")"',
      chown: '',
      id: 'echo 1000',
    };
    await mkdir(join(folder, 'search'), { recursive: true });
    for (const [name, script] of Object.entries(scripts))
      await writeFile(join(folder, 'search', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const env = { PATH: `${join(folder, 'search')}:${process.env.PATH}` };
    const { cmd } = await deployed('opensearch', place({ containers, env }));
    const { stdout } = await promisify(execFile)('sh', ['-c', cmd!], { env });
    expect(stdout.match(/(?<= -Ecluster.routing.allocation.disk.watermark.)\S+/g)).toEqual([
      'low=300mb',
      'high=200mb',
      'flood_stage=100mb',
    ]);
  });

  for (const name of await entryNames())
    it.each([true, false])(`every option of ${name} reaches its definition (containers: %s)`, async (containers) => {
      const { options, programs } = await withEntry(name, finding(), async (entry) => entry);
      for (const each of programs) await program(`bin/${each}`);
      const destination = place({ containers, env: { PATH: join(folder, 'bin') } });
      // A local process runs the installed program, whatever the image.
      const names = Object.keys(options).filter((option) => containers || !['image', 'version'].includes(option));
      const values = names.map((option, i) => (typeof options[option] === 'number' ? `${4321 + i}` : `other${i}`));
      const settings = names.map((option, i) => `${option}=${values[i]}`);
      // The labels repeat the options, so they prove nothing.
      const { labels: _, container, healthChecks, ...app } = await deployed(name, destination, { settings });
      const text = JSON.stringify([app, container, healthChecks]);
      expect(names.filter((_, i) => !text.includes(values[i]!))).toEqual([]);
      const port = values[names.indexOf('port')];
      if (!port) return;
      expect(JSON.stringify([app.cmd, app.args, app.env])).toContain(port);
      if (containers) expect(container?.portMappings?.map(({ containerPort }) => `${containerPort}`)).toContain(port);
    });

  it.each(await entryNames())(
    '%s says what it is, where it is reached, how to install it, and what was tested',
    (name) =>
      withEntry(name, finding(), async ({ summary, url, install, page }) => {
        expect([summary, url, install]).toEqual([
          expect.any(String),
          expect.stringMatching(/{{host}}/),
          expect.any(String),
        ]);
        expect(page).toContain('**Tested** ');
      }),
  );
});

describe('an entry of your own', () => {
  const definition = JSON.stringify({
    id: 'x',
    cmd: 'serve {{options.word}}',
    mem: '{{options.mem}}',
    env: { MEM: '{{options.mem}}' },
  });
  const page = '---\nsummary: mine\nurl: http://{{host}}:80\noptions: { mem: 64, word: hi, port: 80 }\n---\n\nText.\n';

  it('is a folder with definitions and a README, whose options keep their types and earlier settings', async () => {
    await write({ 'mine/marathon.json': definition, 'mine/README.md': page });
    expect(await readEntry(join(folder, 'mine'))).toMatchObject({ name: 'mine', summary: 'mine', page: 'Text.' });
    const first = await deployed('./mine', place(), { name: 'other', settings: ['mem=99'] });
    expect(first).toMatchObject({ id: '/catalog/other', cmd: 'serve hi', mem: 99, env: { MEM: '99' } });
    const again = await deployed('./mine', place({ apps: [first] }), { name: 'other', settings: ['word=a=b'] });
    expect(again).toMatchObject({ mem: 99, cmd: 'serve a=b' });
  });

  it('keeps the spelling of versions, and gives Marathon numbers all the same', async () => {
    const options = '{ version: 1.10, code: 007, mem: 64.50, port: 80 }';
    const cmd = 'run {{options.version}} {{options.code}} {{options.port}}';
    await write({
      'spelt/marathon.json': JSON.stringify({ id: 'x', cmd, mem: '{{options.mem}}' }),
      'spelt/README.md': `<!-- of our team -->\n--- \noptions: ${options}\n--- \n\nText.\n\n---\n\nMore.\n`,
    });
    expect(await readEntry(join(folder, 'spelt'))).toMatchObject({ page: 'Text.\n\n---\n\nMore.' });
    expect(await deployed('./spelt', place())).toMatchObject({ cmd: 'run 1.10 007 80', mem: 64.5 });
    const settings = ['version=1.20', 'port=8080', 'mem=32.0'];
    expect(await deployed('./spelt', place(), { settings })).toMatchObject({ cmd: 'run 1.20 007 8080', mem: 32 });
  });

  it('may have a README with horizontal rules but no front matter', async () => {
    await write({ 'plain/marathon.json': definition, 'plain/README.md': '# Plain\n\n---\n\nText: it.\n\n---\n' });
    expect(await readEntry(join(folder, 'plain'))).toMatchObject({
      options: {},
      page: expect.stringMatching(/^# Plain/),
    });
  });

  it('may be in a folder of a git repository', async () => {
    await write({ 'team/deep/search/marathon.json': '{"id":"x","cmd":"sleep 1"}' });
    const git = (...args: string[]) => promisify(execFile)('git', ['-C', join(folder, 'team'), ...args]);
    await git('init', '--quiet', '--initial-branch', 'next');
    await git('add', '.');
    await git('-c', 'user.name=a', '-c', 'user.email=a@example.com', 'commit', '--quiet', '--message', 'a');
    const url = `file://${join(folder, 'team')}`;
    expect(await deployed(`${url}#next:deep/search`, place())).toMatchObject({ id: '/catalog/search' });
    await expect(prepare(`${url}#next:shallow`, place())).rejects.toMatchObject({ code: 'NO_CATALOG_ENTRY' });
    await expect(prepare(`${url}#gone`, place())).rejects.toMatchObject({ code: 'GIT_FAILED' });
  });

  it("is cloned without touching the index of a git hook's repository", async () => {
    await write({ 'hooked/marathon.json': '{"id":"x","cmd":"sleep 1"}' });
    const git = (...args: string[]) => promisify(execFile)('git', ['-C', join(folder, 'hooked'), ...args]);
    await git('init', '--quiet');
    await git('add', '.');
    await git('-c', 'user.name=a', '-c', 'user.email=a@example.com', 'commit', '--quiet', '--message', 'a');
    vi.stubEnv('GIT_INDEX_FILE', join(folder, 'index'));
    await prepare(`file://${join(folder, 'hooked')}`, place()).finally(vi.unstubAllEnvs);
    expect(existsSync(join(folder, 'index'))).toBe(false);
  });

  it('needs no README, and may be in a folder of any name', async () => {
    await write({ 'Meine Küche/marathon.yml': 'id: /whatever\ncmd: cd {{folder}} && sleep 1\n' });
    const cmd = `cd '${join(folder, 'Meine Küche')}' && sleep 1`;
    expect(await deployed('./Meine Küche', place())).toMatchObject({ id: '/catalog/meine-kuche', cmd });
  });

  it.each([
    [
      'an unknown key',
      '---\nsummary: x\noption: {}\n---\n',
      /README\.md:3: option: unknown key.*did you mean 'options'/,
    ],
    ['a wrong value', '---\nprograms: redis\n---\n', /README\.md:2: programs: must be a list/],
    ['broken YAML', '---\nsummary: "x\n---\n', /README\.md:\d: /],
  ])('with %s is refused with file and line', async (_, text, message) => {
    await write({ 'bad/README.md': text, 'bad/marathon.json': definition });
    await expect(prepare('./bad', place())).rejects.toMatchObject({
      code: 'BAD_CATALOG_ENTRY',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    ['an undefined option', { 'wrong/marathon.json': '{"id":"x","cmd":"{{options.none}}"}' }, 'TEMPLATE_ERROR'],
    ['two apps', { 'wrong/marathon.json': '[{"id":"x"},{"id":"y"}]' }, 'BAD_CATALOG_ENTRY'],
    ['no definition', { 'wrong/notes.txt': '' }, 'BAD_CATALOG_ENTRY'],
    ['a definition for processes only', { 'wrong/process.json': '{"id":"x"}' }, 'OTHER_RUNTIME'],
  ])('with %s is refused', async (_, files, code) => {
    await rm(join(folder, 'wrong'), { recursive: true, force: true });
    await write(files);
    await expect(prepare('./wrong', place())).rejects.toMatchObject({ code });
  });
});

describe('a requested entry', () => {
  it('gets a suggestion if its name is misspelt', async () => {
    await expect(prepare('postgers', place())).rejects.toMatchObject({
      kind: 'notFound',
      hint: 'Did you mean postgres?',
    });
    await expect(prepare('./nowhere', place())).rejects.toMatchObject({ kind: 'notFound' });
  });

  it.each([
    ['memm=1', /no option 'memm'/],
    ['mem=much', /must be a number/],
    ['mem=', /must be a number/],
    ['mem', /not a setting/],
    ['mem=Infinity', /must be a number/],
    ['constructor=1', /no option 'constructor'/],
  ])('may not be set to %s', async (setting, message) => {
    await expect(prepare('redis', place(), { settings: [setting] })).rejects.toMatchObject({
      kind: 'usage',
      message: expect.stringMatching(message),
    });
  });

  it.each(['..', '.', '', 'a/b', '../shop', 'Cache', 'versions'])("can't be called '%s'", async (name) => {
    // `remove` takes the same names: none may lead out of the group, or to all of it.
    expect(() => entryId(name)).toThrow(`can have the name '${name}'`);
    await expect(prepare('redis', place(), { name })).rejects.toMatchObject({ code: 'BAD_ENTRY_NAME' });
  });

  it('does not replace another app that already has its name', async () => {
    const app = buildAppInfo({ id: '/catalog/redis', labels: {}, networks: [] });
    await expect(prepare('redis', place({ apps: [app] }))).rejects.toMatchObject({ code: 'NAME_TAKEN' });
  });
});

describe('an entry with the process runtime', () => {
  it('takes programs from a release that a variable names, or else from the newest version', async () => {
    for (const path of ['lib/9/bin/db', 'lib/15/bin/db', 'kafka/bin/start.sh', 'usr/start']) await program(path);
    const env = { KAFKA_HOME: join(folder, 'kafka'), PATH: join(folder, 'usr') };
    expect(findPrograms({ programs: ['db', 'start', 'none'], folders: [join(folder, 'lib/*/bin')] }, env)).toEqual({
      db: join(folder, 'lib/15/bin/db'),
      start: join(folder, 'kafka/bin/start.sh'),
    });
  });

  it("finds programs where the version is a part of a folder's name, as Homebrew has it", async () => {
    for (const name of ['db@9', 'db@17', 'other@18', 'db-16-x']) await program(`opt/${name}/bin/db`);
    const find = (pattern: string) => findPrograms({ programs: ['db'], folders: [join(folder, pattern)] }, {}).db;
    expect(find('opt/db@*/bin')).toBe(join(folder, 'opt/db@17/bin/db'));
    expect(find('opt/*-x/bin')).toBe(join(folder, 'opt/db-16-x/bin/db'));
  });

  it('names a missing program and the package that provides it', async () => {
    await expect(prepare('redis', place({ containers: false }))).rejects.toMatchObject({
      code: 'PROGRAM_MISSING',
      message: expect.stringContaining('redis-server'),
      hint: expect.stringContaining(process.platform === 'darwin' ? 'brew install redis' : 'apt install redis'),
    });
    asMac();
    await expect(prepare('redis', place({ containers: false }))).rejects.toMatchObject({
      hint: expect.stringMatching(/^Install it: brew install redis\. /),
    });
  });

  it('avoids a port that another program uses', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await new Promise((resolve) => server.once('listening', resolve));
    const { port } = server.address() as { port: number };
    await write({
      'busy/process.json': '{"id":"x","cmd":"{{options.port}}"}',
      'busy/README.md': `---\noptions: { port: ${port} }\n---\n`,
    });
    const where = place({ containers: false });
    const { definitions, notes } = await prepare('./busy', where);
    expect(Number(definitions.apps[0]?.cmd)).toBeGreaterThan(port);
    expect(notes).toEqual([expect.stringContaining('/catalog/busy has the port')]);
    server.close();
  });
});

it('an installed entry keeps data if any of its apps has a persistent volume', () => {
  const app = (id: string, ...volumes: object[]) => buildAppInfo({ id, labels: {}, container: { volumes } });
  const volume = { containerPath: 'data', mode: 'RW', persistent: { size: 10 } };
  const apps = [app('/catalog/shop/web'), app('/catalog/shop/db', volume), app('/catalog/sho')];
  expect(findInstalledEntry(apps, '/catalog/shop')).toMatchObject({ isGroup: true, keepsData: true });
  expect(findInstalledEntry(apps, '/catalog/sho')).toMatchObject({ isGroup: false, keepsData: false });
});

describe('the URL of an entry', () => {
  const at = async (containers: boolean, ports: number[], name = 'redis') => {
    await program('bin/redis-server');
    await program('bin/prometheus');
    const app = await deployed(name, place({ containers, addresses: [], env: { PATH: join(folder, 'bin') } }));
    const tasks = [{ state: 'TASK_RUNNING', host: 'node', ports }];
    const reaching = { domain: 'mesos', taskHost: (host: string) => `at-${host}` };
    return findInstalledEntry([buildAppInfo({ ...app, tasks })], app.id, reaching)?.urls;
  };

  it('has the same name and port for all tasks, and the published port for the host machine', async () => {
    const matchUrl = (address: string) => expect.stringMatching(new RegExp(`^redis://default:\\w+@${address}$`));
    const inCluster = matchUrl('redis.catalog.marathon.mesos:6379');
    expect(await at(false, [])).toEqual({ inCluster, here: matchUrl('at-node:6379') });
    expect(await at(true, [31005])).toEqual({ inCluster, here: matchUrl('at-node:31005') });
  });

  it('has its password percent-encoded', async () => {
    const { definitions } = await prepare('redis', place(), { settings: ['password=p@ss/1'] });
    expect(definitions.apps[0]).toMatchObject({
      env: { REDISCLI_AUTH: 'p@ss/1' },
      labels: { 'devcluster.catalog.url': expect.stringContaining('default:p%40ss%2F1@redis') },
    });
  });

  it('uses the port named outside for the host machine', async () => {
    expect(await at(true, [31005, 31006], 'kafka')).toEqual({
      inCluster: 'kafka.catalog.marathon.mesos:9092',
      here: 'at-node:31005',
    });
  });

  it('uses the port that Mesos assigned if the process listens on it', async () => {
    expect(await at(false, [31005], 'prometheus')).toEqual({
      inCluster: 'http://prometheus.catalog.marathon.mesos:31005',
      here: 'http://at-node:31005',
    });
  });
});

it('the nightly check has the image of every entry', { tags: ['extended'] }, async () => {
  const script = join(import.meta.dirname, '../../../../scripts/release/catalog-images.mjs');
  const { stdout } = await promisify(execFile)(process.execPath, [script]);
  const apps = await Promise.all((await entryNames()).map((name) => deployed(name, place())));
  expect(stdout.trim().split('\n').sort()).toEqual(apps.map(({ container }) => container?.docker?.image).sort());
});

it('postgres has its data at the top of its volume, in a folder that no version of the image refuses', async () => {
  const { env, container } = await deployed('postgres', place(), { settings: ['version=18.1'] });
  expect(env?.PGDATA).not.toContain('/var/lib/postgresql');
  expect(container?.volumes).toContainEqual({ containerPath: env?.PGDATA, hostPath: 'data', mode: 'RW' });
});

describe("minio that was added with MinIO's own image", () => {
  const added = (settings: string[]) => deployed('minio', place(), { settings });
  const again = (app: AppInfo, settings: string[] = []) => deployed('minio', place({ apps: [app] }), { settings });
  const withImage = (app: AppInfo, image: string) =>
    ({ ...app, container: { ...app.container, docker: { ...app.container?.docker, image } } }) as AppInfo;

  it.each([[[]], [['version=RELEASE.2024']]])('stays as it is when it is added again (%j)', async (settings) => {
    const app = withImage(await added(settings), 'minio/minio:RELEASE.2024');
    expect(await again(app)).toEqual(app);
  });

  it('gets the image or the version that the user sets', async () => {
    const fresh = await added([]);
    const app = withImage(fresh, 'minio/minio:RELEASE.2024');
    expect((await again(app, ['image=pgsty/minio'])).container).toEqual(fresh.container);
    expect((await again(app, ['version=RELEASE.2025'])).container?.docker?.image).toBe('minio/minio:RELEASE.2025');
  });
});

describe.each(['minio', 'opensearch', 'prometheus'])('an installed %s', { tags: ['extended'] }, (name) => {
  it.each([
    ['HTTP', 1, 'embedded', [], 'HTTP+MESOS_TCP'],
    ['HTTP', 1, 'upstream', [], 'HTTP+MESOS_TCP after a stop'],
    ['HTTP', 0, 'upstream', [], 'HTTP+MESOS_TCP after a stop'],
    ['HTTP+MESOS_TCP', 1, 'upstream', ['version=9'], 'HTTP+MESOS_TCP'],
    ['HTTP', 1, 'target', [], 'HTTP'],
    ['HTTP', 1, 'target', ['version=9'], 'HTTP with a warning'],
    ['HTTP', 0, 'target', ['version=9'], 'HTTP'],
  ] as const)(
    'with %s and %d instances (%s, %j) gets %s',
    async (protocols, instances, marathon, settings, expected) => {
      const app = serializeApp((await deployed(name, place())) as never) as AppInfo;
      const healthChecks = app.healthChecks!.filter(({ protocol }) => protocols.split('+').includes(protocol));
      const readinessChecks = protocols === 'HTTP' ? [] : app.readinessChecks!;
      const apps = [{ ...app, instances, healthChecks, readinessChecks }];
      const prepared = await prepare(name, place({ apps }), { settings });
      const { definitions, appsToStop, warnings } = planEntryUpgrade(prepared.definitions, {
        marathon,
        apps,
        isBuiltIn: true,
      });
      const checks = definitions.apps[0]!.healthChecks as { protocol: string }[];
      const outcome = [
        checks.map(({ protocol }) => protocol).join('+'),
        ...appsToStop.map(() => 'after a stop'),
        ...warnings.map(() => 'with a warning'),
      ];
      expect(outcome.join(' ')).toBe(expected);
      expect(definitions.apps[0]!.readinessChecks).toHaveLength(expected.includes('MESOS_TCP') ? 1 : 0);
    },
  );

  it("isn't restarted on a target for the label of its data, if that upgrade would stall", async () => {
    const app = serializeApp((await deployed(name, place())) as never) as AppInfo;
    const healthChecks = app.healthChecks!.filter(({ protocol }) => protocol === 'HTTP');
    const apps = [{ ...app, healthChecks, readinessChecks: [] }];
    const { definitions } = await prepare(name, place({ apps }));
    const labelled = mapApps(definitions, (each) => ({
      ...each,
      labels: { ...each.labels, [catalogLabels.data]: '{}' },
    }));
    const upgrade = planEntryUpgrade(labelled, { marathon: 'target', apps, isBuiltIn: true });
    expect([upgrade.definitions.apps[0]!.labels, upgrade.warnings]).toEqual([definitions.apps[0]!.labels, []]);
  });
});
