// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the placeholders of shell templates.
import { execFileSync } from 'node:child_process';
import { getEventListeners } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { identifyProcess, isAlive } from '#support/processes/process';
import { loadScope } from '../../../../src/config/load.ts';
import type { Build } from '../../../../src/config/types.ts';
import { markBuilds, withoutForcePull } from '../../../../src/features/builds/configured-builds.ts';
import { isSelected, parseDockerignore } from '../../../../src/features/builds/path-rules.ts';
import { runRepositoryCommand } from '../../../../src/features/checkout/repository-command.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { allApps } from '../../../../src/features/definitions/definition.ts';
import type { LocalSettings } from '../../../../src/features/definitions/local-settings.ts';
import { imagesOf } from '../../../../src/features/definitions/shape.ts';
import { type LoadOptions, loadDefinitions } from '../../../../src/features/loading/load.ts';
import { skippedWithout } from '../../../support/skipped.ts';

let context: OperationContext;
let interrupt: AbortController;
let messages: string[];

beforeEach(async () => {
  messages = [];
  interrupt = new AbortController();
  const record = (text: string) => void messages.push(text);
  context = {
    cwd: join(await realpath(await mkdtemp(join(tmpdir(), 'repository-'))), 'shop'),
    env: { PATH: process.env.PATH },
    progress: { ...noProgress, warn: record, note: record },
    signal: interrupt.signal,
  };
  await mkdir(context.cwd);
});
afterEach(() => rm(dirname(context.cwd), { recursive: true }));

async function write(files: Record<string, unknown>): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(context.cwd, name)), { recursive: true });
    await writeFile(join(context.cwd, name), typeof content === 'string' ? content : JSON.stringify(content));
  }
}

function commit(folder = '.'): string {
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], {
      cwd: join(context.cwd, folder),
    });
  git('init', '-q');
  git('add', '--no-warn-embedded-repo', '.');
  git('commit', '-qm', 'test');
  return git('rev-parse', 'HEAD').toString().trim();
}

function load(local: Partial<LocalSettings> | undefined, options: Partial<LoadOptions> = {}) {
  return loadDefinitions(context, {
    paths: [join(context.cwd, 'marathon.json')],
    local: local && { apps: [], file: join(context.cwd, 'devcluster.yml'), ...local },
    cluster: {},
    containers: true,
    image: { build: 'never' },
    ...options,
  });
}

const withImage = (id: string, image = 'registry.example.com/web:${TAG}') => ({
  id,
  container: { docker: { image, forcePullImage: true } },
});

