// The variables that `init --from` declares for a repository's templates, and where their values come from.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: The files are templates for a shell.
import { describe, expect, it } from 'vitest';
import { createDefaultsFinder, isSecret } from '../../../../../src/features/init/internal/defaults.ts';
import type { ImageMatch } from '../../../../../src/features/init/internal/images.ts';
import { proposeVariables } from '../../../../../src/features/init/internal/variables.ts';
import type { Files } from '../../../cli/init-repository.ts';
import { openRepository, toCandidates } from '../repository.ts';

/** Returns the proposed values by name. The repository has the same `defaults` for every variable. */
async function proposeFor(files: Files, defaults: readonly unknown[] = [], images: ImageMatch[] = []) {
  const findDefaults = () => defaults.map((value) => ({ value, file: '.env' }));
  const variables = proposeVariables(await toCandidates(files), { name: 'shop', images, findDefaults });
  return Object.fromEntries(variables.map(({ name, value }) => [name, value]));
}

const web = (fields: object) => ({ 'web.json': { id: '/web', ...fields } });
const docker = (fields: object) => ({ container: { docker: fields } });
const built = (file: string, image: string, port?: number) =>
  ({ use: { file, image }, dockerfile: { path: 'Dockerfile', port } }) as ImageMatch;

describe('a guess', () => {
  it.for<[object, unknown]>([
    [{ labels: { VIP_0: '${X}' } }, 'shop:80'],
    [{ labels: { VIP_0: '/web:${X}' } }, 80],
    [{ labels: { VIP_0: '/${X}:80' } }, 'shop'],
    [{ labels: { name: '${X}' } }, ''],
    [{ env: { mem: '${X}' } }, ''],
    [docker({ image: 'acme/web:${X}' }), 'latest'],
    [docker({ image: '${X}/web' }), 'shop'],
    [docker({ privileged: '${X}' }), false],
    [{ mem: '${X}' }, 128],
    [{ fetch: [{ uri: '${X}' }] }, 'file:///nonexistent'],
    [{ fetch: [{ uri: 'https://example.com/${X}' }] }, ''],
    [{ dependencies: ['/${X}'] }, 'shop'],
    [{ networks: [{ name: '${X}' }] }, 'shop'],
  ])('for %j is %j', async ([fields, X]) => {
    expect(await proposeFor(web(fields))).toEqual({ X });
  });

  it.for<[object, unknown]>([
    [{ env: { A: '${X}' }, mem: '${X}' }, 128],
    [{ ...docker({ image: 'web:${X}' }), mem: '${X}' }, 128],
    [{ env: { A: '${X}' }, ...docker({ image: 'web:${X}' }) }, ''],
  ])('follows the strictest field of %j, or else the first', async ([fields, X]) => {
    expect(await proposeFor(web(fields))).toEqual({ X });
  });
});

describe('a placeholder', () => {
  const logTag = (value: string) => docker({ parameters: [{ key: 'log-opt', value }] });

  it.for<[object, string]>([
    [{ env: { A: '{{.Name}}' } }, 'Name'],
    [logTag('tag={{Name}}'), 'Name'],
    [logTag('tag={{.Name}}-{{Name}}'), 'Name'],
    [{ env: { A: '<mode>' } }, 'mode'],
    [{ env: { A: '-Dmode=<mode>' } }, 'mode'],
    [{ env: { A: 'in <MODE>' } }, 'MODE'],
    [{ env: { A: 'in {{mode}}' } }, 'mode'],
    [{ env: { A: 'in <mode> or {{mode}}' } }, 'mode'],
    [{ env: { A: 'in ${MODE}' } }, 'MODE'],
    [{ env: { A: '${app.mode}' } }, 'app.mode'],
    [{ env: { MODE: '${MODE}' } }, 'MODE'],
    [{ cmd: 'serve {{MODE}} $MODE' }, 'MODE'],
    [{ cmd: 'serve {{HOST}}' }, 'HOST'],
    [{ cmd: 'serve $MODE', user: '${MODE}' }, 'MODE'],
    [{ cmd: 'serve $SIZE', env: { SIZE: '1' }, mem: '${SIZE}' }, 'SIZE'],
    [{ args: ['serve', '${MODE}'] }, 'MODE'],
    [{ constraints: [['hostname', 'CLUSTER', '${HOST}']] }, 'HOST'],
  ])('in %j is declared as %s', async ([fields, name]) => {
    expect(Object.keys(await proposeFor(web(fields)))).toEqual([name]);
  });

  it.for([
    logTag('tag={{.Name}}'),
    { env: { A: 'in <mode>' } },
    { env: { A: 'in ${app.mode}' } },
    { env: { A: '${PORT0}' } },
    { env: { A: '{{folder}}' } },
    { env: { DIR: '/data', A: '${DIR}' } },
    { cmd: 'serve ${MODE}' },
    { args: ['sh', '-c', 'serve ${MODE}'] },
    { cmd: 'serve $HOST', constraints: [['hostname', 'CLUSTER', '{{HOST}}']] },
    { cmd: 'serve $OWNER', env: { OWNER: 'ann' }, user: '${OWNER}' },
  ])("in %j isn't declared", async (fields) => {
    expect(await proposeFor(web(fields))).toEqual({});
  });

  it("isn't declared if one of the file's apps has it in its env", async () => {
    const apps = [
      { id: '/a', env: { DIR: '/data', FILE: '$DIR/a' } },
      { id: '/b', cmd: 'serve' },
    ];
    expect(await proposeFor({ 'all.json': apps })).toEqual({});
  });
});

