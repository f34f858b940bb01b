/** @module-tag extended */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { timeUuid } from '#marathon/model/ids';
import type { AppInfo } from '#protocols/marathon/types';
import { compareEntryData } from '../../../../src/features/catalog/data-compatibility.ts';
import {
  type EntryDataInfo,
  entryDataInfoSchema,
  readEntryDataInfo,
} from '../../../../src/features/catalog/data-info.ts';
import { adoptRestoredData, labelEntryData } from '../../../../src/features/catalog/data-label.ts';
import type { EntryDestination } from '../../../../src/features/catalog/destination.ts';
import { withEntry } from '../../../../src/features/catalog/find.ts';
import {
  judgeVersion,
  parsePrintedVersion,
  parseTagVersion,
} from '../../../../src/features/catalog/internal/data-versions.ts';
import type { AppHistory } from '../../../../src/features/catalog/internal/first-options.ts';
import { readEntryPassword } from '../../../../src/features/catalog/password.ts';
import { prepareEntry } from '../../../../src/features/catalog/prepare.ts';
import { buildAppInfo } from '../../../support/builders.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'catalog data-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const docker = { runtime: 'docker', env: {} } as const;
const fail = () => Promise.reject(new Error('Marathon has no history'));
const noHistory: AppHistory = { app: fail, versions: fail, version: fail };
const healthy = { instances: 1, tasksRunning: 1, tasksHealthy: 1 };

interface AddOptions {
  /** The app that is installed. */
  over?: AppInfo;
  /** The folder with the programs, for local processes. */
  path?: string;
  history?: AppHistory;
}

/** Returns the app that `catalog add` deploys, the one that earlier releases would deploy, and the warnings. */
function add(text: string, settings: string[] = [], { over, path, history = noHistory }: AddOptions = {}) {
  const destination: EntryDestination = {
    containers: path === undefined,
    addresses: [],
    cluster: { domain: 'mesos', marathons: [], tasksAt: '127.0.0.1' },
    env: { PATH: path },
    apps: over ? [over] : [],
  };
  return withEntry(text, { cwd: folder, signal: new AbortController().signal }, async (entry) => {
    const prepared = await prepareEntry(entry, destination, { settings });
    const { definitions, warnings } = await labelEntryData(entry, prepared, destination, history);
    const toApp = (definition: unknown) => ({ ...(definition as object), ...healthy }) as AppInfo;
    return { app: toApp(definitions.apps[0]), earlierApp: toApp(prepared.definitions.apps[0]), warnings };
  });
}

/** Makes a folder with stand-ins for programs, which print a version. */
async function installPrograms(version: string): Promise<string> {
  const path = await mkdtemp(join(folder, 'bin-'));
  for (const name of ['postgres', 'initdb', 'mysqld', 'redis-server'])
    await writeFile(join(path, name), `#!/bin/sh\necho "${name} (Stand-in) ${version}"\n`, { mode: 0o755 });
  return path;
}

async function writeEntry(frontMatter: string): Promise<string> {
  const path = join(await mkdtemp(join(folder, 'entry-')), 'mine');
  const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }];
  await mkdir(path);
  await writeFile(join(path, 'marathon.json'), JSON.stringify({ id: 'x', cmd: 'serve', container: { volumes } }));
  await writeFile(join(path, 'README.md'), `---\n${frontMatter}\n---\n`);
  return path;
}

async function readInfo(entry: string, settings: string[] = [], options: AddOptions = {}): Promise<EntryDataInfo> {
  const { app } = await add(entry, settings, options);
  return (await readEntryDataInfo(app, { runtime: options.path ? 'process' : 'docker', env: {} }))!;
}

