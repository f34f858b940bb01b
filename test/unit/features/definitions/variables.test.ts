// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the placeholders of shell templates.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { maskSecrets } from '#support/secrets/mask';
import type { Json } from '#support/values/map-strings';
import { toDefinitionText } from '../../../../src/features/definitions/files.ts';
import { findMaskedValues } from '../../../../src/features/definitions/masked-values.ts';
import { parseDefinitionText } from '../../../../src/features/definitions/parse.ts';
import { renderDefinitions } from '../../../../src/features/definitions/render.ts';
import type { TemplateVariables } from '../../../../src/features/definitions/variables.ts';
import { checkUnfilled, describeLiteralVariables } from '../../../../src/features/loading/internal/unfilled.ts';

type Declared = TemplateVariables['declared'];

const parse = (name: string, text: string, declared: Declared = {}, env = {}) =>
  parseDefinitionText(toDefinitionText(name, text), { declared, env });

async function load(name: string, text: string, declared?: Declared, env = {}) {
  const { file, warnings } = checkUnfilled(await parse(name, text, declared, env), declared !== undefined);
  const sources = { values: { env }, lazy: {}, readGitInfo: async () => undefined, now: new Date() };
  const { apps, groups } = await renderDefinitions(file, sources);
  return { app: apps[0] ?? groups[0], warnings };
}

describe('a declared variable', () => {
  const spellings = [
    ...['${NAME}', '${NAME:-x}', '$NAME', '$(NAME)', '${{ NAME }}', '{{NAME}}', '{{ NAME }}', '{{{NAME}}}'],
    ...['{{ .NAME }}', '{{- .NAME -}}', '@@NAME@@', '@NAME@', '%NAME%', '%%NAME%%', '__NAME__', '<NAME>'],
    ...['<%= NAME %>', '<%= @NAME %>', '#{NAME}', '##NAME##'],
  ];

  it.each(spellings)('is filled in as %s, inside and outside of quotes', async (name) => {
    const expected = { id: '/a/2/b', instances: 2, env: { N: '2' } };
    const json = `{"id": "/a/${name}/b", "instances": ${name}, "env": {"N": ${name}}}`;
    expect((await load('marathon.json.tmpl', json, { NAME: 2 })).app).toEqual(expected);
    const yaml = `id: /a/${name}/b\ninstances: ${name}\nenv:\n  N: "${name}"\n`;
    expect((await load('marathon.yml.j2', yaml, { NAME: 2 })).app).toEqual(expected);
  });

  it("leaves other names alone, such as the task's own in a command", async () => {
    const text = '{"id": "/a", "cmd": "serve $PORT0 ${HOST} $TAG_2 $TAG $$TAG"}';
    expect(await load('a.json', text, { TAG: 'v1' })).toEqual({
      app: { id: '/a', cmd: 'serve $PORT0 ${HOST} $TAG_2 v1 $$TAG' },
      warnings: [],
    });
  });

  it('may be the default of another name', async () => {
    const text = '{"id": "/a", "cmd": "${A:-${B}} ${EMPTY:-${B}} ${PORT0:-${B}} ${PORT1:-$B}"}';
    const { app } = await load('a.json', text, { A: 'a', B: 'b', EMPTY: '' });
    expect(app).toMatchObject({ cmd: 'a b ${PORT0:-b} ${PORT1:-b}' });
  });

  it('stays one value, whatever it contains', async () => {
    const parts = fc.constantFrom('"', "'", '\n', '\\', ': ', ' #', '{{', '}}', '{{folder}}', '${B}', '$&', ',', 'é😀');
    const texts = fc.array(parts, { minLength: 1 }).map((list) => list.join(''));
    const templates = [
      ['a.json', '{"id": "/a", "env": {"A": "${A}", "B": ${A}, "C": "<${A}>"}}'],
      ['a.yml', "id: /a\nenv:\n  A: '${A}'\n  B: ${A}\n  C: <${A}>\n"],
    ] as const;
    await fc.assert(
      fc.property(texts, fc.constantFrom(...templates), async (value, [name, text]) => {
        expect(await load(name, text, { A: value, B: 'b' })).toEqual({
          app: { id: '/a', env: { A: value, B: value, C: `<${value}>` } },
          warnings: [],
        });
      }),
    );
  });

  it('may be a number, a boolean, a list or a map, and gets the type of its field', async () => {
    const text =
      '{"id": "/a", "cpus": 0.$C, "mem": "$M", "requirePorts": $R, "constraints": $L, "labels": $B, "cmd": "$L"}';
    const declared = { C: 5, M: '64', R: 'True', L: [['hostname', 'UNIQUE']], B: { tier: 1 } };
    expect((await load('a.json', text, declared)).app).toEqual({
      id: '/a',
      cpus: 0.5,
      mem: 64,
      requirePorts: true,
      constraints: [['hostname', 'UNIQUE']],
      labels: { tier: '1' },
      cmd: '[["hostname","UNIQUE"]]',
    });
  });

  it('fills in the members of groups and pods, and names', async () => {
    const text = 'id: /$G\npods:\n  - id: p\n    scaling: {instances: $N}\n    containers: []\n    labels: {$G: x}\n';
    expect((await load('a.yml', text, { G: 'shop', N: '3' })).app).toEqual({
      id: '/shop',
      pods: [{ id: 'p', scaling: { instances: 3 }, containers: [], labels: { shop: 'x' } }],
    });
  });

  it("keeps the template's lines in errors, although the value has several", async () => {
    const declared = { A: 'one\ntwo\nthree' };
    await expect(parse('a.json', '{"id": "${A}",\n"mem": ${A} oops}', declared)).rejects.toMatchObject({
      message: expect.stringContaining('> 2 | "mem": ${A} oops}'),
      details: { line: 2, column: 13 },
    });
    const file = await parse('a.json', '{"id": "/a", "cmd": "${A}",\n"mem": -1}', declared);
    expect(file.findPosition?.('apps', 0, ['mem'])).toMatchObject({ line: 2 });
  });
});

