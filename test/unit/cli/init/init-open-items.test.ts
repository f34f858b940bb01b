// What `init --from` lists as still open about images and hosts.
import { describe, expect, it } from 'vitest';
import { app, dockerfile, init } from '../init-repository.ts';

const copying = dockerfile('COPY . /');

describe('a Dockerfile that is matched as a guess', () => {
  const files = { Dockerfile: copying, 'notes.json': app('/notes', 'r.io/notes') };
  const script = { 'build.sh': 'docker build -t team/ferry:dev .' };
  const template = (id: string) => ({
    'marathon.json.mustache': JSON.stringify(app(id, 'team/ferry')).replace('"mem"', '{{#a}}"disk":1,{{/a}}"mem"'),
  });
  const withoutId = { 'marathon.json': { ...app('', 'team/ferry'), id: undefined } };

  it.for([template('/ferry'), withoutId])(
    'is not used if it is built for a definition that is left out (%#)',
    async (owner) => {
      const { config, stderr } = await init({ ...files, ...script, ...owner });
      expect(config.build).toBeUndefined();
      expect(stderr).toContain(
        "1. /notes isn't built from Dockerfile, since the repository builds it as ferry, for mar",
      );
      expect(stderr).toContain('- {app: /notes, context: "."}');
    },
  );

  it.for([
    ['the repository builds it as ferry', script],
    ['the repository builds it as ferry', { ...script, ...template('/notes') }],
    ['it may be for marathon.json.mustache', template('/ferry')],
  ] as const)('is used with the doubt that %s (%#)', async ([reason, others]) => {
    const { config, stderr } = await init({ ...files, ...others });
    expect(config.build).toEqual([{ app: '/notes', context: '.' }]);
    expect(stderr).toContain(`1. /notes is built from Dockerfile, but ${reason}`);
  });
});

it('lists a Dockerfile that fits as well as the chosen one', async () => {
  const { stderr } = await init({
    'web.json': app('/web'),
    'a/web/Dockerfile': copying,
    'b/web/Dockerfile': copying,
    'b/web/main.js': '',
  });
  expect(stderr).toContain("replace the app's item under `build`:\n  - {app: /web, context: b/web}\n");
});

it("lists Compose's platform, keys and secrets, and copies none", async () => {
  const build = { context: '.', ssh: ['default', 'git=key'], secrets: ['npm', { source: 'a', target: 'b' }] };
  const compose = { services: { web: { platform: 'linux/amd64', build } } };
  const { config, stderr } = await init({ 'web.json': app('/web'), Dockerfile: copying, 'compose.yml': compose });
  expect(config.build).toEqual([{ app: '/web', context: '.' }]);
  expect(stderr).toContain(
    'for /web:\n    platform: linux/amd64\n    ssh: [default, "git=PATH"]\n    secrets: {npm: {file: PATH}, b: {file: PATH}}\n',
  );
});

it('has one item for all hosts that need an alias', async () => {
  const { stderr } = await init(
    { 'web.json': { id: '/web', cmd: 'serve http://a.example.com http://b.example.com' } },
    ...['--from', '.', '--build', '--runtime', 'process'],
  );
  expect(stderr).toMatch(/1 item is still open:\n1\. .*a\.example.*\n.*b\.example.*\n {2}For each host .*\n$/);
});