describe('a placeholder in an image', () => {
  it.for([
    ['web.json', '{"id": "/web", "container": {"docker": {"image": "${X}"}}}', {}],
    ['web.json', '{"id": "/web", "container": {"docker": {"image": ${X}}}}', { X: 'shop' }],
    ['web.yml', 'id: /web\ncontainer:\n  docker:\n    image: "${X}"', {}],
    ['web.yml', 'id: /web\ncontainer:\n  docker:\n    image: ${X}', { X: 'shop' }],
  ] as const)('that is built is declared only outside of quotes: %s %j', async ([file, text, expected]) => {
    const images = [built('other.json', 'other'), built(file, '${X}')];
    expect(await proposeFor({ [file]: text }, [], images)).toEqual(expected);
  });

  it.for([
    ['other.json', '${X}'],
    ['web.json', 'other'],
  ] as const)('is declared if only the image of %s named %s is built', async ([file, image]) => {
    expect(await proposeFor(web(docker({ image: '${X}' })), [], [built(file, image)])).toEqual({ X: 'shop' });
  });
});

describe("the repository's value", () => {
  it.for<[object, unknown[], unknown]>([
    [{ cpus: '${X}' }, ['many', '0.5'], 0.5],
    [docker({ privileged: '${X}' }), ['yes', true], true],
    [{ args: '${X}' }, ['a', { a: 'b' }, ['c']], ['c']],
    [{ labels: '${X}' }, ['a', ['c'], { a: 'b' }], { a: 'b' }],
    [{ id: '${X}' }, ['Not_An_Id', 'orders'], 'orders'],
    [{ env: { A: '${X}' } }, [['a'], 'Not_An_Id'], 'Not_An_Id'],
    [{ env: { A: '${X}' } }, ['3'], '3'],
    [{ env: { A: '${X:-inline}' } }, ['a'], 'inline'],
  ])('for %j is the first of %j that fits', async ([fields, defaults, X]) => {
    expect(await proposeFor(web(fields), defaults)).toEqual({ X });
  });

  it("for a container's port is what the app's own Dockerfile exposes", async () => {
    const portMappings = [{ containerPort: '${IN}', servicePort: '${IN}', hostPort: '${OUT}' }];
    const images = [built('other.json', 'other', 9000), built('web.json', 'web', 8000)];
    expect(await proposeFor(web(docker({ portMappings })), [], images)).toEqual({ IN: 8000, OUT: 0 });
  });
});

