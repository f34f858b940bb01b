import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Json } from '#support/values/map-strings';
import { assertGroupsNotSplit } from '../../../../src/features/definitions/cross-validate.ts';
import {
  allApps,
  appsOfGroup,
  assertNoImages,
  describeRedefinitions,
  toDefinitions,
} from '../../../../src/features/definitions/definition.ts';
import { readDefinitionFiles } from '../../../../src/features/definitions/files.ts';
import { describeUnknownFields } from '../../../../src/features/loading/internal/unknown-fields.ts';

const readDefinitions = async (paths: string[]) =>
  (await readDefinitionFiles(paths)).map(({ path, document }) => toDefinitions(path, document));

describe('app definitions in files', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'definitions-'));
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('reads an app, a list of apps and a group, in JSON and YAML', async () => {
    await writeFile(join(folder, 'a.json'), '{"id":"a","cmd":"true"}');
    await writeFile(join(folder, 'b.yml'), '- id: /b\n  cmd: "true"\n- id: /c\n  cmd: "{{x}}"\n');
    await writeFile(join(folder, 'g.json'), '{"id":"/g","apps":[{"id":"one"}]}');
    await writeFile(join(folder, 'notes.txt'), 'not read');
    const read = await readDefinitions([folder]);
    expect(read.map(({ apps, groups }) => [...apps, ...groups].map(({ id }) => id))).toEqual([
      ['/a'],
      ['/b', '/c'],
      ['/g'],
    ]);
    expect(read[1]?.apps[1]).toEqual({ id: '/c', cmd: '{{x}}' });
  });

  it("skips other programs' files in a folder, but not invalid definitions", async () => {
    const others = {
      '.prettierrc.json': '{"semi": false}',
      'devcluster.yml': 'name: shop\napps: [web.json]\n',
      'docker-compose.yml': 'services: {db: {image: postgres}}\n',
      'manifests.yaml': 'kind: Service\n---\nkind: Deployment\n',
      'package.json': '{"name": "shop", "version": "1.0.0", "dependencies": {}}',
      'tsconfig.json': '{ // compiles\n}',
    };
    for (const [name, text] of Object.entries(others)) await writeFile(join(folder, name), text);
    await expect(readDefinitions([folder])).rejects.toThrow('is not an app definition');
    await writeFile(join(folder, 'web.json'), '{"id":"/web","cmd":"true"}');
    expect((await readDefinitions([folder])).map(({ source }) => source)).toEqual([join(folder, 'web.json')]);
    await writeFile(join(folder, 'typo.json'), '{"Id":"/typo"}');
    await expect(readDefinitions([folder])).rejects.toThrow('write "id", not "Id"');
  });

  it.each([
    ['of /v2/apps/ID', { app: { id: '/a', cmd: 'x y', versionInfo: {}, version: '1', tasksRunning: 1, uris: [] } }],
    ['of /v2/apps', { apps: [{ id: '/a', cmd: 'x y', versionInfo: {}, deployments: [] }] }],
  ])("accepts Marathon's saved response %s", async (_path, answer) => {
    await writeFile(join(folder, 'app.json'), JSON.stringify(answer));
    const [read] = await readDefinitions([join(folder, 'app.json')]);
    expect(read).toMatchObject({ apps: [{ id: '/a', cmd: 'x y' }], groups: [] });
    expect(Object.keys(read?.apps[0] ?? {})).toEqual(['id', 'cmd']);
  });

  it('accepts a saved response about a group', async () => {
    const answer = {
      id: '/g',
      version: '1',
      dependencies: [],
      pods: [{ id: '/g/p', spec: { id: '/g/p', containers: [] }, status: 'STABLE', instances: [{}] }],
      groups: [],
      apps: [{ id: '/g/a', ports: [1] }],
    };
    await writeFile(join(folder, 'group.json'), JSON.stringify(answer));
    const [read] = await readDefinitions([join(folder, 'group.json')]);
    expect(read?.groups).toEqual([
      { id: '/g', apps: [{ id: '/g/a' }], pods: [{ id: '/g/p', containers: [] }], groups: [] },
    ]);
  });

  it.each([
    [
      'no JSON, with the line',
      'x.json',
      '{\n  "id": "/a",\n  oops\n}',
      /x\.json is not JSON, line 3, column 3: .*\n> 3 \| {3}oops\n/s,
    ],
    ['no object', 'x.json', '"text"', /is not an app definition/],
    ['no id', 'x.json', '{"cmd":"true"}', /an object with an "id" is expected/],
    ['an id in capitals', 'x.json', '{"Id":"/a"}', /: write "id", not "Id"/],
    ['a number for an id', 'x.json', '{"id":7}', /: its "id" has to be text in quotes/],
    ['services for compose', 'docker-compose.yml', 'services: {web: {image: nginx}}', /a compose file: write an app/],
    ['what Kubernetes takes', 'x.yml', 'apiVersion: v1\nkind: Pod\n', /a manifest for Kubernetes: write an app/],
    ['an entry without id', 'x.json', '[{"id":"/a"},{}]', /entry 2/],
  ])('refuses a file that holds %s', async (_what, name, content, message) => {
    await writeFile(join(folder, name), content);
    await expect(readDefinitions([join(folder, name)])).rejects.toMatchObject({
      kind: 'usage',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    ['docker-compose.yml', 'services: {web: {build: .}}'],
    ['Dockerfile', 'FROM node:26\nWORKDIR /app\n'],
  ])('suggests an app with {{image}} when given %s', async (name, content) => {
    await writeFile(join(folder, name), content);
    await expect(readDefinitions([join(folder, name)])).rejects.toMatchObject({
      hint: expect.stringContaining('{"image": "{{image}}"}'),
    });
  });

  it('skips the lock and attribute files of editors and systems', async () => {
    await writeFile(join(folder, 'x.yml'), 'id: /a\ncmd: "true"\n');
    await symlink('me@laptop.123:1', join(folder, '.#x.yml'));
    await writeFile(join(folder, '._x.yml'), Buffer.from([0, 5, 22, 7]));
    expect((await readDefinitions([folder])).map(({ source }) => source)).toEqual([join(folder, 'x.yml')]);
  });

  it.each(['json', 'yml'])('names a pasted code fence as the only mistake of .%s', async (ending) => {
    await writeFile(join(folder, `x.${ending}`), '```\n{"id": "/a",\n "cmd": "true"}\n```\n');
    await expect(readDefinitions([folder])).rejects.toThrow(/line 1, column 1: remove the code fence/);
  });

  it('shows the lines around a syntax error in YAML', async () => {
    await writeFile(join(folder, 'x.yml'), 'id: /a\ncmd: "never closed\n');
    const [line] = await readDefinitions([join(folder, 'x.yml')]).then(
      () => [],
      (error: Error) => [error.message],
    );
    expect(line).toMatch(/x\.yml is not YAML, line \d/);
    expect(line).toContain('| cmd: "never closed');
  });

  it('merges what `<<` names, and its own members win', async () => {
    const text = `
- &web { id: web, cpus: 0.5, env: { TIER: gold } }
- &small { id: small, cpus: 0.1, mem: 32 }
- { <<: *web, id: api }
- { id: db, <<: [*small, *web] }
`;
    await writeFile(join(folder, 'x.yml'), text);
    const [read] = await readDefinitions([join(folder, 'x.yml')]);
    expect(read?.apps.slice(2)).toEqual([
      { id: '/api', cpus: 0.5, env: { TIER: 'gold' } },
      { id: '/db', cpus: 0.1, mem: 32, env: { TIER: 'gold' } },
    ]);
  });

  it('takes text from YAML as it is written where Marathon wants text, and only there', async () => {
    const text = `
id: /shop
apps:
- id: web
  args: [sleep, 1e3]
  cpus: 0.50
  env: { PORT: &port 8080, VERSION: 1.10, MODE: 0644, DEBUG: True, BUILD: 12345678901234567890, KEY: { secret: 5 } }
  labels: { port: *port, 1.10: no }
  constraints: [[rack, MAX_PER, 2]]
  healthChecks: [{ port: *port, command: { value: 007 } }]
pods:
- id: pair
  containers: [{ name: a, exec: { command: { argv: [sleep, 900] } }, resources: { mem: 32 } }]
`;
    await writeFile(join(folder, 'x.yml'), text);
    const [read] = await readDefinitions([join(folder, 'x.yml')]);
    expect(allApps(read!).map(({ definition }) => definition)).toEqual([
      {
        id: 'web',
        args: ['sleep', '1e3'],
        cpus: 0.5,
        env: {
          PORT: '8080',
          VERSION: '1.10',
          MODE: '0644',
          DEBUG: 'True',
          BUILD: '12345678901234567890',
          KEY: { secret: '5' },
        },
        labels: { port: '8080', '1.10': 'no' },
        constraints: [['rack', 'MAX_PER', '2']],
        healthChecks: [{ port: 8080, command: { value: '007' } }],
      },
      {
        id: 'pair',
        containers: [{ name: 'a', exec: { command: { argv: ['sleep', '900'] } }, resources: { mem: 32 } }],
      },
    ]);
  });

  it('reads all documents of a YAML file', async () => {
    await writeFile(join(folder, 'x.yml'), '---\nid: a\n---\n- id: b\n- id: c\n---\n');
    expect((await readDefinitions([folder])).flatMap(({ apps }) => apps.map(({ id }) => id))).toEqual([
      '/a',
      '/b',
      '/c',
    ]);
  });

  it("detects a file's language by its extension in any case, or else by its first character", async () => {
    await writeFile(join(folder, 'A.JSON'), '{"id":"a"}');
    await writeFile(join(folder, 'b.YML'), 'id: b\n');
    await writeFile(join(folder, 'c.txt'), 'id: c\n');
    await writeFile(join(folder, 'd'), ' {"id":"d"}');
    const read = await readDefinitions([folder, join(folder, 'c.txt'), join(folder, 'd')]);
    expect(read.flatMap(({ apps }) => apps.map(({ id }) => id))).toEqual(['/a', '/b', '/c', '/d']);
  });

  it.each([
    ['in a list', [{ id: '/a' }, { id: 'a' }]],
    ['in another spelling', [{ id: '/g/a/' }, { id: 'g//a' }]],
    ['in a group', { id: '/g', apps: [{ id: 'a' }], pods: [{ id: '/g/a', containers: [] }] }],
    [
      'as groups',
      [
        { id: '/g/a', apps: [] },
        { id: '/g', groups: [{ id: 'a' }] },
      ],
    ],
  ])('refuses what is defined twice %s', (_, document) => {
    expect(() => toDefinitions('x.json', document)).toThrowError(/^x\.json defines \/(g\/)?a twice$/);
  });

  it('warns when a file redefines an app of another file', () => {
    const files = [
      toDefinitions('a.yml', { id: '/shop', apps: [{ id: 'web' }] }),
      toDefinitions('b.yml', { id: 'shop/web' }),
    ];
    expect(describeRedefinitions(files)).toEqual(['a.yml and b.yml both define /shop/web; the second one wins']);
  });

  it.each([
    ['apps', { id: '/shop', apps: [{ id: 'db' }] }, '/shop/db'],
    ['an app', { id: '/shop/db' }, '/shop/db'],
    ['a pod', { id: '/shop/sub/db', containers: [] }, undefined],
    ['a group that it leaves open', { id: '/shop/sub', apps: [{ id: 'db' }] }, undefined],
    ['the same app', { id: '/shop/web' }, undefined],
  ])("refuses a group that would remove another file's part of it: %s", (_, other, lost) => {
    const group = toDefinitions('a.yml', { id: 'shop', apps: [{ id: 'web' }] });
    const check = () => assertGroupsNotSplit([group, toDefinitions('b.yml', other)]);
    if (lost) expect(check).toThrowError(`a.yml: the group /shop would remove ${lost}, which b.yml defines`);
    else expect(check).not.toThrow();
  });

  it("says what is wrong with a group's members", () => {
    expect(() => toDefinitions('x.json', { id: '/g', apps: [{ cmd: 'true' }] })).toThrowError(
      /apps of \/g are not a list/,
    );
    expect(toDefinitions('x.json', { id: '/g', apps: null, pods: [] })).toMatchObject({ groups: [{ id: '/g' }] });
  });

  it('reads only marathon.json from a folder that has one', async () => {
    await writeFile(join(folder, 'marathon.json'), '{"id":"/project"}');
    await writeFile(join(folder, 'package.json'), '{"name":"project"}');
    expect((await readDefinitions([folder])).flatMap(({ apps }) => apps)).toEqual([{ id: '/project' }]);
  });

  it('says when there is no such file', async () => {
    await expect(readDefinitions([join(folder, 'none.json')])).rejects.toMatchObject({
      kind: 'usage',
      message: expect.stringContaining('there is no such file'),
    });
  });
});