describe.skipIf(skippedWithout('git', 'names of built images'))('build', () => {
  const nameFor = async (build: Partial<Build> = {}) =>
    (await load({ build: [{ app: '/web', ...build }] })).images[0]?.name;

  it('gives matching apps one image with the name of {{image}}, which is never pulled', async () => {
    const apps = [withImage('web'), withImage('worker'), withImage('own', '{{image}}'), withImage('db', 'redis:7')];
    await write({ Dockerfile: '', 'marathon.json': { id: '/shop', apps } });
    const image = `devcluster/shop:${commit()}`;
    const { definitions, images } = await load({ build: [{ app: '/shop/w*' }], variables: {} });
    expect(definitions.flatMap(allApps).map(({ definition }) => definition.container)).toEqual([
      ...Array(3).fill({ docker: { image, forcePullImage: false } }),
      { docker: { image: 'redis:7', forcePullImage: true } },
    ]);
    expect(images).toHaveLength(1);
    expect(messages).toEqual([]);
  });

  it('finds an app without an id and an image by the path that a patch names', async () => {
    await write({ Dockerfile: '', 'marathon.json': { container: { docker: { network: 'BRIDGE' } } } });
    const image = `devcluster/shop:${commit()}`;
    const app = '/marathon.json';
    const { definitions } = await load({ build: [{ app }], patches: [{ app, set: { id: '/web' } }] });
    expect(definitions[0]?.apps).toMatchObject([{ id: '/web', container: { docker: { image } } }]);
    await expect(load({ build: [{ app }] })).rejects.toMatchObject({ code: 'NOT_A_DEFINITION' });
  });

  it('leaves forcePullImage of {{image}} alone for a target, and with --image', async () => {
    await write({ Dockerfile: '', 'marathon.json': withImage('/web', '{{image}}') });
    commit();
    const named = { image: { build: 'never', repository: 'registry.example.com/web' } } as const;
    for (const { definitions } of [await load(undefined), await load({}, named)])
      expect(definitions[0]?.apps).toMatchObject([{ container: { docker: { forcePullImage: true } } }]);
  });

  it.each([
    ['a target', 'web:1', undefined],
    ['the own cluster', 'web:1', {}],
    ['an image that `build` replaces', '{{image}}', { build: [{ app: '/web', before: 'touch ran' }] }],
  ])('refuses an --image without effect for %s, before any command runs', async (_, image, local) => {
    await write({ Dockerfile: '', 'marathon.json': withImage('/web', image) });
    await expect(load(local, { image: { build: 'missing', repository: 'shop/web' } })).rejects.toMatchObject({
      code: 'USAGE',
      message: expect.stringContaining('--image would have no effect'),
    });
    expect(existsSync(join(context.cwd, 'ran'))).toBe(false);
  });

  it("needs the container's name for a pod with several images", async () => {
    const container = (name: string) => ({ name, image: { kind: 'DOCKER', id: name, forcePull: true } });
    await write({
      Dockerfile: '',
      'marathon.json': { id: '/web', containers: [container('app'), container('proxy')] },
    });
    const version = commit();
    await expect(nameFor()).rejects.toMatchObject({ hint: expect.stringContaining('app, proxy') });
    const { definitions } = await load({ build: [{ app: '/web', container: 'app' }] });
    expect(definitions[0]?.apps[0]?.containers).toMatchObject([
      { image: { id: `devcluster/shop:${version}`, forcePull: false } },
      { image: { id: 'proxy', forcePull: true } },
    ]);
  });

  it('names another image exactly when an input has changed', { tags: ['slow'] }, async () => {
    await write({
      'marathon.json': withImage('/web'),
      'web/Dockerfile': '',
      'web/.dockerignore': '**/*.log',
      'docker/Web.Dockerfile': '',
      '.gitignore': 'target\n',
    });
    commit();
    const names = [await nameFor({ context: 'web' })];
    const expectNew = async (build: Partial<Build> = {}) => {
      const name = await nameFor({ context: 'web', ...build });
      expect(names).not.toContain(name);
      expect(name).toMatch(/^devcluster\/[a-z0-9/.-]+:[\w.-]{40,128}$/);
      names.push(name);
    };
    await write({ 'elsewhere.txt': '', 'web/target/test.log': '' });
    expect(await nameFor({ context: 'web' })).toBe(names[0]);
    for (const build of [{ args: { A: 1 } }, { args: { A: 2 } }, { target: 'dev' }]) await expectNew(build);
    for (const platform of ['linux/amd64', 'linux/arm64']) await expectNew({ platform });
    for (const env of ['A', 'B']) await expectNew({ secrets: { token: { env } } });
    await expectNew({ dockerfile: '../docker/Web.Dockerfile' });
    await write({ 'docker/Web.Dockerfile': 'FROM scratch' });
    await expectNew({ dockerfile: '../docker/Web.Dockerfile' });
    for (const content of ['first', 'second']) {
      await write({ 'web/target/app.jar': content });
      await expectNew();
    }
  });

  it.each([
    ['in a context that git ignores', true],
    ['outside of git', false],
  ])('notices changes %s', async (_, isVersioned) => {
    await write({ 'marathon.json': withImage('/web'), 'out/image/Dockerfile': '', '.gitignore': 'out\n' });
    if (isVersioned) commit();
    const first = await nameFor({ context: 'out/image' });
    expect(await nameFor({ context: 'out/image' })).toBe(first);
    await write({ 'out/image/app': 'new' });
    expect(await nameFor({ context: 'out/image' })).not.toBe(first);
  });

  it.each([
    ['a generated Dockerfile that Docker ignores too', 'Dockerfile'],
    ['ignored output in a submodule', 'library/target/library.jar'],
  ])('notices a change of %s', { tags: ['slow'] }, async (_, file) => {
    await write({ 'marathon.json': withImage('/web'), Dockerfile: '', 'library/.gitignore': 'target\n' });
    await write({ '.gitignore': 'Dockerfile\n', '.dockerignore': 'Dockerfile\n', [file]: 'first' });
    commit('library');
    commit();
    const first = await nameFor();
    await write({ [file]: 'second' });
    expect(await nameFor()).not.toBe(first);
  });

  it("warns in another checkout that the image isn't built from there", async () => {
    await write({ 'marathon.json': withImage('/web'), Dockerfile: '', '.gitignore': 'feature\n' });
    commit();
    execFileSync('git', ['worktree', 'add', '-q', 'feature'], { cwd: context.cwd });
    const { cwd: main } = context;
    await loadDefinitions(
      { ...context, cwd: join(main, 'feature'), scope: await loadScope({ cwd: join(main, 'feature'), env: {} }) },
      {
        paths: [join(main, 'feature/marathon.json')],
        local: { apps: [], file: join(main, 'devcluster.yml'), build: [{ app: '/web' }] },
        cluster: {},
        containers: true,
        image: { build: 'never' },
      },
    );
    expect(messages).toEqual([expect.stringContaining(`is built from ${main}, not from this checkout`)]);
  });

  it('runs no command only to name an image, and says what is missing', async () => {
    await write({ 'marathon.json': withImage('/web') });
    commit();
    const { definitions } = await load({ build: [{ app: '/web', context: 'out', before: 'touch ran' }] });
    expect(imagesOf(definitions[0]!.apps[0]!)).toEqual(['devcluster/unbuilt']);
    expect(existsSync(join(context.cwd, 'ran'))).toBe(false);
    await expect(nameFor()).rejects.toMatchObject({
      code: 'NO_DOCKERFILE',
      message: `build[0]: there is no ${context.cwd}/Dockerfile`,
    });
  });

  it('warns of an item that matches no app of the project, without running its commands', async () => {
    await write({
      'marathon.json': { id: '/a', cmd: 'x' },
      'ops/b.tmpl': '{"id": "/$B", "container": {"docker": {}}}',
    });
    const build = [{ app: '/b' }, { app: '/typo' }, { app: '/a' }];
    await load({ build, variables: { B: 'b' }, apps: [join(context.cwd, 'ops/b.tmpl')] });
    expect(messages).toEqual([
      'devcluster.yml: build[1] (/typo) matches no app with an image',
      'devcluster.yml: build[2] (/a) matches no app with an image',
    ]);
    messages = [];
    await load({ build, apps: [{ command: 'touch ran' }] });
    expect([messages, existsSync(join(context.cwd, 'ran'))]).toEqual([[], false]);
  });
});