describe("a variable from the user's shell", () => {
  const declared = { PW: { env: 'DB_PASSWORD' }, LIST: { env: 'LIST' } };

  it('is filled in, and its fields are listed in a label', async () => {
    const text = '{"id": "/a", "env": {"URL": "db://x:${PW}@db"}, "args": ${LIST}}';
    expect((await load('a.json', text, declared, { DB_PASSWORD: 'hunter2', LIST: '["token"]' })).app).toEqual({
      id: '/a',
      env: { URL: 'db://x:hunter2@db' },
      args: ['token'],
      labels: { 'devcluster.masked': '[["env","URL"],["args",0]]' },
    });
  });

  it('is masked where a message quotes it', () => {
    expect(maskSecrets(`not ${JSON.stringify('a"b\\c')}`, { known: ['a"b\\c'], onlyKnown: true })).toBe(
      'not "(secret)"',
    );
  });

  it('is found in the labels of a task that has ended', () => {
    const labels = [
      { key: 'devcluster.masked', value: '[["labels","LINK"]]' },
      { key: 'LINK', value: 'earlier' },
    ];
    expect(findMaskedValues({ frameworks: [{ completed_tasks: [{ labels }] }] })).toEqual(['earlier']);
  });

  it('is only needed by the files that use it without a default', async () => {
    expect((await load('a.json', '{"id": "/a", "cmd": "${PW:-none}"}', declared)).app).toMatchObject({ cmd: 'none' });
    await expect(parse('a.json', '{"id": "/a",\n"cmd": "${PW}"}', declared)).rejects.toMatchObject({
      code: 'VARIABLE_NOT_SET',
      message: "a.json:2: ${PW} comes from the shell's variable DB_PASSWORD, which isn't set",
    });
  });
});

describe("a placeholder of devcluster's own", () => {
  it.each([
    ['a.json', '{"id": "/a",\n"instances": {{env.COUNT}}}', '{{env.COUNT}}'],
    ['a.json', '{"id": "/a",\n"args": ["x", {{ folder }}]}', '{{ folder }}'],
    ['a.yml', 'id: /a\ninstances: {{env.COUNT}}\n', '{{env.COUNT}}'],
  ])('is reported if it is outside of quotes: %s %j', async (name, text, placeholder) => {
    await expect(parse(name, text)).rejects.toMatchObject({
      code: 'NOT_A_DEFINITION',
      details: { line: 2, what: expect.stringContaining(`${placeholder} is a placeholder outside of quotes`) },
      hint: expect.stringContaining(`"${placeholder}"`),
    });
  });

  it("isn't blamed for an error in its string", async () => {
    await expect(parse('a.json', String.raw`{"cmd": "\q{{folder}}"}`)).rejects.toMatchObject({
      hint: expect.stringContaining('Correct the syntax'),
    });
  });
});

