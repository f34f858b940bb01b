/** @module-tag extended */
// Which Dockerfile `init --from --build` gives to an image, and how it is built.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: The files are templates for a shell.
import { describe, expect, it } from 'vitest';
import { listSources, parseInstructions } from '../../../../../src/features/builds/dockerfile-syntax.ts';
import { interpolate } from '../../../../../src/features/builds/interpolate.ts';
import { listComposeServices } from '../../../../../src/features/init/internal/compose.ts';
import { listDockerfiles } from '../../../../../src/features/init/internal/dockerfiles.ts';
import { listImageUses, matchImages } from '../../../../../src/features/init/internal/images.ts';
import { app, dockerfile, type Files } from '../../../cli/init-repository.ts';
import { openRepository, toCandidates } from '../repository.ts';

/** The images of apps by their names. */
type Images = Record<string, string>;
/** A list names Dockerfiles whose content doesn't matter. */
type Content = string[] | Files;

const plain = (...paths: string[]) => Object.fromEntries(paths.map((path) => [path, dockerfile()]));
const [one, two] = ['r.io/one:1', 'r.io/two:1'];
/** Beside these, no image is the only one. */
const foreign = { x: 'other.io/x', y: 'other.io/y' };

async function match(images: Images, content: Content, file = 'apps.json') {
  const repository = await openRepository(Array.isArray(content) ? plain(...content) : content);
  const candidates = await toCandidates({ [file]: Object.entries(images).map(([id, image]) => app(id, image)) });
  const services = listComposeServices(repository, expect.unreachable);
  return matchImages(repository, candidates.flatMap(listImageUses), listDockerfiles(repository), services);
}

const findPaths = async (...args: Parameters<typeof match>) =>
  Object.fromEntries((await match(...args)).map(({ use, dockerfile }) => [use.app.slice(1), dockerfile.path]));

describe('the only Dockerfile', () => {
  it.for<[Images, string[]]>([
    [{ web: one, plain: 'base:1' }, ['web']],
    [{ web: one, cache: 'mirror.io/redis' }, ['web']],
    [{ web: one, login: 'ann/gate' }, ['web']],
    [{ web: 'team/store', stats: 'ann/redis-exporter' }, ['web']],
    [{ web: 'team/store', mail: 'postbox/postbox' }, ['web']],
    [{ web: 'team/store', stats: 'team/redis-exporter' }, []],
    [{ web: 'team/store', stats: 'r.io/redis-exporter' }, []],
    [{ web: 'team/store', login: 'ann/gate' }, []],
    [{ web: one, other: 'other.io/two' }, []],
    [{ web: 'r.io/image', worker: 'r.io/image:2' }, ['web', 'worker']],
    [{ web: 'r.io/code', worker: 'r.io/code-dev' }, ['web', 'worker']],
    [{ web: 'r.io/image', worker: 'r.io/main' }, []],
    [{ web: 'r.io/shop-front', other: two }, ['web']],
    [{ web: 'r.io/shop-front', other: 'r.io/shop-back' }, []],
    [{ shop: 'bitnami/redis' }, []],
  ])('among %j builds %j', async ([images, apps]) => {
    expect(Object.keys(await findPaths(images, ['Dockerfile']))).toEqual(apps);
  });
});

describe('the only image', () => {
  it.for([
    ['Dockerfile', 'docker/Dockerfile'],
    ['docker/Dockerfile', 'Containerfile'],
    ['Dockerfile.prod', 'Dockerfile.dev'],
    ['Dockerfile.dev', 'Dockerfile.run'],
    ['Dockerfile.run', 'Dockerfile.build'],
    ['Dockerfile.build', 'a/Dockerfile'],
    ['b/Dockerfile', 'a/c/Dockerfile'],
    ['a/Dockerfile', 'Dockerfile.bak'],
    ['a/Dockerfile', 'submodule/one/Dockerfile'],
    ['a/one/Dockerfile', 'b/one/Dockerfile'],
  ])('prefers %s to %s', async (paths) => {
    expect(await findPaths({ web: one }, paths)).toEqual({ web: paths[0] });
  });

  it.for([
    ['update-docs', 'docs/Dockerfile'],
    ['jenkins-42', 'jenkins/Dockerfile'],
    ['fix-tests', 'Dockerfile.tests'],
  ])("keeps the root's Dockerfile with the tag %s of a branch or build, beside %s", async ([tag, other]) => {
    expect(await findPaths({ web: `r.io/one:${tag}` }, ['Dockerfile', other!])).toEqual({ web: 'Dockerfile' });
  });

  it('prefers the Dockerfile that a script builds, among equals', async () => {
    const files = { ...plain('a/Dockerfile', 'b/Dockerfile'), 'ship.sh': 'docker build -t $NAME b' };
    expect(await findPaths({ web: one }, files)).toEqual({ web: 'b/Dockerfile' });
  });
});