it.each([
  ['node_modules', 'node_modules/a/b.js', true],
  ['node_modules', 'web/node_modules/b.js', false],
  ['**/*.log', 'a.log', true],
  ['/target/', 'target/a.jar', true],
  ['*\n!target/*.jar', 'target/a.jar', false],
  ['*\r\n!target/*.jar\r\n', 'target/a.txt', true],
  ['# target\n./a?[0-9]', 'ab1', true],
  ['a.b', 'axb', false],
  ['conf/**.local', 'conf/a.local', false],
  ['conf/**.local', 'conf/a/.local', true],
  ['**/node_modules\n!README.md', 'a/b/node_modules/c/d', true],
  ['*\n!a/b\na', 'a/b', false],
  ['**/target\n!target/a.jar', 'target/classes/a', false],
  ['c++\n*.{a,b}\n\\#*\n[Bb]in', 'bin/a', true],
  ['a\n![[:alpha:]]', 'a', false],
  ['\uFEFF#a', '#a', false],
])('a .dockerignore with %j excludes %s: %s', (rules, path, isExcluded) => {
  expect(isSelected(parseDockerignore(rules), path)).toBe(isExcluded);
});

it('names the patch that has set an undefined placeholder', async () => {
  await write({ 'marathon.json': [{ id: '/a', cmd: 'x' }] });
  const patches = [{ mem: 1 }, { 'env.A': '{{nothing}}' }, { cpus: 1 }].map((set) => ({ app: '/a', set }));
  await expect(load({ patches })).rejects.toThrow('at /0/env/A (set by patches[1] in devcluster.yml)');
});