describe('an option that applies only to new data', () => {
  it.each(['database=shop', 'password=another'])('%s is warned of on each run until it is set back', async (set) => {
    const created = await add('postgres');
    const changed = await add('postgres', [set], { over: created.app });
    expect(created.warnings).toEqual([]);
    expect(changed.warnings).toEqual([expect.stringMatching(/only to new data.*`devcluster catalog remove postgres`/)]);
    const again = await add('postgres', [], { over: changed.app });
    expect([again.app, again.warnings]).toEqual([changed.app, changed.warnings]);
    expect((await add('postgres', ['database=app', 'password=(random)'], { over: again.app })).warnings).toEqual([]);
  });

  it.each([
    ['mysql', 1],
    ['mariadb', 1],
    ['mongodb', 1],
    ['rabbitmq', 1],
    ['redis', 0],
    ['minio', 0],
  ])('gives another password of %s in Docker %i warnings', async (entry, count) => {
    const { app } = await add(entry);
    expect((await add(entry, ['password=another'], { over: app })).warnings).toHaveLength(count);
  });

  it('is not warned of in the runtime that applies it at each start', async () => {
    const path = await installPrograms('8.4.2');
    const { app } = await add('mysql', [], { path });
    expect((await add('mysql', ['database=shop', 'password=another'], { over: app, path })).warnings).toEqual([]);
  });

  it("is warned of if the default of the user's own entry changes", async () => {
    const declare = (name: string) => writeEntry(`options: { name: ${name} }\ndata: { initialOptions: [name] }`);
    const { app } = await add(await declare('first'));
    const { warnings } = await add(await declare('second'), [], { over: app });
    expect(warnings).toEqual([expect.stringContaining("created with name 'first'")]);
  });

  it("must be one of the entry's options", async () => {
    await expect(add(await writeEntry('data: { initialOptions: { docker: [name] } }'))).rejects.toMatchObject({
      code: 'BAD_CATALOG_ENTRY',
      message: expect.stringContaining("README.md:2: data.initialOptions: 'name' is not among the options"),
    });
  });

  it("gets a random password in the user's own entry too, which adopts the default with earlier data", async () => {
    const entry = await writeEntry('options: { password: printed }\ndata: { initialOptions: [password] }');
    const { app } = await add(entry);
    expect(readEntryPassword(app)).not.toBe('printed');
    const saved = { ...(await readInfo(entry, ['password=printed'])), password: undefined };
    expect(readEntryPassword(await adoptRestoredData(app, saved, docker))).toBe('printed');
  });

  it('leaves an entry that declares nothing as it is', async () => {
    const { app, earlierApp } = await add(await writeEntry('options: { password: a }'));
    expect(app).toEqual(earlierApp);
  });
});

describe('an entry that an earlier release has added', () => {
  it('gets the label of its data, and no other change', async () => {
    const { earlierApp } = await add('postgres', ['database=shop']);
    const { app, warnings } = await add('postgres', [], { over: earlierApp });
    const labels = { ...earlierApp.labels, 'devcluster.catalog.data': expect.stringContaining('"initial":"shop"') };
    expect([app, warnings]).toEqual([{ ...earlierApp, labels }, []]);
    expect((await add('postgres', [], { over: app })).app).toEqual(app);
  });

  it('remembers its options from the first change on', async () => {
    const { earlierApp } = await add('postgres', ['database=shop']);
    const { app } = await add('postgres', ['database=other'], { over: earlierApp });
    expect((await add('postgres', [], { over: app })).warnings).toEqual([expect.stringContaining("database 'shop'")]);
  });

  it('is compared with the version for which its volume was created', async () => {
    const apps = await Promise.all(
      ['removed', 'first', 'later'].map((name) => add('postgres', [`database=${name}`, 'password=a'])),
    );
    const versions = [1000, 2000, 3000].map((ms) => new Date(ms).toISOString());
    const over = apps[2]!.earlierApp;
    const localVolumes = [{ persistenceId: `catalog_postgres#data#${timeUuid(2000, Math.random)}` }];
    const history: AppHistory = {
      app: async () => buildAppInfo({ ...over, tasks: [{ localVolumes }] }),
      versions: async () => versions.toReversed(),
      version: async (_, version) => apps[versions.indexOf(version)]!.earlierApp,
    };
    const { app, warnings } = await add('postgres', [], { over, history });
    expect(warnings).toEqual([expect.stringContaining("database 'first'")]);
    expect((await add('postgres', [], { over: app })).warnings).toEqual(warnings);
    expect((await add('postgres', ['database=first'], { over, history })).warnings).toEqual([]);
  });
});