describe('an image among others', () => {
  const extending = (base: string) => ({ 'a/Dockerfile': `FROM base:1\nFROM ${base}` });

  it.for<[string, Content, string | undefined]>([
    ['r.io/orders', ['Dockerfile', 'orders/Dockerfile'], 'orders/Dockerfile'],
    ['r.io/code', ['Dockerfile', 'web/Dockerfile'], 'web/Dockerfile'],
    ['r.io/${ORDERS_IMAGE}', ['Dockerfile', 'orders/Dockerfile'], 'orders/Dockerfile'],
    ['r.io/infra', ['Dockerfile', 'infra/Dockerfile'], 'infra/Dockerfile'],
    ['r.io/a-job', ['a/Dockerfile', 'a/Dockerfile.job'], 'a/Dockerfile.job'],
    ['r.io/orders', ['orders-import/Dockerfile'], 'orders-import/Dockerfile'],
    ['r.io/shop-orders', ['Dockerfile', 'orders/Dockerfile'], 'orders/Dockerfile'],
    ['r.io/shop-orders', ['Dockerfile', 'Dockerfile.orders'], 'Dockerfile.orders'],
    ['r.io/code:billing-1', ['Dockerfile', 'billing/Dockerfile'], 'billing/Dockerfile'],
    ['r.io/varnishd:with-tools', ['tools/Dockerfile'], undefined],
    ['r.io/code:billing-emails', ['billing/Dockerfile', 'emails/Dockerfile'], 'billing/Dockerfile'],
    ['r.io/reorders', ['orders/Dockerfile'], undefined],
    ['r.io/redis', ['redis/Dockerfile'], 'redis/Dockerfile'],
    ['r.io/redis', ['web/Dockerfile'], undefined],
    ['redis:7', ['redis/Dockerfile'], undefined],
    ['base:1', ['base/Dockerfile'], undefined],
    ['r.io/nginx', extending('nginx:1'), 'a/Dockerfile'],
    ['r.io/nginx', extending('httpd:1'), undefined],
    ['team/kit:1', { ...extending('team/kit:1'), ...plain('web/Dockerfile') }, undefined],
  ])('such as %s has among %j the Dockerfile %s', async ([web, content, expected]) => {
    expect((await findPaths({ web, ...foreign }, content)).web).toBe(expected);
  });
});

describe("the Dockerfile in a definition's folder", () => {
  it.for<[Images, Images]>([
    [{ web: one }, { web: 'a/Dockerfile' }],
    [{ web: one, other: two }, {}],
    [{ web: 'r.io/a', other: 'other.io/two' }, { web: 'a/Dockerfile' }],
    [{ web: 'bitnami/redis' }, {}],
  ])('among %j builds %j', async ([images, expected]) => {
    expect(await findPaths(images, ['Dockerfile', 'a/Dockerfile'], 'a/apps.json')).toEqual(expected);
  });
});