describe('a declared variable that is not filled in', () => {
  const variables = { TAG: 'v1', NOTE: 'see ${TAG}' };
  async function loadApp(fields: object, local: Partial<LocalSettings> = {}) {
    await write({ 'marathon.json': { id: '/web', cmd: 'serve', ...fields }, Dockerfile: 'FROM x' });
    const { definitions } = await load({ variables, ...local });
    const warnings = messages.filter((text) => !text.startsWith('Applying')).map((text) => text.replace(/^\S+: /, ''));
    return { app: definitions[0]!.apps[0]!, warnings };
  }

  it.each(['${TAG:+on}', '${TAG#v}', '${TAG%%.*}', '${TAG/v/w}', '${TAG:0:1}', '${TAG^^}', '${#TAG}'])(
    'is warned of in the form %s',
    async (form) => {
      const { app, warnings } = await loadApp({ cmd: `echo ${form}`, env: { A: form } });
      expect(app).toMatchObject({ cmd: `echo ${form}`, env: { A: form } });
      expect(warnings).toEqual(
        ['cmd', 'env.A'].map((field) => `${form} in ${field} stays as it is, since this form isn't supported`),
      );
    },
  );

  it.each(['$', '\\'])('is warned of if %s was meant to escape it', async (sign) => {
    const { app, warnings } = await loadApp({ env: { A: `${sign}\${TAG}` } });
    expect(app.env).toEqual({ A: `${sign}v1` });
    expect(warnings).toEqual(["$$ and \\$ don't escape the variable in env.A"]);
  });

  it.each(['${TAG}', '$TAG', '@TAG@', '${TAG#v}'])('is warned of as %s in a patch', async (form) => {
    const { app, warnings } = await loadApp({}, { patches: [{ app: '/web', set: { 'env.A': form } }] });
    expect(app.env).toEqual({ A: form });
    expect(warnings).toEqual([
      `${form} in patches.0.set.env.A stays as it is, since variables are only filled into definitions`,
    ]);
  });

  it("is warned of in a build's args", async () => {
    const build = [{ app: '/web', args: { A: '${TAG}', B: '${TAG#v}', C: '${OTHER}', D: 1 } }];
    expect((await loadApp(withImage('/web', 'web:${TAG#v}'), { build })).warnings).toEqual([
      '${TAG} in build.0.args.A stays as it is, since variables are only filled into definitions',
      '${TAG#v} in build.0.args.B stays as it is, since variables are only filled into definitions',
    ]);
  });

  it.each<[string, object, Record<string, string>]>([
    ["a command that reads the app's env", { cmd: 'echo ${TAG#v}', env: { TAG: '${TAG}' } }, {}],
    ['a command that sets it', { cmd: 'TAG=v2; echo ${TAG#v}' }, {}],
    ["a patch's command that reads the env", {}, { cmd: 'echo $TAG', 'env.TAG': 'v2' }],
    ["a patch's loop", {}, { cmd: 'for TAG in a b; do echo $TAG; done' }],
    ["a shell's pid before it", { cmd: 'touch $$${TAG}' }, {}],
    ['the value of another variable', { env: { A: '${NOTE}' } }, {}],
    ['a field that a patch replaces', { env: { A: '${TAG#v}' } }, { 'env.A': '1' }],
    ['the forms of other names', { cmd: 'echo ${TAGS#v} $${OTHER}' }, {}],
  ])("isn't warned of for %s", async (_, fields, set) => {
    expect((await loadApp(fields, { patches: [{ app: '/web', set }] })).warnings).toEqual([]);
  });
});