describe('groups and images', () => {
  const group = {
    id: '/shop',
    apps: [{ id: 'web' }],
    groups: [{ id: 'back', apps: [{ id: 'api', container: { docker: { image: 'api:1' } } }] }],
  };

  it('finds the apps of nested groups with absolute ids', () => {
    expect(appsOfGroup(group).map(({ id }) => id)).toEqual(['/shop/web', '/shop/back/api']);
  });

  it('refuses Docker-image apps where tasks are processes, naming them and the way out', () => {
    expect(() => assertNoImages([toDefinitions('f', group)])).toThrowError(
      expect.objectContaining({
        kind: 'missing',
        message: expect.stringContaining('/shop/back/api (api:1)'),
        hint: expect.stringContaining('--runtime docker'),
      }),
    );
    expect(() => assertNoImages([toDefinitions('f', { id: '/a', cmd: 'true' })])).not.toThrow();
  });

  it('refuses pods with images too', () => {
    const pod = (container: Record<string, Json>) =>
      toDefinitions('f', {
        id: '/shop',
        groups: [{ id: 'back', pods: [{ id: 'pair', containers: [{}, container] }] }],
      });
    expect(() => assertNoImages([pod({ image: { kind: 'DOCKER', id: 'api:1' } })])).toThrowError(
      expect.objectContaining({
        message: expect.stringContaining('/shop/back/pair (api:1)'),
        hint: expect.stringContaining('--runtime docker'),
      }),
    );
    expect(() => assertNoImages([pod({ exec: { command: { shell: 'true' } } })])).not.toThrow();
  });

  it('treats a definition with only pods as a group', () => {
    expect(toDefinitions('f', { id: 'shop', pods: [] })).toMatchObject({ apps: [], groups: [{ id: '/shop' }] });
  });
});

it('warns of fields that Marathon would ignore, and suggests the right name', () => {
  const pair = { id: 'pair', containers: [{ name: 'a', resources: {}, enviroment: {} }] };
  expect(describeUnknownFields(toDefinitions('pair.json', pair)).map(({ text }) => text)).toEqual([
    "pair.json: Marathon ignores 'containers(0)/enviroment' of /pair, did you mean environment?",
  ]);
  const web = { id: 'web', healthcheck: [], healthChecks: [{ intervalSecond: 2 }], env: { anything: 'x' }, tasks: [] };
  expect(
    describeUnknownFields(toDefinitions('shop.json', { id: '/shop', apps: [web] })).map(({ text }) => text),
  ).toEqual([
    "shop.json: Marathon ignores 'healthcheck' of /shop/web, did you mean healthChecks?",
    "shop.json: Marathon ignores 'healthChecks(0)/intervalSecond' of /shop/web, did you mean intervalSeconds?",
  ]);
});
