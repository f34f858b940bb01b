import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { explainErrors } from '#protocols/marathon/definition/explain';
import { assertGroupsNotSplit } from '../../../../src/features/definitions/cross-validate.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { readDefinitionFiles } from '../../../../src/features/definitions/files.ts';
import { validateDefinitions } from '../../../../src/features/definitions/validate.ts';
import { buildMarathonClient } from '../../../support/builders.ts';

const marathon = (config: object = {}, groups: object[] = [], version = '1.11.24', apps: object[] = []) =>
  buildMarathonClient({
    info: async () => ({ version, marathon_config: config }),
    apps: async () => apps,
    pods: async () => [],
    group: async () => ({ id: '/', groups }),
  });

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mistakes-'));
});
afterEach(() => rm(folder, { recursive: true }));

/** The message without the folder's name, or undefined if nothing is refused. */
async function refusal(files: Record<string, string>, client = marathon()): Promise<string | undefined> {
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const read = await readDefinitionFiles([folder]);
  const definitions = read.map(({ path, document, findPosition }) => ({
    ...toDefinitions(path, document),
    ...(findPosition ? { findPosition } : {}),
  }));
  return validateDefinitions(client, definitions).then(
    () => undefined,
    (error: Error) => error.message.replaceAll(`${folder}/`, ''),
  );
}

it.each([
  [{ id: '/shop/database', apps: [{ id: '/shop/db/mysql', cmd: 'x' }] }, '/groups(0)/apps(0)/id', '/shop/database'],
  [{ id: '/shop/db:v1', apps: [{ id: '/shop/db/mysql', cmd: 'x' }] }, '/groups(0)/apps(0)/id', '/shop/db:v1'],
  [{ id: 'a', groups: [{ id: '/shop/b', apps: [{ id: 'c', cmd: 'x' }] }] }, '/groups(0)/groups(0)/id', '/shop/a'],
])('reports a member outside its group as such: %j', async (inner, path, parent) => {
  const definitions = [toDefinitions('group.json', { id: '/shop', groups: [inner] })];
  assertGroupsNotSplit(definitions);
  await expect(validateDefinitions(marathon(), definitions)).rejects.toThrow(
    `${path}: Identifier is not child of '${parent}'`,
  );
});

it("an error's details have the same explanations as its message", async () => {
  const refused = validateDefinitions(marathon(), [toDefinitions('app.json', { id: 'Inv', cpus: -1 })]);
  await expect(refused).rejects.not.toThrow('error.');
  await expect(refused).rejects.toMatchObject({
    details: {
      details: expect.arrayContaining([
        expect.objectContaining({ path: '/id', errors: [expect.stringContaining('write /inv')] }),
        expect.objectContaining({ path: '/cpus', errors: ['-1 is too small'] }),
      ]),
    },
  });
});

describe('a folder with invalid definitions', () => {
  it('is rejected as a whole, with the position of each error', async () => {
    const files = {
      'a.json': '{"id": "/a",\n "cmd": "sleep 9",\n "instances": "2",\n "mem": "512m"}',
      'b.yml': 'id: /b\ncmd: sleep 9\n',
      'c.yml': '- id: /c\n  cmd: sleep 9\n- id: /Shop/My_App\n  cmd: sleep 9\n',
    };
    expect(await refusal(files)).toBe(
      `Marathon refuses this definition:
  a.json:3: /instances: a number is expected, not "2": write 2 without quotes
  a.json:4: /mem: a number is expected, not "512m": write 512, which is in MB
  c.yml:3: /id: between its slashes, an id has only lowercase letters, digits, dots and hyphens, which aren't first or last: write /shop/my-app`,
    );
  });

  it('reports positions inside groups and saved responses of Marathon', async () => {
    const files = {
      'group.yml': 'id: /g\ngroups:\n- id: sub\n  apps:\n  - id: web\n    cmd: sleep 9\n    cpus: many\n',
      'saved.json': '{"apps": [\n{"id": "/x", "cmd": "sleep 9"},\n{"id": "/y",\n "cmd": true}]}',
    };
    expect(await refusal(files)).toContain('group.yml:7: /groups(0)/apps(0)/cpus: a number is expected, not "many"\n');
    expect(await refusal(files)).toContain('saved.json:4: /cmd: text is expected, not true: put it in quotes');
  });
});