describe('an unfilled placeholder', () => {
  it.each([
    ['a.json', '{"id": "/a",\n"mem": ${MEM}}', '${MEM}'],
    ['a.json', '{"id": "/a",\n"mem": {{ mem }}}', '{{ mem }}'],
    ['a.json.tmpl', '{"id": "/a",\n"cpus": 0.@@CPUS@@}', '@@CPUS@@'],
    ['a.yml', 'id: /a\nmem: @@MEM@@\n', '@@MEM@@'],
    ['a.yml', 'id: /a\nmem: {{ .Mem }}\n', '{{ .Mem }}'],
  ])('outside of quotes is not called a syntax error: %s %j', async (name, text, placeholder) => {
    await expect(parse(name, text)).rejects.toMatchObject({
      code: 'NOT_A_DEFINITION',
      message: expect.stringContaining(`${name} is a template, line 2`),
      details: { what: `nothing fills in ${placeholder}` },
      hint: expect.stringContaining('variables'),
    });
  });

  it('is an error with its line if the configuration has variables', async () => {
    const text = '{"id": "/a",\n"uris": ["${STORE}/a.tgz"],\n"container": {"docker": {"image": "web:$tag"}}}';
    await expect(load('a.json', text, {})).rejects.toMatchObject({
      code: 'TEMPLATE_ERROR',
      message:
        'a.json:2: nothing fills in ${STORE} in uris.0\na.json:3: nothing fills in $tag in container.docker.image',
    });
  });

  it('is a warning in env and labels, and stays text', async () => {
    const fields = { env: { A: '${A}', B: '{{b}}', C: '$HOST:$PORT0 $A 5$ <b>' }, labels: { D: '@@D@@' } };
    const { app, warnings } = await load('a.json', JSON.stringify({ id: '/a', ...fields }), {});
    expect(app).toEqual({ id: '/a', ...fields });
    expect(warnings.map((each) => /nothing fills in (.*?),/.exec(each)?.[1])).toEqual([
      '${A} in env.A',
      '{{b}} in env.B',
      '@@D@@ in labels.D',
    ]);
  });

  it('is rejected without variables only where it always was', async () => {
    expect((await load('a.json', '{"id": "/a", "uris": ["${STORE}/a"]}')).warnings).toHaveLength(1);
    await expect(load('a.json', '{"id": "/a", "env": {"B": "{{b}}"}}')).rejects.toMatchObject({
      code: 'TEMPLATE_ERROR',
    });
  });

  it("is told from a template's logic, which needs a command", async () => {
    await expect(parse('a.json.j2', '{"id": "/a",\n{% if big %}"mem": 9{% endif %}}')).rejects.toMatchObject({
      hint: expect.stringContaining('command'),
    });
  });
});

describe('the value of a variable', () => {
  it.each<[string, string, Declared[string], object]>([
    ['null is empty in a text', 'cmd: a${V}b', null, { cmd: 'ab' }],
    ['null is empty in place of a text', 'env:\n  A: ${V}', null, { env: { A: '' } }],
    ['null stays in place of a number', 'mem: ${V}', null, { mem: null }],
    ['text stays in place of a number', 'mem: ${V}', '1x', { mem: '1x' }],
    ['a map with more keys than env is a map', 'labels: ${V}', { env: 'A', b: 'c' }, { labels: { env: 'A', b: 'c' } }],
    ['a map with one other key is a map', 'labels: ${V}', { b: 'c' }, { labels: { b: 'c' } }],
    ["JSON is text if it isn't from the shell", 'args: ${V}', '["a"]', { args: '["a"]' }],
    ['a list is a list outside of quotes', 'args: ${V}', ['a'], { args: ['a'] }],
    ['a list is text in quotes', 'args: ["${V}"]', ['a'], { args: ['["a"]'] }],
    ['a list is a list between two blanks', 'args: ${V} ', ['a'], { args: ['a'] }],
    ["it doesn't repair the types of other fields", 'cmd: ${V}\nmem: "64"', 'a', { cmd: 'a', mem: '64' }],
  ])('%s', async (_, line, value, fields) => {
    const { document } = await parse('a.yml', `id: /a\n${line}\n`, { V: value });
    expect(document).toEqual({ id: '/a', ...fields });
  });

  it("keeps its spelling if the shell's text only looks like a JSON number", async () => {
    const { document } = await parse('a.json', '{"id": "/a", "cmd": $V}', { V: { env: 'V' } }, { V: '1.10' });
    expect(document).toEqual({ id: '/a', cmd: '1.10' });
  });

  it("isn't masked if it is a part of one of the file's ids", async () => {
    const text = '[{"id": "/${V}"}, {"id": "/b"}]';
    expect((await load('a.json', text, { V: { env: 'V' } }, { V: 'staging' })).app).toEqual({ id: '/staging' });
  });
});

