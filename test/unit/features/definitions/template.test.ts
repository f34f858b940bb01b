import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Json } from '#support/values/map-strings';
import { quoteFolder } from '../../../../src/features/definitions/internal/quote-folder.ts';
import { renderDefinitions } from '../../../../src/features/definitions/render.ts';
import { renderStrings } from '../../../../src/features/definitions/template.ts';

describe('templates', () => {
  it('fills keys and string values at any depth and leaves other values alone', () => {
    const document = { '{{a}}': ['{{a}}', 1, true, null, { deep: 'x-{{b.c}}' }] };
    expect(renderStrings(document, { a: 'A', b: { c: 'C' } }, 'f')).toEqual({
      A: ['A', 1, true, null, { deep: 'x-C' }],
    });
  });

  it('escapes nothing and can not break the syntax of the file, whatever the value', async () => {
    await fc.assert(
      fc.property(fc.string(), (value) => {
        expect(renderStrings({ cmd: 'echo {{value}}' }, { value }, 'f')).toEqual({ cmd: `echo ${value}` });
      }),
    );
  });

  it('leaves a document without expressions as it is', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (document) => {
        fc.pre(!JSON.stringify(document).includes('{{'));
        expect(renderStrings(document as Json, {}, 'f')).toEqual(document);
      }),
    );
  });

  it('reports the location of an undefined value, and lists the known values', () => {
    expect(() => renderStrings({ env: { A: '{{git.commit}}' } }, { cluster: {} }, 'app.json')).toThrowError(
      expect.objectContaining({
        kind: 'usage',
        code: 'TEMPLATE_ERROR',
        message: expect.stringContaining('app.json, at /env/A'),
        hint: expect.stringContaining('Known values: cluster.'),
      }),
    );
  });
});

describe('expressions', () => {
  const built: string[] = [];
  const render = async (app: Record<string, Json>) => {
    const image = async () => `image-${built.push('image')}`;
    const values = { cluster: { name: 'blue', domain: 'mesos' }, env: { APP_VERSION: '1.10', MEM: '64', TTY: 'true' } };
    const lazy = { git: async () => ({ commit: 'abc', dirty: true, count: 3 }), image };
    const sources = { values, lazy, readGitInfo: async () => undefined, now: new Date(0) };
    return (await renderDefinitions({ path: 'app.json', document: { id: '/a', ...app } }, sources)).apps[0];
  };

  it.each([
    "docker ps --format '{{.Names}}: {{json .State}}'",
    '{{range $key, $value := .Labels}}{{$key}}{{"\\t"}}{{else}}none{{end}}',
    'home={{ env "HOME" }} {{ keyOrDefault "db/port" "5432" | toUpper }}',
    '{{ range services }}{{ .Name }} {{ end }}{{ with node }}{{ end }}',
    '{{- if .image -}} {{.}} {{- end }} {{ .secret.name }}',
  ])("of Go's templates stay as they are: %s", async (cmd) => {
    const parameters = [{ key: 'log-opt', value: cmd }];
    expect(await render({ cmd, container: { docker: { image: 'x', parameters } } })).toMatchObject({
      cmd,
      container: { docker: { parameters } },
    });
    expect(built).toEqual([]);
  });

  it("may be mixed with Go's templates, whose keywords then count as Handlebars", async () => {
    const cmd = '{{#if git.dirty}}{{cluster.name}}{{else}}{{env.NONE}}{{/if}} {{.Names}} \\{{name}}';
    expect(await render({ cmd })).toMatchObject({ cmd: 'blue {{.Names}} {{name}}' });
  });

  it('support all forms of Handlebars', async () => {
    const cmd =
      '{{~#if git.dirty~}} {{{git.commit}}} {{else}}{{/if}}{{! see .env }}{{env.[APP_VERSION]}} {{lookup env "MEM"}}';
    expect(await render({ cmd })).toMatchObject({ cmd: 'abc 1.10 64' });
    expect(await render({ cmd: 'a\\\\{{git.commit}}' })).toMatchObject({ cmd: 'a\\abc' });
    expect(await render({ cmd: '{{{image}}}' })).toMatchObject({ cmd: 'image-1' });
    built.length = 0;
  });

  it('are converted to the type that Marathon expects', async () => {
    const app = { mem: '{{env.MEM}}', tty: '{{env.TTY}}', env: { MEM: '{{env.MEM}}', V: '{{env.APP_VERSION}}' } };
    expect(await render(app)).toMatchObject({ mem: 64, tty: true, env: { MEM: '64', V: '1.10' } });
  });

  it('may be in the names of labels', async () => {
    const labels = { 'routers.{{cluster.name}}.priority': '{{git.count}}', '{{.Go}}': '' };
    expect(await render({ labels })).toMatchObject({ labels: { 'routers.blue.priority': '3', '{{.Go}}': '' } });
  });

  it.each([
    ['{{APP_VERSION}}', /'APP_VERSION' is not defined/, 'Did you mean {{env.APP_VERSION}}?'],
    ['{{cluster.name}} {{NOT_SET}}', /'NOT_SET' is not defined/, 'Did you mean {{env.NOT_SET}}?'],
    ['{{env.APP_VERSON}}', /not defined/, 'Did you mean {{env.APP_VERSION}}?'],
    ['{{commit}}', /not defined/, 'Did you mean {{git.commit}}?'],
    ['{{ key port }}', /is not defined/, 'If it is for another program'],
    ['{{env cluster}}', /a value takes no arguments/, 'Name a variable'],
    ['{{services}} {{.Name}}', /in '\{\{services\}\} \{\{\.Name\}\}'$/, 'If it is for another program'],
    ['{{cluster}}', /stands for several values/, 'There is {{cluster.name}}, {{cluster.domain}}.'],
    ['{{env}}', /stands for several values/, 'Name a variable'],
  ])('without a value are an error that suggests the nearest name: %s', async (cmd, message, hint) => {
    await expect(render({ cmd })).rejects.toMatchObject({
      code: 'TEMPLATE_ERROR',
      message: expect.stringMatching(message),
      hint: expect.stringContaining(hint),
    });
  });
});

describe('the folder in a command', () => {
  it.each(['größe', 'my shop', "Anna's", "Anna's `date` $(date) $HOME", 'a"b\\c', '{{x}} \\'])(
    'is one word for a shell, with and without quotes: %s',
    (name) => {
      const folder = `/home/${name}`;
      const cmd = `printf '%s\\n' {{folder}} '{{folder}}' "{{ folder }}" {{{folder}}}/run`;
      const quoted = quoteFolder({ cmd, args: ['sh', '-c', cmd], env: { cmd } }, folder);
      const { args, ...rendered } = renderStrings(quoted, { folder }, 'f') as {
        cmd: string;
        args: string[];
        env: Json;
      };
      const printed = execFileSync('sh', ['-c', rendered.cmd], { encoding: 'utf8' });
      expect(printed.split('\n')).toEqual([folder, folder, folder, `${folder}/run`, '']);
      expect(args[2]).toBe(rendered.cmd);
      expect(rendered.env).toEqual({ cmd: cmd.replace(/\{+ ?folder ?\}+/g, () => folder) });
    },
  );
});