describe('the last Dockerfile', () => {
  it.for<[Images, string[], string[]]>([
    [{ last: two }, ['b/Dockerfile'], ['last']],
    [{ last: two, twin: two }, ['b/Dockerfile', 'submodule/Dockerfile'], ['last', 'twin']],
    [{ last: two, foreign: 'other.io/three' }, ['b/Dockerfile'], ['last']],
    [{ last: two, rival: 'r.io/three' }, ['b/Dockerfile'], []],
    [{ last: two }, ['b/Dockerfile', 'c/Dockerfile'], []],
    [{ last: two }, ['b/Dockerfile.run'], []],
    [{ last: two }, ['redis/Dockerfile'], []],
    [{ last: two }, ['builder/Dockerfile'], []],
  ])('for the images %j, among %j, builds %j', async ([images, paths, apps]) => {
    const named = ['one/Dockerfile', 'api/Dockerfile'];
    expect(await findPaths({ web: one, api: 'r.io/api', ...images }, [...named, ...paths])).toEqual({
      web: named[0],
      api: named[1],
      ...Object.fromEntries(apps.map((name) => [name, 'b/Dockerfile'])),
    });
  });
});

describe("a repository's own build", () => {
  const script = (...lines: string[]) => ({ 'ci/ship.sh': lines.join('\n') });
  const compose = (web: object) => ({ 'compose.yml': { services: { web } } });

  it.for<[string, Files, string | undefined]>([
    ['nginx:own', script('docker build -t nginx:own b'), 'b/Dockerfile'],
    ['nginx:1', script('docker build -t nginx:own b'), undefined],
    [one, script('docker build -t one:2 a', 'docker build -t one:1 -t one:3 b'), 'b/Dockerfile'],
    [one, script('cd b', 'docker build -t one .'), 'b/Dockerfile'],
    [one, script('cd missing', 'docker build -t one b'), 'b/Dockerfile'],
    [one, script('NAME=one', 'docker build -t $NAME b'), 'b/Dockerfile'],
    [one, { 'README.md': 'docker build -t one b' }, 'b/Dockerfile'],
    [one, { 'notes.txt': 'docker build -t one b' }, undefined],
    [one, compose({ build: 'b' }), 'b/Dockerfile'],
    [one, { 'compose.yml': { services: { webs: { build: 'b' } } } }, 'b/Dockerfile'],
    ['bitnami/redis', compose({ build: 'b' }), undefined],
  ])('of %s by %j uses %s', async ([web, files, expected]) => {
    const paths = await findPaths({ web, ...foreign }, { ...plain('a/Dockerfile', 'b/Dockerfile'), ...files });
    expect(paths.web).toBe(expected);
  });

  it.for<[string, unknown[], string | undefined]>([
    ['dev', [], 'dev'],
    ['dev', ['data:/data'], 'dev'],
    ['dev', ['data:/data', '.:/app'], undefined],
    ['dev', [{ type: 'bind', source: '.', target: '/app' }], undefined],
    ['run', ['.:/app'], 'run'],
    ['${STAGE}', [], undefined],
  ])('of the stage %s with the volumes %j has the target %s', async ([target, volumes, expected]) => {
    const files = { ...plain('Dockerfile'), ...compose({ build: { context: '.', target }, volumes }) };
    expect((await match({ web: one }, files))[0]?.build).toEqual({ context: '.', target: expected });
  });

  it('gives each app the Compose service of its name, if several build one Dockerfile', async () => {
    const services = { web: { build: '.', image: one }, worker: { build: '.', image: one } };
    const matches = await match({ worker: one, web: one }, { ...plain('Dockerfile'), 'compose.yml': { services } });
    expect(matches.map(({ service }) => service?.name)).toEqual(['worker', 'web']);
  });
});

