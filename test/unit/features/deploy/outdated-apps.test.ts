// Which apps `deploy` replaces although their definitions are unchanged. A stub stands in for the Docker engine.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { AppInput } from '../../../../src/clients/marathon.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { planFiles } from '../../../../src/features/deploy/plan-files.ts';
import type { Save } from '../../../../src/features/deploy/types.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createRecordingContext } from '../recorded-progress.ts';

interface Scenario {
  /** The engine's images by name or id. */
  images?: Record<string, object>;
  /** Each container's app, the name that it was started with (unless it is gone by now), and its image's id. */
  containers?: [string, string | undefined, string][];
  built?: { name: string; isRebuilt: boolean }[];
  runtime?: 'docker' | 'process' | 'target';
  save?: Save;
  isUnversioned?: boolean;
  unreadFolders?: string[];
  /** The state folder of an earlier comparison. */
  stateHome?: string;
  configFile?: string;
}

/** Compares definitions from /shop/app.json with the same ones in Marathon. */
async function compare(apps: AppInput[], scenario: Scenario) {
  const {
    images = {},
    containers = [],
    built = [],
    runtime = 'docker',
    save,
    isUnversioned,
    unreadFolders = [],
  } = scenario;
  const requests: string[] = [];
  const url = await startStubServer((path) => {
    requests.push(path);
    const [, kind, key = ''] = /\/(containers|images)\/(?:(.+)\/)?json$/.exec(path) ?? [];
    if (kind === 'containers' && key === '')
      return {
        json: containers.map(([app, , ImageID], i) => ({ Id: `${i}`, ImageID, Labels: { MESOS_TASK_ID: app } })),
      };
    const Image = containers[Number(key)]?.[1];
    const json = kind === 'images' ? (images[key] ?? images[`${key}:latest`]) : Image && { Config: { Image } };
    return json ? { json } : { status: 404, json: { message: 'no such object' } };
  });
  const marathon = {
    deployments: async () => [],
    appsWithTasks: async () => apps.filter((app) => !app.containers),
    pods: async () => apps.filter((app) => app.containers).map((spec) => ({ id: spec.id, spec, instances: [] })),
    tasks: async () => containers.map(([app]) => ({ id: app, appId: app })),
  };
  const { context: recording, notes, warnings } = await createRecordingContext();
  const { stateHome = recording.cwd } = scenario;
  mkdirSync(join(stateHome, 'devcluster/own'), { recursive: true });
  const env = { XDG_STATE_HOME: stateHome, DOCKER_HOST: url.replace('http', 'tcp') };
  const context = { ...recording, cwd: '/shop', env, scope: { file: scenario.configFile } };
  const cluster = { plan: { runtime }, record: { name: 'own', config: { apps: [] } } };
  const destination = { name: 'own', marathon, cluster: runtime === 'target' ? undefined : cluster };
  const definitions = [{ ...toDefinitions('app.json', apps as never), sources: '/shop', isUnversioned }];
  const errors = new Map(unreadFolders.map((folder) => [folder, new Error('git has failed')]));
  const loaded = { definitions, images: built, imageSet: {}, unreadFolders: errors };
  const { plans } = await planFiles(context as never, destination as never, loaded as never, {}, save);
  const isReplaced = ({ differences }: { differences: { path: string }[] }) =>
    differences.some(({ path }) => path === 'labels.devcluster.time');
  return { replaced: plans.filter(isReplaced).map(({ id }) => id), notes, warnings, requests, stateHome };
}

const app = (id: string, image: string, docker = {}) => ({ id, container: { docker: { image, ...docker } } });
const pod = (...ids: string[]) => ({ id: '/pod', containers: ids.map((id) => ({ name: id, image: { id } })) });
const image = (Id: string, layer = Id, fields = {}) => ({ Id, RootFS: { Layers: [layer] }, Config: {}, ...fields });