describe('a command of the repository', { tags: ['extended'] }, () => {
  const run = (command: string, timeoutSeconds?: number) =>
    runRepositoryCommand(context, { command, folder: context.cwd, timeoutSeconds, printsDefinitions: true });
  const readChild = () => identifyProcess(Number(readFileSync(join(context.cwd, 'pid'), 'utf8')));
  const startsChild = 'sleep 1000 & echo $! >next; mv next pid';

  it('is printed first, and its output is read as definitions with variables', async () => {
    await write({ 'render.sh': `echo noise >&2; echo 'id: /$NAME'; echo 'cmd: cd {{folder}}'` });
    const { definitions } = await load({ variables: { NAME: 'web' } }, { paths: [{ command: 'sh render.sh' }] });
    expect(messages).toEqual(['$ sh render.sh']);
    expect(definitions[0]?.apps).toMatchObject([{ id: '/web' }]);
  });

  it('shows the end of its log if it fails', async () => {
    await expect(run('seq 100 >&2; exit 3')).rejects.toMatchObject({
      code: 'REPOSITORY_COMMAND_FAILED',
      message: expect.stringMatching(/exited with 3. Its last lines:\n {2}86\n.*\n {2}100$/s),
    });
  });

  it('is stopped at its timeout, and when it prints without end', async () => {
    await expect(run('sleep 1000', 0.05)).rejects.toThrow("didn't end within 0.05 s");
    await expect(run('yes')).rejects.toThrow('printed more than 16 MB');
  });

  it('ends with all its processes on Ctrl-C', async () => {
    const running = run(`${startsChild}; wait`);
    await expect.poll(readChild).toBeDefined();
    const child = readChild()!;
    interrupt.abort(new Error('interrupted'));
    await expect(running).rejects.toThrow('interrupted');
    await expect.poll(() => isAlive(child)).toBe(false);
  });

  it('lets its processes clean up before it is over', async () => {
    const cleanUp = 'echo deleting >&2; sleep 0.2; rm half-written; exit';
    await write({ 'make.sh': `trap '${cleanUp}' TERM; touch half-written; while :; do sleep 0.05; done` });
    const running = run('sh make.sh >/dev/null 2>&1; echo done');
    await expect.poll(() => existsSync(join(context.cwd, 'half-written'))).toBe(true);
    interrupt.abort(new Error('interrupted'));
    await expect(running).rejects.toThrow('interrupted');
    expect(existsSync(join(context.cwd, 'half-written'))).toBe(false);
  });

  it('is killed if it ignores SIGTERM', { tags: ['slow'] }, async () => {
    const running = run(`trap '' TERM; ${startsChild}; wait`);
    await expect.poll(readChild).toBeDefined();
    const child = readChild()!;
    interrupt.abort(new Error('interrupted'));
    await expect(running).rejects.toThrow('interrupted');
    await expect.poll(() => isAlive(child)).toBe(false);
  });

  it('may leave a daemon behind that holds its output open', async () => {
    expect((await run(`${startsChild}; echo done`)).toString()).toBe('done\n');
    process.kill(readChild()!.pid);
  });
});

describe("the course of a repository's command", () => {
  const run = (command: string, folder = context.cwd) =>
    runRepositoryCommand(context, { command, folder, printsDefinitions: false });

  it("doesn't begin after Ctrl-C", async () => {
    interrupt.abort(new Error('interrupted'));
    await expect(run(':')).rejects.toThrow('interrupted');
    expect(messages).toEqual([]);
  });

  it('is shown to a person as a step that leaves no line', async () => {
    const step = { update() {}, done() {}, fail() {}, dismiss: () => void messages.push('dismissed') };
    context.progress = { ...context.progress, isBrief: true, steps: (titles) => titles.map(() => step) };
    await run(':');
    expect(messages).toEqual(['$ :', 'dismissed']);
  });

  it('names the signal that has ended it', async () => {
    await expect(run('kill -KILL $$')).rejects.toMatchObject({ message: '`kill -KILL $$` was ended by SIGKILL' });
  });

  it("leaves no timer or listener behind if it can't be started", async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    await expect(run(':', '/no/such/folder')).rejects.toThrow("`:` can't be started in /no/such/folder");
    expect([vi.getTimerCount(), getEventListeners(context.signal, 'abort')]).toEqual([0, []]);
  });
});