describe('a secret', () => {
  it.for<[object, string, string]>([
    [{ env: { A: '${db_password}' } }, 'db_password', 'db_password'],
    [{ env: { A: '{{db.password}}' } }, 'db.password', 'DB_PASSWORD'],
    [{ env: { A: '{{PWD}}' } }, 'PWD', 'SECRET_PWD'],
    [{ env: { A: '${HASH_SALT}' } }, 'HASH_SALT', 'HASH_SALT'],
    [{ env: { DB_PASSWORD: '${X}' } }, 'X', 'X'],
    [{ env: { A: 'amqp://me:${X}@mq' } }, 'X', 'X'],
    [{ cmd: 'serve --token {{X}}' }, 'X', 'X'],
    [docker({ credential: { secret: '${X}' } }), 'X', 'X'],
  ])("in %j comes from the shell, and not from the repository's files", async ([fields, name, env]) => {
    expect(await proposeFor(web(fields), ['hunter2'])).toEqual({ [name]: { env } });
  });

  it.for<[object, string]>([
    [{ id: '/${APP_KEY}' }, 'APP_KEY'],
    [{ env: { A: 'http://db:${X}/a' } }, 'X'],
    [{ env: { A: '${X}@example.com' } }, 'X'],
    [{ env: { CACHE_KEY: 'pages/${X}' } }, 'X'],
  ])("isn't suspected in %j", async ([fields, name]) => {
    expect(await proposeFor(web(fields), ['plain'])).toEqual({ [name]: 'plain' });
  });

  it.for<[string, unknown, boolean]>([
    ['DB_PIN', '1', true],
    ['ACCESS_KEY_ID', 'a', true],
    ['WEBHOOK_URL', 'a', true],
    ['A', { mode: 'fast', nested: { token: 'a' } }, true],
    ['A', 'abcdefghijklmnopqrs1', true],
    ['A', 'abcdefghijklmnopqrst/abcdefghijklmnopqrs1', true],
    ['A', 'xoxb-invented', true],
    ['A', '-Dpassword=a', true],
    ['A', 'https://me@example.com', true],
    ['A', 'abcdefghijklmnopqr1', false],
    ['A', 'abcdefghijklmnopqrstuvwxyz', false],
    ['A', { mode: 'fast' }, false],
    ['A', null, false],
  ])('is recognised in %s=%j: %s', ([name, value, expected]) => {
    expect(isSecret(name, value)).toBe(expected);
  });
});

describe('the defaults of a variable', () => {
  async function findValues(files: Files, name = 'SIZE') {
    const definitions = await toCandidates({ 'ops/web/values.json': { id: '/web' }, 'jobs/a.json': { id: '/a' } });
    return createDefaultsFinder(await openRepository(files), definitions)(name).map(({ value }) => value);
  }

  it('are ordered by stage, then by being above a definition, and scripts come last', async () => {
    const files = {
      'a/.env': 'SIZE=apart',
      Makefile: 'SIZE = script',
      'ops/.env': 'SIZE=above',
      'z/dev.env': 'SIZE=stage',
    };
    expect(await findValues(files)).toEqual(['stage', 'above', 'script', 'apart']);
  });

  it.for<[string, string | object, unknown[]]>([
    ['prod.env', 'SIZE=a', []],
    ['notes.txt', 'SIZE=a', []],
    ['ops/web/values.json', { SIZE: 'in the definition' }, []],
    ['.env', 'MAX_SIZE=a\nSIZE=\nSIZE=$OTHER\nSIZE=b', ['b']],
    ['values.json', { SIZE: null }, []],
    ['values.json', { SIZE: 1 }, [1]],
    ['values.json', '{SIZE: "only YAML allows this"}', []],
    ['values.json', { SIZE: { min: 1 } }, [{ min: 1 }]],
    ['values.yml', 'SIZE: [a]', [['a']]],
    ['config.json', { properties: { SIZE: { type: 'integer', default: 2 } } }, [2]],
    ['config.json', { properties: { SIZE: { type: 'integer' } } }, []],
    ['.circleci/config.yml', 'env:\n  - SIZE=live\n  - SIZE=dev', ['dev', 'live']],
  ])('in %s with %j are %j', async ([file, content, values]) => {
    expect(await findValues({ [file]: content })).toEqual(values);
  });

  it("have a name in lower case in a script, but not in a CI system's file", async () => {
    const files = { '.travis.yml': 'image: ruby', 'ship.sh': 'image=web' };
    expect(await findValues(files, 'image')).toEqual(['web']);
  });

  it("don't come from a file over 64 kB", async () => {
    expect(await findValues({ '.env': 'SIZE=a\n'.padEnd((64 << 10) + 1, '#') })).toEqual([]);
  });
});