describe('an image that devcluster does not build', () => {
  const rebuilt = { 'web:1': image('new'), old: image('old') };

  it('replaces its app, with one note, if its name now belongs to another image', async () => {
    const containers: Scenario['containers'] = [
      ['/other', 'web:1', 'old'],
      ['/web', 'web:1', 'old'],
      ['/web', 'web:1', 'old'],
    ];
    expect(await compare([app('/web', 'web:1'), app('/db', 'db:1')], { images: rebuilt, containers })).toMatchObject({
      replaced: ['/web'],
      notes: ['/web: the image web:1 has changed since its tasks started'],
      warnings: [],
    });
  });

  it.each<[string, AppInput, string, Scenario['images']]>([
    ['the old image is gone', app('/pod', 'web:1'), 'web:1', { 'web:1': image('new') }],
    ['its name has the default tag', app('/pod', 'web'), 'web:latest', { 'web:latest': image('new') }],
    ['it is one of several in a pod', pod('own:1', 'web:1'), 'web:1', rebuilt],
  ])('that has changed replaces its app if %s', async (_, definition, name, images = {}) => {
    const built = [
      { name: 'own:1', isRebuilt: false },
      { name: 'more:1', isRebuilt: false },
    ];
    const { replaced } = await compare([definition], { images, built, containers: [['/pod', name, 'old']] });
    expect(replaced).toEqual(['/pod']);
  });

  it.each<[string, string | undefined, Scenario['images']]>([
    ['it is the same', 'web:1', { 'web:1': image('old') }],
    ['only its id is new', 'web:1', { 'web:1': image('new', 'layer'), old: image('old', 'layer') }],
    ['no image has its name', 'web:1', { old: image('old') }],
    ['the container was started with another name', 'web:0', { 'web:0': image('new') }],
    ['the container is gone', undefined, rebuilt],
  ])('leaves its app alone if %s', async (_, name, images = {}) => {
    const outcome = await compare([app('/web', 'web:1')], { images, containers: [['/web', name, 'old']] });
    expect(outcome).toMatchObject({ replaced: [], notes: [] });
  });

  it.each([
    ['same', []],
    ['other', ['/web']],
  ])('is compared by its remembered content once a build with the %s layer has deleted it', async (layer, replaced) => {
    const apps = [app('/web', 'web:1')];
    const { stateHome } = await compare(apps, { images: { 'web:1': image('old', 'same') } });
    const images = { 'web:1': image('new', layer) };
    const outcome = await compare(apps, { images, stateHome, containers: [['/web', 'web:1', 'old']] });
    expect(outcome.replaced).toEqual(replaced);
  });

  it.each(['process', 'target'] as const)("isn't looked up in Docker for a %s", async (runtime) => {
    expect((await compare([app('/web', 'web:1')], { runtime })).requests).toEqual([]);
  });
});