describe('loading', () => {
  const app = { id: '/web', cmd: 'serve' };

  it.each([
    ['a file without an app', [], 'defines no app'],
    [
      'a group that is split',
      [
        { id: '/shop', apps: [] },
        { ...app, id: '/shop/web' },
      ],
      'would remove /shop/web',
    ],
  ])('rejects %s, unless it is lenient', async (_, document, message) => {
    await write({ 'marathon.json': document });
    await expect(load({})).rejects.toThrow(message);
    expect((await load({}, { lenient: true })).definitions).toHaveLength(1);
  });

  it('warns of unknown fields and unfilled placeholders', async () => {
    await write({ 'marathon.json': { ...app, instanses: 2, env: { A: '${A}' } } });
    await load({});
    expect(messages).toEqual([expect.stringContaining('nothing fills in ${A}'), expect.stringContaining('instanses')]);
  });

  it.each([
    [undefined, 'is not defined'],
    [{}, 'nothing fills in ${A} in uris.0'],
  ])('with the variables %j stops at the first error that applies', async (variables, message) => {
    await write({ 'marathon.json': { ...app, cmd: '{{nothing}}', uris: ['${A}'] } });
    await expect(load({ variables })).rejects.toThrow(message);
  });

  it.each([
    [1, 'Applying 1 patch from devcluster.yml'],
    [2, 'Applying 2 patches from devcluster.yml'],
  ])('says that it applies %i patches, and records their fields', async (count, note) => {
    await write({ 'marathon.json': [app, { id: '/db', cmd: 'x' }] });
    const { definitions } = await load({ patches: Array(count).fill({ app: '*eb', set: { mem: 1 } }) });
    expect(messages).toEqual([note]);
    expect(definitions[0]?.patchedFields).toEqual({ '/web': ['mem'], '/db': [] });
  });

  it('finds the patch that has set a field of an app or a group in a list', async () => {
    await write({ 'marathon.json': [{ id: '/shop', apps: [{ ...app, id: 'api' }] }, app] });
    const patches = ['/shop/api', '/web'].map((id) => ({ app: id, set: { mem: 1 } }));
    const { findPatch } = (await load({ patches })).definitions[0]!;
    expect(findPatch?.('groups', 0, ['apps', 0, 'mem'])).toBe('patches[0] in devcluster.yml');
    expect(findPatch?.('apps', 0, ['mem'])).toBe('patches[1] in devcluster.yml');
    expect(findPatch?.('apps', 0, ['cmd'])).toBeUndefined();
  });

  it("keeps an app's id although a patch that sets ids names its file", async () => {
    await write({ 'marathon.json': app });
    const { definitions } = await load({ patches: [{ app: '/marathon.json', set: { id: '/other' } }] });
    expect(definitions[0]?.apps).toMatchObject([{ id: '/web' }]);
  });

  it("doesn't blame a patch for a whole app", async () => {
    await write({ 'marathon.json': app });
    const { findPatch } = (await load({ patches: [{ app: '/web', set: { mem: 1 } }] })).definitions[0]!;
    expect(findPatch?.('apps', 0, [])).toBeUndefined();
  });

  it("doesn't call a patch unused while the output of one command of `apps` is unknown", async () => {
    await write({ 'marathon.json': app });
    await load({ apps: ['marathon.json', { command: 'render' }], patches: [{ app: '/other', set: { mem: 1 } }] });
    expect(messages).toEqual([]);
  });

  it("doesn't warn that git has failed in a folder outside of git", async () => {
    await write({ 'marathon.json': app });
    const { unreadFolders } = await load({}, { withLabels: true });
    expect([messages, unreadFolders.size]).toEqual([[], 0]);
  });

  it('rejects a local variable for a target, and warns of it for a manifest', async () => {
    await write({ 'marathon.json': { ...app, cmd: 'serve ${TAG}' } });
    await expect(load(undefined, { forbiddenVariables: { TAG: 1 } })).rejects.toMatchObject({ code: 'LOCAL_VARIABLE' });
    await load(undefined, { ignoredVariables: { TAG: 1 } });
    expect(messages).toEqual([expect.stringMatching(/json:1: \$\{TAG\} has a value .*, so it isn't filled in$/)]);
  });

  it("only advises declaring a variable for the user's own cluster", async () => {
    await write({ 'marathon.json': '{"id": "/web", "mem": ${MEM}}' });
    await expect(load({})).rejects.toMatchObject({ hint: expect.stringMatching(/^Declare it/) });
    await expect(load(undefined)).rejects.toMatchObject({ hint: expect.stringContaining('only for your own cluster') });
  });
});

describe('the marker of a build', () => {
  const container = (name: string, id?: string) => ({ name, ...(id && { image: { id, forcePull: true } }) });
  const pod = { id: '/web', containers: [container('app', 'a'), container('proxy', 'b'), container('shell')] };

  it.each([
    ['app', ['build[0]', 'b'], 1],
    ['shell', ['a', 'b'], 0],
    ['typo', ['a', 'b'], 0],
  ])("goes to the image of a pod's container %s, if it has one", (name, images, used) => {
    const usage = new Map();
    const marked = markBuilds(pod, [{ app: '/web', container: name }], { usage });
    expect([imagesOf(marked as typeof pod), usage.size]).toEqual([images, used]);
  });

  it("needn't name a container if all images of the pod are the same", () => {
    const containers = [container('app', 'a'), container('worker', 'a'), container('shell')];
    expect(markBuilds({ id: '/web', containers }, [{ app: '/web' }])).toEqual({
      id: '/web',
      containers: [container('app', 'build[0]'), container('worker', 'build[0]'), container('shell')],
    });
  });

  it("turns off the pull of that image alone among a pod's images", () => {
    expect(withoutForcePull(pod, ['a']).containers).toEqual([
      { name: 'app', image: { id: 'a', forcePull: false } },
      ...pod.containers.slice(1),
    ]);
  });
});