describe('an error that several apps share', () => {
  it.each([
    ['by an alias', 'resourceLimits: &u\n  cpus: many\n', 'resourceLimits: *u\n'],
    ['by a merge key', '<<: &u\n  mem: 512m\n', '<<: *u\n'],
  ])('%s is named once, where it is written', async (_, first, other) => {
    const app = (id: string, rest: string) => `- id: ${id}\n  cmd: sleep 9\n  ${rest.replaceAll('\n', '\n  ')}\n`;
    const message = await refusal({ 'x.yml': app('a', first) + app('b', other) + app('c', other) });
    expect(message?.match(/x\.yml:\d+/g)).toEqual(['x.yml:4']);
  });
});

describe('the rules', () => {
  const secret = '{"id": "/a", "cmd": "sleep 9", "env": {"A": {"secret": "a"}}, "secrets": {"a": {"source": "a"}}}';
  const ownRole = '{"id": "/g/a", "cmd": "sleep 9", "role": "g"}';

  it('depend on the features and groups of the destination Marathon', async () => {
    expect(await refusal({ 'a.json': secret })).toContain('Feature secrets is not enabled');
    expect(await refusal({ 'a.json': secret }, marathon({ features: ['secrets'] }))).toBeUndefined();
    const enforcing = marathon({}, [{ id: '/g', enforceRole: true }]);
    expect(await refusal({ 'a.json': ownRole }, enforcing)).toBeUndefined();
    expect(await refusal({ 'a.json': ownRole.replace('"g"', '"*"') }, enforcing)).toContain('got *, expected one of');
  });

  it('are not applied for an older Marathon, whose rules differ', async () => {
    expect(await refusal({ 'a.json': ownRole.replace('"g"', '"x"') }, marathon({}, [], '1.8.222'))).toBeUndefined();
  });

  it('include what is wrong without a cmd, and lower-case operators', async () => {
    const text =
      '[{"id": "/a"}, {"id": "/c", "cmd": "x"}, {"id": "/b", "cmd": "sleep 9", "constraints": [["hostname", "unique"]]}]';
    const found = await refusal({ 'a.json': text });
    expect(found).toContain("must either contain one of 'cmd' or 'args'");
    expect(found).toContain('a.json:1: /: cmd needs at least two characters');
    expect(found).toContain('hostname,unique: write its operator in capitals');
  });
});