describe('a build', () => {
  it.for<[string, (string | undefined)[]]>([
    ['FROM base:1 AS webs\nFROM base:1 AS two', ['webs', 'two']],
    ['FROM base:1 AS web\nFROM web AS two', []],
  ])('of %j has the targets %j', async ([Dockerfile, targets]) => {
    expect((await match({ web: one, other: two }, { Dockerfile })).map(({ build }) => build.target)).toEqual(targets);
  });

  it.for<[string, string[], string]>([
    ['COPY a b /', ['docker/a', 'a', 'b'], '.'],
    ['COPY a /', ['docker/a', 'a'], 'docker'],
    ['COPY a /', ['service/a'], 'service'],
    ['COPY a /', ['service/a', 'other/a'], '.'],
    ['COPY *.js /', ['docker/a.js'], 'docker'],
    ['COPY a.jar /', ['pom.xml'], 'target'],
    ['COPY a.jar a.conf /', ['pom.xml'], '.'],
    ['COPY . /', ['pom.xml'], '.'],
  ])('with %s and the files %j has the context %s', async ([line, paths, context]) => {
    const files = { 'docker/Dockerfile': dockerfile(line), ...Object.fromEntries(paths.map((path) => [path, ''])) };
    const [found] = await match({ web: one }, files);
    expect([found?.build.context, found?.build.args]).toEqual([context, undefined]);
  });

  it.for([
    ['COPY . /', 'index.php', '.'],
    ['COPY . /', 'php/index.php', 'php'],
    ['RUN true', 'index.php', 'php'],
  ] as const)('of php/Dockerfile with %s beside %s has the context %s', async ([line, path, context]) => {
    const [found] = await match({ web: one }, { 'php/Dockerfile': dockerfile(line), [path]: '' });
    expect(found?.build.context).toBe(context);
  });

  it('lacks only the sources that are required and known', async () => {
    const Dockerfile = dockerfile('COPY . a b.lock* $UNSET **/c d* e* /');
    expect((await match({ web: one }, { Dockerfile, d1: '' }))[0]?.missing).toEqual(['a', 'e*']);
  });
});

it('lists the image of an app for Docker, also if a script adds it', async () => {
  const apps = [{ id: '/a', cmd: 'a' }, { id: '/b', container: { docker: {} } }, app('/c', 'r.io/${STAGE}-api')];
  expect((await toCandidates({ 'all.json': apps })).flatMap(listImageUses)).toEqual([
    { file: 'all.json', app: '/b', image: '', names: ['', 'b'] },
    { file: 'all.json', app: '/c', image: 'r.io/${STAGE}-api', names: ['api', 'c'] },
  ]);
});

describe('a Dockerfile', () => {
  it.for<[string, string[]]>([
    ['ENV DIR out\nCOPY $DIR /', ['out']],
    ['ENV DIR=out\nCOPY $DIR /', ['out']],
    ['ENV DIR=out\nARG DIR\nCOPY $DIR /', ['out']],
    ['ENV DIR=out\nENV OTHER DIR=in\nLABEL DIR=in\nRUN DIR in\nCOPY $DIR /', ['out']],
    ['ARG MODE=out\nCOPY $MODE /', ['given']],
    ['ENV MODE=out\nCOPY $MODE /', ['out']],
    ['COPY --link --from=a b /\nRUN cp c /\nADD https://example.com/d e/ /', ['e']],
    ['COPY a \\\n# b\n\n c /', ['a', 'c']],
    ['# escape=`\nCOPY a `\n b /', ['a', 'b']],
    ['COPY ["a b", "/"]', ['a b']],
    ['RUN <<END\nCOPY a /\nCOPY b /\nEND\nCOPY c /', ['c']],
    ['LABEL <<END\nCOPY a /', ['a']],
  ])('with %j copies %j', ([text, sources]) => {
    expect(listSources(parseInstructions(text), { MODE: 'given' })).toEqual(sources);
  });

  it.for<[string, boolean, number?]>([
    ['EXPOSE 80/tcp 81', false, 80],
    ['COPY . /', true],
    ['RUN --network=none --mount=target=/src make', true],
    ['FROM node:6-onbuild', true],
  ])('with %j reads its context: %s', async ([line, readsContext, port]) => {
    const dockerfiles = listDockerfiles(await openRepository({ Dockerfile: dockerfile(line) }));
    expect(dockerfiles).toMatchObject([{ readsContext, port }]);
  });
});

it.for([
  ['${SET:-b} ${EMPTY:-b} ${UNSET:-b}', 'a b b'],
  ['${SET-b} ${EMPTY-b} ${UNSET-b}', 'a  b'],
  ['${SET:+b} ${EMPTY:+b} ${UNSET:+b}', 'b  '],
  ['${SET+b} ${EMPTY+b} ${UNSET+b}', 'b b '],
  ['$SET ${UNSET:?b} $$SET', 'a $? $SET'],
  ['${UNSET:-${EMPTY:-$SET}}', 'a'],
] as const)('interpolates %s as %j', ([text, expected]) => {
  expect(interpolate(text, new Map(Object.entries({ SET: 'a', EMPTY: '' })))).toBe(expected);
});