describe('a changed version', () => {
  const failing = (app: AppInfo): AppInfo => ({ ...app, tasksRunning: 0, tasksHealthy: 0 });

  it("is warned of while it can't open the data", async () => {
    const { earlierApp } = await add('postgres', ['version=16.4']);
    const changed = await add('postgres', ['version=17'], { over: earlierApp });
    expect(changed.warnings).toEqual([expect.stringMatching(/version 16.4, which version 17 can't.*catalog remove/)]);
    const over = failing(changed.app);
    expect((await add('postgres', [], { over })).warnings).toEqual(changed.warnings);
    expect((await add('postgres', ['version=16.6'], { over })).warnings).toEqual([]);
  });

  it('converts the data once, unless it fails', async () => {
    const { app: first } = await add('mongodb', ['version=7.0']);
    const { app, warnings } = await add('mongodb', ['version=8.0'], { over: first });
    expect(warnings).toEqual([expect.stringContaining('converts it')]);
    expect(await add('mongodb', [], { over: app })).toMatchObject({ app, warnings: [] });
    expect((await add('mongodb', ['version=7.0'], { over: app })).warnings).toEqual([expect.stringContaining("can't")]);
    expect((await add('mongodb', ['version=7.0'], { over: failing(app) })).warnings).toEqual([]);
  });

  it("is the installed program's with local processes", async () => {
    const path = await installPrograms('15.18');
    const { app: over } = await add('postgres', [], { path });
    expect((await add('postgres', ['version=12'], { over, path })).warnings).toEqual([]);
    const { warnings } = await add('postgres', [], { over, path: await installPrograms('17.2') });
    expect(warnings).toEqual([expect.stringContaining("15.18, which the installed version 17.2 can't open")]);
  });

  it.each([
    ['same-major', '17.9', '17.2', 'compatible'],
    ['same-major', '16', '17', 'incompatible'],
    ['same-or-newer', '7.4.1', '7.0.15', 'incompatible'],
    ['same-or-newer', '7.4.1', '7.4.0', 'compatible'],
    ['same-or-newer', '8.4', '8', 'compatible'],
    ['same-or-newer', '9.6', '10.1', 'upgrade'],
    ['same-or-newer', '8.4', undefined, 'unknown'],
    ['same-or-newer', '7', '7.0.15', 'unknown'],
    ['same-or-newer', '3.10.1', '3.12.1', 'upgrade'],
    [undefined, '3', '2', 'compatible'],
  ] as const)('with %s, from %s to %s is %s', (rule, data, program, verdict) => {
    expect(judgeVersion({ entry: 'store', rules: { versions: rule } }, data, program)).toBe(verdict);
  });

  it.each([
    ['postgres', '9.5.25', '9.6.24', 'incompatible'],
    ['postgis', '9.6', '9.5', 'incompatible'],
    ['postgres', '9.5', '9', 'incompatible'],
    ['postgres', '9.6.1', '9', 'compatible'],
    ['postgres', '9.6.1', '9.6.24', 'compatible'],
    ['postgres', '10.1', '10.23', 'compatible'],
    ['store', '9.5', '9.6', 'compatible'],
  ])('of %s, which needs the same major, from %s to %s is %s', (entry, data, program, verdict) => {
    expect(judgeVersion({ entry, rules: { versions: 'same-major' } }, data, program)).toBe(verdict);
  });

  it('is read from tags and from the output of programs', () => {
    const tags = ['4.2.5-management', 'v2.55.1', '17', 'latest', '3fa9c1'];
    expect(tags.map(parseTagVersion)).toEqual(['4.2.5', '2.55.1', '17', undefined, undefined]);
    const outputs = [
      'postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)',
      'Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0',
      '/opt/mysql 5.7/bin/mysqld  Ver 8.4.2 for Linux',
      'db version v8.0.23\nBuild Info: {',
    ];
    expect(outputs.map(parsePrintedVersion)).toEqual(['15.18', '7.0.15', '8.4.2', '8.0.23']);
  });
});

describe('the description of saved data', () => {
  const id = '/catalog/postgres';

  it('is plain JSON with the password, with or without the label', async () => {
    const { app, earlierApp } = await add('postgres', ['password=sw0rdfish']);
    for (const each of [app, earlierApp]) {
      const info = await readEntryDataInfo(each, docker);
      expect(info).toMatchObject({ entry: 'postgres', dataVersion: '17.9', options: [{ initial: 'app' }] });
      expect(JSON.stringify({ ...info, password: undefined })).not.toContain('sw0rdfish');
      expect(info?.password).toBe('sw0rdfish');
      expect(entryDataInfoSchema.parse({ ...JSON.parse(JSON.stringify(info)), later: 1 })).toEqual(info);
    }
  });

  it('exists only for apps from the catalog, even if their labels are damaged', async () => {
    const { app } = await add('redis');
    expect(await readEntryDataInfo({ ...app, labels: {} }, docker)).toBeUndefined();
    const labels = { 'devcluster.catalog': '../mine', 'devcluster.catalog.data': '{' };
    expect(await readEntryDataInfo({ ...app, labels }, docker)).toMatchObject({ entry: '../mine', options: [] });
  });

  it.each(['x'.repeat(256), '\x1b[2J'])('is rejected with a text that is too long or not printable', (entry) => {
    expect(entryDataInfoSchema.safeParse({ entry, runtime: 'docker' }).success).toBe(false);
  });

  it('conflicts with another database and version, and names the entry that fits', async () => {
    const saved = await readInfo('postgres', ['database=my shop', 'version=16.4']);
    const { conflicts } = compareEntryData('/catalog/db', saved, await readInfo('postgres'));
    const hint = expect.stringMatching(
      /remove db`.*`devcluster catalog add postgres --name db --set 'database=my shop' --set version=16.4`/,
    );
    expect(conflicts).toEqual([
      { message: expect.stringContaining("version 17.9 can't open"), hint },
      { message: expect.stringContaining("database 'my shop'"), hint },
    ]);
    const fitting = await readInfo('postgres', ['database=my shop', 'version=16.4']);
    expect(compareEntryData(id, saved, fitting)).toEqual({ conflicts: [], warnings: [] });
  });

  it('fits its own entry after an option has changed', async () => {
    const info = await readInfo('postgres', ['database=shop'], { over: (await add('postgres')).app });
    expect(compareEntryData(id, info, info)).toEqual({ conflicts: [], warnings: [expect.stringContaining("'app'")] });
  });

  it('conflicts with the other runtime unless the files are the same', async () => {
    const compare = async (entry: string, version: string) => {
      const saved = await readInfo(entry, [], { path: await installPrograms(version) });
      return compareEntryData(id, saved, await readInfo(entry)).conflicts;
    };
    expect(await compare('postgres', '17.2')).toMatchObject([{ hint: expect.stringContaining('--runtime process') }]);
    expect(await compare('redis', '7.0.15')).toEqual([]);
  });

  it('conflicts with another entry of the same name', async () => {
    const { conflicts } = compareEntryData('/catalog/db', await readInfo('mysql'), await readInfo('mariadb'));
    expect(conflicts).toMatchObject([{ hint: expect.stringContaining('catalog add mysql --name db') }]);
  });

  it('warns if data that is tied to an address moves', async () => {
    const info = await readInfo('rabbitmq');
    const { warnings } = compareEntryData(id, { ...info, address: '127.1.0.1' }, { ...info, address: '127.2.0.1' });
    expect(warnings).toEqual([expect.stringContaining('will start empty')]);
  });

  it("changes no label if an entry's own data is restored", async () => {
    const { app, earlierApp } = await add('postgres');
    for (const each of [app, earlierApp]) {
      const saved = (await readEntryDataInfo(each, docker))!;
      expect(await adoptRestoredData(each, saved, docker)).toEqual({ labels: undefined, warnings: [] });
    }
  });

  it('replaces the initial password when it is restored with only its hash', async () => {
    const { app } = await add('postgres');
    const saved = { ...(await readInfo('postgres', ['password=b'])), password: undefined };
    const { labels = {}, warnings } = await adoptRestoredData(app, saved, docker);
    expect(warnings).toEqual([expect.stringContaining('another password')]);
    const over = { ...app, labels };
    expect((await add('postgres', [], { over })).warnings).toHaveLength(1);
    expect((await add('postgres', ['password=b'], { over })).warnings).toEqual([]);
  });
});