describe('forcePullImage', () => {
  const warning = (outcome: string) =>
    `/web sets forcePullImage, so the registry's web:1 will replace ${outcome}, add \`{app: /web, set: {container.docker.forcePullImage: false}}\` to \`patches\` in devcluster.yml.`;
  const builtHere = [warning('the one that was built here. To run yours')];
  const uncertain = [warning('the one here. If you have built that one')];
  const containerd = { Comment: 'buildkit.dockerfile.v0', RepoDigests: ['web@other', 'web@id'] };

  it.each<[string, object | undefined, Scenario['containers'], string[]]>([
    ['warns of an image without a digest', { RepoDigests: [] }, [], builtHere],
    ["warns of the classic builder's image", { Parent: 'step', RepoDigests: ['web@other'] }, [], builtHere],
    [
      "warns of BuildKit's image in containerd's store",
      containerd,
      [
        ['/db', 'web:1', 'id'],
        ['/web', undefined, 'old'],
      ],
      uncertain,
    ],
    [
      'accepts an image that the app has pulled',
      containerd,
      [
        ['/db', 'db:1', 'db'],
        ['/web', 'web:1', 'id'],
      ],
      [],
    ],
    ["accepts BuildKit's image from a registry", { ...containerd, RepoDigests: ['web@other'] }, [], []],
    ["accepts another builder's image in containerd's store", { ...containerd, Comment: '' }, [], []],
    ['accepts an image that is not there', undefined, [], []],
  ])('%s', async (_, fields, containers = [], expected) => {
    const images = fields ? { 'web:1': image('id', 'layer', fields) } : {};
    const { warnings } = await compare([app('/web', 'web:1', { forcePullImage: true })], { images, containers });
    expect(warnings).toEqual(expected);
  });

  const containers = ['web', 'db'].map((name) => ({ name, image: { id: `${name}:1`, forcePull: true } }));
  it.each([
    [app('/web', 'web:1', { forcePullImage: true }), 'add `build: [{ app: /web }]` to devcluster.yml, or add `{app'],
    [{ id: '/pod', containers }, 'yours, add `{app: /pod, set: {"containers[name=web].image.forcePull": false}}`'],
  ])('with a Dockerfile, advises `build` only for a single image: %j', async (definition, advice) => {
    const { cwd } = (await createRecordingContext()).context;
    writeFileSync(join(cwd, 'Dockerfile'), '');
    const configFile = join(cwd, 'devcluster.yml');
    const images = { 'web:1': image('id', 'layer', { RepoDigests: [] }) };
    expect((await compare([definition], { images, configFile })).warnings).toEqual([expect.stringContaining(advice)]);
  });
});

it.each([
  ['replaces its app or pod', 'docker', true, ['/pod'], []],
  ["doesn't replace anything if it is the same", 'target', false, [], []],
  [
    "is said not to reach a target's agents",
    'target',
    true,
    ['/pod'],
    ['agents that already have a:1 keep the old one, unless the app sets forcePullImage'],
  ],
] as const)('a built image %s', async (_, runtime, isRebuilt, replaced, warnings) => {
  const built = [
    { name: 'a:1', isRebuilt },
    { name: 'b:1', isRebuilt: false },
  ];
  const outcome = await compare([pod('a:1', 'b:1'), app('/web', 'b:1')], { built, runtime });
  expect(outcome).toMatchObject({ replaced, warnings, requests: [] });
});

const createSave = (outdatedIds: string[]): Save => ({ outdatedIds, ownerIds: [], watchedIds: new Set(['/web']) });

it.each<[string, Scenario, string[]]>([
  ['is replaced after one of its files was saved', { save: createSave(['/web']) }, ['/web']],
  ["is replaced if the folder can't be read", { unreadFolders: ['/shop'] }, ['/web']],
  ['is replaced if the folder is outside git', { isUnversioned: true }, ['/web']],
  ['stays outside git while --watch sees no edit', { isUnversioned: true, save: createSave([]) }, []],
  ['stays outside git on a target', { isUnversioned: true, runtime: 'target' }, []],
])('an app that runs from its folder %s', async (_, scenario, replaced) => {
  const apps = [
    { id: '/web', cmd: 'node /shop/a.js' },
    { id: '/db', cmd: 'serve' },
  ];
  expect((await compare(apps, scenario)).replaced).toEqual(replaced);
});

it.each([
  ['is replaced if only the label of its checkout differs', 'b', 'update'],
  ['stays if that label is the same', 'a', 'none'],
])('an app with the same commit %s', async (_, checkout, change) => {
  const label = (value: string) => ({
    id: '/web',
    cmd: 'node /shop/a.js',
    labels: { 'devcluster.checkout': value, 'devcluster.commit': 'c1' },
  });
  const marathon = { appsWithTasks: async () => [label('a')], deployments: async () => [], pods: async () => [] };
  const definitions = [{ ...toDefinitions('app.json', label(checkout)), sources: '/shop' }];
  const loaded = { definitions, images: [], unreadFolders: new Map() };
  const { plans } = await planFiles({ cwd: '/shop' } as never, { marathon } as never, loaded as never);
  expect(plans).toMatchObject([{ change }]);
});