describe('definitions that are each valid alone', () => {
  const existing = (...apps: object[]) => marathon({}, [], undefined, apps);
  const app = (id: string, more: object = {}) => JSON.stringify({ id, cmd: 'sleep 9', ...more });

  it('are rejected if their dependencies form a cycle', async () => {
    const files = { 'a.json': app('/a', { dependencies: ['b'] }), 'b.yml': 'id: /b\ncmd: xx\ndependencies: [/g]\n' };
    expect(await refusal(files)).toBeUndefined();
    const group = { id: '/g', apps: [{ id: 'web', cmd: 'xx', dependencies: ['/a'] }] };
    const found = await refusal({ ...files, 'g.json': JSON.stringify(group) });
    const circle = 'Dependency graph has cyclic dependencies: /a → /b → /g → /g/web → /a';
    expect(found).toBe(`Marathon refuses this definition:\n  a.json:1: /dependencies: ${circle}`);
    const running = existing({ id: '/b', dependencies: ['/a'] });
    await rm(join(folder, 'b.yml'));
    await rm(join(folder, 'g.json'));
    expect(await refusal({ 'a.json': files['a.json'] }, running)).toContain('dependencies: /b → /a → /b');
  });

  it('are refused if an app and a group, or a pod, would have one id', async () => {
    const both = 'may not have the same identifier, and /shop would be both';
    const files = { 'a.json': app('/shop'), 'b.json': app('/shop/web') };
    expect(await refusal(files)).toContain(`a.json:1: /id: Groups and Applications ${both}`);
    await rm(join(folder, 'a.json'));
    const inside = { 'b.json': '{"id": "/", "groups": [\n{"id": "shop", "apps": [{"id": "web", "cmd": "xx"}]}]}' };
    expect(await refusal(inside, existing({ id: '/shop' }))).toContain(
      `b.json:2: /groups(0)/id: Groups and Applications ${both}`,
    );
    const pod = { 'b.json': '{"id": "/shop", "containers": [{"name": "a", "resources": {"cpus": 1, "mem": 9}}]}' };
    expect(await refusal(pod, existing({ id: '/shop' }))).toContain('Applications and Pods may not share the same id');
  });

  it('are rejected if they change the resources that were reserved with a volume', async () => {
    const kept = (more: object = {}) => ({
      container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
      role: 'data',
      ...more,
    });
    const running = existing({ id: '/data/db', cmd: 'sleep 9', versionInfo: {}, ...kept({ mem: 64 }) });
    expect(await refusal({ 'a.json': app('/data/db', kept({ mem: 64 })) }, running)).toBeUndefined();
    // In another order, and with the defaults.
    const same = [{ persistent: { type: 'root', size: 10 }, mode: 'RW', containerPath: 'data' }];
    const again = app('/data/db', { ...kept({ mem: 64 }), container: { type: 'MESOS', volumes: same } });
    expect(await refusal({ 'a.json': again }, running)).toBeUndefined();
    const found = await refusal({ 'a.json': app('/data/db', kept({ mem: 128 })) }, running);
    expect(found).toContain('a.json:1: /mem: Services with persistent volumes configured may not change resource');
  });
});

it('refuses ids that are too long for Mesos', async () => {
  const definition = (length: number) => ({ 'a.json': `{"id": "/${'a'.repeat(length)}", "cmd": "sleep 9"}` });
  expect(await refusal(definition(202))).toBeUndefined();
  expect(await refusal(definition(5000))).toContain('it has 5000 characters; with more than 202, Mesos refuses');
});

it.each([
  [{ env: { PORT: 8080 } }, '/env/PORT', 'error.expected.jsobject', 'text is expected, not a number: put it in quotes'],
  [{ cpus: '500m' }, '/cpus', 'error.expected.jsnumber', 'a number is expected, not "500m": write 0.5 without quotes'],
  [
    { mem: '1.5 GiB' },
    '/mem',
    'error.expected.jsnumber',
    'a number is expected, not "1.5 GiB": write 1536, which is in MB',
  ],
  [
    { requirePorts: 'True' },
    '/requirePorts',
    'error.expected.jsboolean',
    'true or false is expected, not "True": write true without quotes',
  ],
  [{ cpus: '1,5' }, '/cpus', 'error.expected.jsnumber', 'a number is expected, not "1,5": write 1.5 without quotes'],
  [{ mem: '1_024' }, '/mem', 'error.expected.jsnumber', 'a number is expected, not "1_024": write 1024 without quotes'],
  [{ mem: '1,024' }, '/mem', 'error.expected.jsnumber', 'a number is expected, not "1,024"'],
  [
    { backoffSeconds: '5m' },
    '/backoffSeconds',
    'error.expected.jsnumber',
    'a number is expected, not "5m": write 300 without quotes',
  ],
  [
    { env: { A: null } },
    '/env/A',
    'error.expected.jsobject',
    'text is expected, not null: write "" if it is empty; text that begins with # needs quotes',
  ],
  [
    { cmd: ['sleep', '9'] },
    '/cmd',
    'error.expected.jsstring',
    'text is expected, not ["sleep","9"]: a list of words is called args',
  ],
  [
    { constraints: ['node', 'UNIQUE'] },
    '/constraints(0)',
    'error.expected.jsarray',
    'each constraint is a list of its own: write [["hostname", "UNIQUE"]]',
  ],
  [
    { cmd: 'sleep 9', args: ['x'] },
    '/',
    "AppDefinition must either contain one of 'cmd' or 'args', and/or a 'container'.",
    'it has both cmd and args: leave one out',
  ],
  [
    { args: '-a -b' },
    '/args',
    'error.expected.jsarray',
    'a list is expected, not "-a -b": put a space behind each hyphen',
  ],
  [{ args: 'x' }, '/args', 'error.expected.jsarray', 'a list is expected, not "x": write ["x"]'],
  [
    { args: 'sleep 1000' },
    '/args',
    'error.expected.jsarray',
    'a list is expected, not "sleep 1000": write ["sleep", "1000"]',
  ],
  [
    { args: 'echo $A b' },
    '/args',
    'error.expected.jsarray',
    'a list is expected, not "echo $A b": write one text for each word',
  ],
  [{ args: 1.1 }, '/args', 'error.expected.jsarray', 'a list is expected, not a number'],
  [
    { killSelection: 'x' },
    '/killSelection',
    'error.unknown.enum.literal',
    '"x" is none of YOUNGEST_FIRST, OLDEST_FIRST',
  ],
  [
    { labels: { 'a/b(0)': 1 } },
    '/labels/a/b(0)',
    'error.expected.jsstring',
    'text is expected, not a number: put it in quotes',
  ],
])('explains %j', (definition, path, code, words) => {
  expect(explainErrors([{ path, errors: [code] }], definition)).toEqual([{ path, errors: [words] }]);
});