it('rejects a file with more placeholders than there are markers', async () => {
  const text = Array.from({ length: 20_001 }, (_, i) => `\${V:-${i}}`).join();
  await expect(parse('a.json', text, { V: 1 })).rejects.toThrow('a.json has over 20000 different placeholders');
});

it('reads a template without a known extension as JSON or YAML by its first character', () => {
  const files = [
    ['a', '{}'],
    ['a', 'id: a'],
    ['a.json', 'id: a'],
  ] as const;
  expect(files.map(([name, text]) => toDefinitionText(name, text).isYaml)).toEqual([false, true, false]);
});

it.each([
  ["the app's own variable in another one", { env: { BASE: '/a', DATA: '${BASE}/data' } }, []],
  ["a variable that is named like one of the app's labels", { labels: { BASE: '' }, env: { A: '${BASE}' } }, ['env.A']],
  ["a Go template in Docker's parameters", { container: { docker: { parameters: [{ value: '{{.Name}}' }] } } }, []],
  ['a Go template elsewhere', { labels: { A: '{{.Name}}' } }, ['labels.A']],
  [
    "a variable in Docker's parameters",
    { container: { docker: { parameters: [{ value: '${A}' }] } } },
    ['container.docker.parameters.0.value'],
  ],
  ['a built-in beside an unknown placeholder', { env: { A: '{{folder}}', B: '${B}' } }, ['env.B']],
])('lists the fields that nothing fills in, for %s', async (_, fields, unfilled) => {
  const { warnings } = checkUnfilled(await parse('a.json', JSON.stringify({ id: '/a', ...fields })), true);
  expect(warnings.map((each) => /nothing fills in \S+ in (.*?),/.exec(each)?.[1])).toEqual(unfilled);
});

it.each<[string, object, object, string[]]>([
  ["a task's own variable in a command", { cmd: 'echo ${HOST#a}' }, {}, []],
  ['a variable that the command sets', { cmd: 'TAG=v2; echo ${TAG#v}' }, {}, []],
  ['a variable in env', { cmd: 'echo ${TAG#v}', env: { TAG: 'v1' } }, {}, []],
  ['a form that no shell fills in', { cmd: 'echo ${TAG#v}' }, {}, ['${TAG#v} in cmd']],
  ['a form outside of a command', { env: { TAG: 'v1', A: '${TAG#v}' } }, {}, ['${TAG#v} in env.A']],
  ['a form of an undeclared name', { env: { A: '${OTHER#v}' } }, {}, []],
  ['a placeholder that a value has brought along', { env: { A: '${TAG}' } }, {}, []],
  ['a built-in in a patch', {}, { set: { cmd: 'cd {{folder}}' } }, []],
  ["another syntax than a shell's in a patch's command", {}, { set: { cmd: 'echo @HOST@' } }, ['@HOST@ in set.cmd']],
  ["a task's variable in a build's args", {}, { build: [{ args: { A: '$HOST' } }] }, ['$HOST in build.0.args.A']],
])('lists the declared variables that stay as text, for %s', (_, app, settings, literals) => {
  const files = [{ path: 'a.json', document: app as Json }];
  const declared = { TAG: 'v1', HOST: 'a', folder: 'b' };
  const sentences = describeLiteralVariables(files, { path: 'b.yml', document: settings as Json }, declared);
  expect([...sentences].map((each) => /: (.*) stays as it is/.exec(each)?.[1])).toEqual(literals);
});

it("doesn't call a placeholder escaped in a file without declared variables", async () => {
  expect(await parse('a.json', '{"id": "/a", "cmd": "$${A}"}')).not.toHaveProperty('escapedFields');
  expect(await parse('a.json', '{"id": "/a", "cmd": "$${A}"}', { A: 1 })).toMatchObject({ escapedFields: ['cmd'] });
});

it("keeps YAML's null in a field for text, and the spelling of a number there", async () => {
  const { document } = await parse('a.yml', 'id: /a\nuser: ~\ncmd: 1.10\nrequirePorts: 1\n');
  expect(document).toEqual({ id: '/a', user: null, cmd: '1.10', requirePorts: 1 });
});

it("doesn't blame a placeholder inside of a YAML text for a syntax error", async () => {
  await expect(parse('a.yml', 'id: /a\ncmd: a${A}: b\n')).rejects.toThrow('a.yml is not YAML, line 2');
});