const withPattern = (pattern: string) => ({ id: '/a', cmd: 'sleep 9', constraints: [['rack', 'LIKE', pattern]] });
const podWithPattern = {
  id: '/a',
  containers: [{ name: 'main', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'sleep 9' } } }],
  scheduling: { placement: { constraints: [{ fieldName: 'rack', operator: 'UNLIKE', value: 'a{' }] } },
};

it.each([
  ['/constraints(0)', withPattern('a{')],
  ['/scheduling/placement/constraints(0)', podWithPattern],
])('rejects a new pattern that only JavaScript accepts, at %s', async (path, definition) => {
  const message = await refusal({ 'a.json': JSON.stringify(definition) });
  expect(message).toContain(`${path}: its pattern has`);
});

it('accepts a pattern that Java rejects while the deployed app has it', async () => {
  const client = marathon({}, [], undefined, [withPattern('a{')]);
  expect(await refusal({ 'a.json': JSON.stringify(withPattern('a{')) }, client)).toBeUndefined();
  expect(await refusal({ 'a.json': JSON.stringify(withPattern('b{')) }, client)).toContain('which Java rejects');
});

it("accepts a pattern that Java accepts, but that can't be translated", async () => {
  expect(await refusal({ 'a.json': JSON.stringify(withPattern('(a)\\1')) })).toBeUndefined();
});

it('reports a value that should be an object only once', () => {
  const undefinedOn = (path: string) => ({ path, errors: ["'x' is undefined on object: …"] });
  const volumes = ['/volumes(0)/containerPath', '/volumes(0)/mode', '/fetch(0)/uri'].map(undefinedOn);
  expect(explainErrors(volumes, { volumes: ['/a:/a'], fetch: ['http://a'] })).toEqual([
    { path: '/volumes(0)', errors: ['an object with containerPath, mode is expected, not "/a:/a"'] },
    { path: '/fetch(0)', errors: ['an object with uri is expected, not "http://a": write {"uri": "http://a"}'] },
  ]);
});

it('names the patch that has set an invalid field', async () => {
  const findPatch = () => 'patches[0] in devcluster.yml';
  const definitions = { ...toDefinitions('a.json', { id: '/a', cmd: 'x', mem: -1 }), findPatch };
  await expect(validateDefinitions(marathon(), [definitions])).rejects.toThrow(
    /\/mem: .* \(set by patches\[0\] in devcluster\.yml\)$/,
  );
});
