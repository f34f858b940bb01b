// Runs `init --from` in small repositories, and reads the devcluster.yml that it writes.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: The files are templates for a shell.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { skippedWithout } from '../../../support/skipped.ts';
import { app, createRepository, dockerfile, type Files, init, initIn } from '../init-repository.ts';

describe('a broken file', { tags: ['extended'] }, () => {
  it.for([
    ['a comma too many', '{"id": "/api", "cpus": 0.1,, "cmd": "serve"}'],
    ['no resources', '{"id": "/api", "cmd": "serve",,}'],
    ['only its beginning', '{"id": "/ap'],
    ['no id', '{"cmd": "serve"}'],
    ['no content', ''],
  ])('is a finding and a warning if it has %s', async ([, text]) => {
    const files = { 'm/web.json': app('/web'), 'm/api.json': text!, 'm/package.json': { name: 'shop' } };
    const { code, stdout, stderr } = await init(files, '--from', 'm', '--json', '-q');
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      apps: ['m/web.json'],
      findings: [{ kind: 'syntax', file: 'm/api.json' }],
    });
    expect(stderr).toMatch(/^warning: 1 item is still open:\n1\. m\/api\.json: /);
  });

  it('is reported with its line, also below the folder', async () => {
    const { stderr } = await init({ 'web.json': app('/web'), 'ops/api.json': '{"id": "/api",\n"cpus": 1,,}' });
    expect(stderr).toMatch(/^2\. ops\/api\.json: .*line 2/m);
  });

  it("isn't confused with another program's file", async () => {
    const others = {
      'compose.yml': 'services: { db: { cpus: 1 } }',
      'tsconfig.json': '{ // none\n}',
      'a.json': [],
      'template.yaml': 'Resources:\n  A: !Ref B\n',
      'Taskfile.yml': 'tasks:\n  a:\n    cmd: echo\n',
      'lines.json': '{"at": 1}\n{"at": 2}\n',
      'empty.yml': '',
    };
    const { stdout } = await init({ 'web.json': app('/web'), ...others }, '--from', '.', '--build', '--json');
    expect(JSON.parse(stdout).findings).toEqual([]);
  });
});

describe('files', () => {
  it('are found by their content, in any folder and language', async () => {
    const { config, stderr } = await init({
      'ops/a/web.json': app('/web', 'a/web'),
      'ops/worker.yml.tmpl': 'id: /worker\ncmd: work\nmem: {{ mem }}\n',
      'ops/all.json': { id: '/jobs', apps: [{ id: 'mail', cmd: 'send' }] },
    });
    expect(config.apps).toEqual(['ops/a/web.json', 'ops/all.json', 'ops/worker.yml.tmpl']);
    expect(stderr).toContain('Definitions:\n  ops/a/web.json\n');
  });

  it("don't include vendored code, fixtures, examples, jobs or other programs' files", async () => {
    const { config, stderr } = await init({
      'marathon.json': app('/web'),
      'vendor/lib/marathon.json': app('/vendored', 'a'),
      'src/__tests__/marathon.json': app('/fixture', 'b'),
      'examples/app.json': app('/example', 'c'),
      'jobs/nightly.json': { name: 'nightly', command: 'x', schedule: 'R/2020-01-01T00:00:00Z/P1D', cpus: 1 },
      'jobs/hourly.json': { id: 'hourly', run: { cmd: 'x', cpus: 1, mem: 32 } },
      'data/task.json': { id: 'web.1', state: 'TASK_RUNNING', container: {} },
      'data/widget.json': { id: 'box', container: 'div', width: 3, height: 4, color: 'red' },
      'data/ship.json': { id: 'ship', containers: 12 },
      '.gitlab-ci.yml': 'job:\n  script:\n    - !reference [.base, script]\n',
      'k8s/pod.yml': 'apiVersion: v1\nspec:\n  containers:\n    - args: [x]\n',
    });
    expect(config.apps).toEqual(['marathon.json']);
    expect(/^Left out:\n((?: .*\n)*)/m.exec(stderr)?.[1]?.trim().split('\n  ')).toEqual([
      'examples/app.json: an example',
      'src/__tests__/marathon.json: in a folder of tests',
      'jobs/hourly.json: a job for Chronos or Metronome',
      'jobs/nightly.json: a job for Chronos or Metronome',
    ]);
  });

  it.skipIf(skippedWithout('git', 'ignored definitions'))(
    "don't include what git ignores, and git runs no monitor",
    async () => {
      const folder = await createRepository({
        'web.json': app('/web'),
        'out/db.json': app('/db', 'db'),
        '.gitignore': 'out\n',
      });
      execFileSync('git', ['init', '--quiet'], { cwd: folder });
      execFileSync('git', ['add', 'web.json'], { cwd: folder });
      execFileSync('git', ['config', 'core.fsmonitor', 'touch monitored; false'], { cwd: folder });
      expect((await initIn(folder)).config.apps).toEqual(['web.json']);
      expect(existsSync(join(folder, 'monitored'))).toBe(false);
    },
  );

  it('are named if they are too large, broken, or need a template language', async () => {
    const { config, stderr } = await init({
      'web.json': app('/web'),
      'dump/marathon.json': ' '.repeat(2 << 20),
      'db.json': '{"id": "/db", "cpus": 1,',
      'ops/marathon.json.j2': '{"id": "/x",\n{% if a %}"cmd": "a"{% endif %}}',
    });
    expect(config.apps).toEqual(['web.json']);
    expect(stderr).toContain('dump/marathon.json: larger than 1 MB');
    expect(stderr).toContain('db.json: it is not JSON, line 1');
    expect(stderr).toContain('ops/marathon.json.j2: it is a template, line 2');
  });

  it("report the definition's error if there is no other, and never another program's", async () => {
    const foreign = { '.travis.yml': 'language: go\n' };
    const broken = await init({ ...foreign, 'ops/marathon.json': '{' });
    expect(broken).toMatchObject({ code: 2, stderr: expect.stringContaining('ops/marathon.json is not JSON') });
    expect(await init(foreign, '--from', '.')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('no app in .'),
    });
  });

  it.each<[string, Files, string[]]>([
    ['local first', { 'm-dev.json': app('/a'), 'm-local.json': app('/a'), 'm.json': app('/a') }, ['m-local.json']],
    [
      'staging before production',
      { 'prod/a.json': app('/prod/a'), 'staging/a.json': app('/stg/a') },
      ['staging/a.json'],
    ],
    [
      'a stage named test before production',
      { 'deploy/prod/a.json': app('/a'), 'deploy/test/a.json': app('/a'), 'src/test/deploy/local/a.json': app('/a') },
      ['deploy/test/a.json'],
    ],
    ['the stage in the id', { 'one.json': app('/web'), 'two.json': app('/team-dev/web') }, ['two.json']],
    [
      'other ids and images',
      { 'marathon.json': app('/www', 'shop'), 'marathon.dev.json': app('/try', 'shop-dev') },
      ['marathon.dev.json'],
    ],
    ['a template before production', { 'app.tpl': app('${ID}', '${IMAGE}'), 'prod.json': app('/shop') }, ['app.tpl']],
    [
      'both of a server and its worker',
      { 'dev.json': app('/web'), 'worker.json': app('/worker') },
      ['dev.json', 'worker.json'],
    ],
    ['both of two groups', { 'a.json': app('/a/db', 'redis'), 'b.json': app('/b/db', 'redis') }, ['a.json', 'b.json']],
    [
      'both with generic names',
      { 'build.json': { id: 'build', cmd: 'a' }, 'config.json': { id: 'config', cmd: 'b' } },
      ['build.json', 'config.json'],
    ],
  ])('among variants: %s', async (_, files, expected) => {
    expect((await init(files)).config.apps).toEqual(expected);
  });

  it('that the user names are all taken, also from a folder of tests', async () => {
    const files = { 'dev.json': app('/dev/a'), 'prod.json': app('/prod/a'), 'test/b.json': app('/b', 'b') };
    const { config } = await init(files, '--build', '--from', 'dev.json', 'prod.json', 'test');
    expect(config.apps).toEqual(['dev.json', 'prod.json', 'test/b.json']);
  });

  it('with the label for a single instance get the strategy that Marathon requires', async () => {
    const labels = { MARATHON_SINGLE_INSTANCE_APP: true };
    const { text, stderr } = await init({ 'marathon.json': app('/web', 'redis', { labels }) });
    expect(text).toContain('upgradeStrategy.maximumOverCapacity: 0');
    expect(stderr).not.toContain('rejects');
  });

  it('with an id that a script replaces get a patch, which the other patches follow', async () => {
    const { config } = await init({ 'marathon.json': app('APP_ID', 'a', { uris: ['/x'] }), Dockerfile: dockerfile() });
    expect(config.build).toEqual([{ app: '/APP_ID', context: '.' }]);
    expect(config.patches).toEqual([
      { app: '/APP_ID', set: { id: '/shop' } },
      { app: '/APP_ID', remove: ['uris[/x]'] },
    ]);
  });
});

describe('images', { tags: ['extended'] }, () => {
  const two = { 'ops/apps.json': [app('/front', 'r.example.com/one:1'), app('/back', 'r.example.com/two:$TAG')] };
  const both = { 'a/Dockerfile': dockerfile(), 'b/Dockerfile': dockerfile() };
  const aAndB = [
    { app: '/front', context: 'a' },
    { app: '/back', context: 'b' },
  ];

  it.each<[string, Files, object[] | undefined]>([
    [
      "a folder whose name is part of the image's or the app's",
      {
        'ops/apps.json': [
          app('/front', 'r.example.com/orders-import:1'),
          app('/billing-export', 'r.example.com/two:1'),
        ],
        'orders/Dockerfile': dockerfile(),
        'billing/Dockerfile': dockerfile(),
      },
      [
        { app: '/front', context: 'orders' },
        { app: '/billing-export', context: 'billing' },
      ],
    ],
    [
      'a Compose file',
      { ...two, ...both, 'compose.yml': 'services:\n  x: {build: a, image: one}\n  back: {build: ./b/}' },
      aAndB,
    ],
    [
      'build commands',
      {
        ...two,
        ...both,
        Makefile: 'ONE = r/one\nall:\n\tdocker build --pull \\\n -t $(ONE):$(shell git describe) a',
        'b/ship.sh': 'docker build -t "$R/two" .',
      },
      aAndB,
    ],
    [
      'build commands after a change of the folder',
      {
        ...two,
        ...both,
        Dockerfile: dockerfile(),
        'ci/ship.sh': 'cd a\n\ndocker build -t one .\npushd ../b\ndocker build -t two .\npopd\ndocker build -t tools .',
      },
      aAndB,
    ],
    [
      'the names of folders and Dockerfiles',
      { ...two, 'fronts/docker/Dockerfile': dockerfile(), 'Dockerfile.two': dockerfile() },
      [
        { app: '/front', context: 'fronts', dockerfile: 'docker/Dockerfile' },
        { app: '/back', context: '.', dockerfile: 'Dockerfile.two' },
      ],
    ],
    [
      "the definitions' folders",
      { ...both, 'a/marathon.json': app('/front', 'one'), 'b/deploy/app.json': app('/back', 'two') },
      aAndB,
    ],
    [
      'being the only one, for all apps with that image',
      {
        'all.json': [app('/web'), app('/worker'), app('/shop', 'redis:7')],
        Dockerfile: dockerfile(),
        'Dockerfile.dev': dockerfile(),
      },
      [{ app: ['/web', '/worker'], context: '.' }],
    ],
    [
      "the name of a pod's container",
      {
        'pod.json': {
          id: '/pod',
          containers: [{ name: 'api', image: { kind: 'DOCKER', id: 'x' }, resources: { cpus: 1, mem: 32 } }],
        },
        'api/Dockerfile': dockerfile(),
      },
      [{ app: '/pod', container: 'api', context: 'api' }],
    ],
    [
      "being the only one beside other projects' sidecars",
      {
        'all.json': [app('/web', 'team/store'), app('/mail', 'postbox/postbox'), app('/stats', 'ann/redis_exporter')],
        Dockerfile: dockerfile(),
      },
      [{ app: '/web', context: '.' }],
    ],
    [
      'being the only one in a private registry',
      { 'all.json': [app('/web'), app('/login', 'ann/gate:2')], 'Dockerfile.txt': dockerfile() },
      [{ app: '/web', context: '.', dockerfile: 'Dockerfile.txt' }],
    ],
    [
      'being the only one, with a name for each stage',
      { 'all.json': [app('/a', 'team/code'), app('/b', 'team/code-snapshot')], Dockerfile: dockerfile() },
      [{ app: ['/a', '/b'], context: '.' }],
    ],
    [
      'being the last one',
      { ...two, 'one/Dockerfile': dockerfile(), 'b/Dockerfile': dockerfile() },
      [{ app: '/front', context: 'one' }, aAndB[1]!],
    ],
    ['their tags', { 'all.json': [app('/front', 'team/code:a-1'), app('/back', 'team/code:b')], ...both }, aAndB],
    [
      'the final stages of one Dockerfile',
      { ...two, Dockerfile: 'FROM base:1 AS front\nFROM front AS one\nFROM base:1 as back\nCOPY --from=front /a /' },
      [
        { app: '/front', context: '.', target: 'one' },
        { app: '/back', context: '.', target: 'back' },
      ],
    ],
    [
      "build commands that name the repository's folder by a variable",
      {
        ...two,
        'ops/a.docker': dockerfile(),
        'b/Dockerfile': dockerfile(),
        'c/Dockerfile': dockerfile(),
        Makefile: 'all:\n\tdocker build -t one -f $(CURDIR)/ops/a.docker $(CURDIR)\n\tdocker build -t two $$PWD/b',
      },
      [{ app: '/front', context: '.', dockerfile: 'ops/a.docker' }, aAndB[1]!],
    ],
    [
      'a Compose file, but not as for mounted sources',
      {
        ...two,
        ...both,
        'b/Dockerfile.dev': dockerfile(),
        'compose.yml': `services:
          front: {build: {context: a, target: dev}, volumes: ['./a/src:/app']}
          back: {build: {context: b, dockerfile: Dockerfile.dev}, volumes: ['./b:/app']}`,
      },
      aAndB,
    ],
    [
      "being the only one that isn't for the compiler",
      { 'marathon.json': app('/web'), 'Dockerfile.build': dockerfile(), 'Dockerfile.run': dockerfile() },
      [{ app: '/web', context: '.', dockerfile: 'Dockerfile.run' }],
    ],
    [
      'nothing, for a well-known image',
      { 'marathon.json': app('/shop', 'redis:7'), Dockerfile: dockerfile() },
      undefined,
    ],
    [
      "nothing, for the Dockerfile's base",
      { 'marathon.json': app('/shop', 'base:1'), Dockerfile: dockerfile() },
      undefined,
    ],
    ['nothing, if two Dockerfiles fit equally', { 'marathon.json': app('/web'), ...both }, undefined],
    [
      "the last Dockerfile, unless it is a database's",
      { ...two, 'one/Dockerfile': dockerfile(), 'redis/Dockerfile': dockerfile() },
      [{ app: '/front', context: 'one' }],
    ],
    ['nothing, if two images fit equally', { ...two, Dockerfile: dockerfile() }, undefined],
  ])('are matched by %s', async (_, files, expected) => {
    const { code, config } = await init(files);
    expect({ code, build: config.build }).toEqual({ code: 0, build: expected });
  });

  it("take a build's stage and arguments, but no secret", async () => {
    const command =
      'docker build -t code --target run --build-arg MODE=fast --build-arg NPM_TOKEN=abc --build-arg V=$V .';
    const { config } = await init({
      'marathon.json': app('/web'),
      Dockerfile: dockerfile(),
      '.travis.yml': `script:\n - ${command}`,
    });
    expect(config.build).toEqual([{ app: '/web', context: '.', args: { MODE: 'fast' }, target: 'run' }]);
  });

  it.each([
    ['COPY run.sh /', 'docker'],
    ['COPY --chown=1 ["src/*.js", "/app/"]\nCOPY --from=x run.sh /', '.'],
    ['ADD \\\n  # The manifest.\n  go.mod /', 'service'],
    ['COPY . /app', '.'],
  ])('are built where the sources of %j exist', async (line, context) => {
    const sources = { 'docker/run.sh': '', 'src/main.js': '', 'service/go.mod': '' };
    const { config } = await init({ 'marathon.json': app('/web'), 'docker/Dockerfile': dockerfile(line), ...sources });
    expect(config.build).toMatchObject([{ context }]);
  });

  it.each<[string, Files, object]>([
    [
      'the sources, if the Dockerfile is alone in its folder',
      { 'docker/php/Dockerfile': dockerfile('COPY . /app'), 'index.php': '' },
      { context: '.', dockerfile: 'docker/php/Dockerfile' },
    ],
    [
      "Maven's future output",
      { 'api/src/main/docker/Dockerfile': dockerfile('ADD api-1.jar /'), 'api/pom.xml': '' },
      { context: 'api/target', dockerfile: '../src/main/docker/Dockerfile' },
    ],
    [
      "Gradle's future output",
      { Dockerfile: dockerfile('COPY *.war /'), 'build.gradle.kts': '' },
      { context: 'build/libs', dockerfile: '../../Dockerfile' },
    ],
    [
      "the archive that Maven's plugin would name",
      { Dockerfile: dockerfile('ARG JAR_FILE', 'COPY ${JAR_FILE} app.jar'), 'pom.xml': '' },
      { context: '.', args: { JAR_FILE: 'target/*.jar' } },
    ],
  ])('are built from %s', async (_, files, build) => {
    const { config } = await init({ 'marathon.json': app('/web'), ...files });
    expect(config.build).toEqual([{ app: '/web', ...build }]);
  });

  it('that need a command first get a warning, and no command', async () => {
    const files = { 'marathon.json': app('/web'), Makefile: 'image:\n\tmvn package && docker build .' };
    const compiled = await init({ ...files, Dockerfile: dockerfile('COPY target/app.jar /') });
    expect(compiled.stderr).toContain('Dockerfile: target/app.jar');
    expect(compiled.config.build).toEqual([{ app: '/web', context: '.' }]);
    const templated = await init({ ...files, 'Dockerfile.j2': 'FROM {{ base }}' });
    expect(templated.stderr).toContain('Dockerfile.j2 is a template');
    expect(templated.config.build).toBeUndefined();
  });
});

describe('variables', () => {
  it('get a stand-in by their position, marked as a guess', async () => {
    const { config, text, stderr } = await init({
      Dockerfile: dockerfile('EXPOSE 8000'),
      'marathon.json': `{"id": "/\${NAME}", "mem": @@MEM@@, "instances": "{{ .Count }}", "labels": \${LABELS},
        "env": {"MODE": "<MODE>"}, "networks": [{"mode": "container/bridge"}],
        "container": {"docker": {"image": "{{registry}}/a:$TAG"}, "portMappings": [{"containerPort": $IN, "hostPort": $OUT}]}}`,
    });
    expect(config.variables).toEqual({ NAME: 'shop', MEM: 128, Count: 1, LABELS: {}, MODE: '', IN: 8000, OUT: 0 });
    expect(config.build).toEqual([{ app: '/shop', context: '.' }]);
    expect(text).toContain('MEM: 128 # a guess');
    expect(stderr).toContain('these values are guesses; check them under `variables`:\n  NAME: shop\n');
  });

  it('get stand-ins that Marathon accepts in fields with few values', async () => {
    const volumes = [{ containerPath: '/data', hostPath: '/tmp', mode: '${MODE}' }];
    const fields = {
      container: { type: '${TYPE}', docker: { image: 'redis' }, volumes },
      networks: [{ mode: '${NET}' }],
      constraints: [['hostname', '${RULE}', 'old.*']],
    };
    const { config, stderr } = await init({ 'marathon.json': app('/web', 'redis', fields) });
    expect(config.variables).toEqual({ TYPE: 'DOCKER', MODE: 'RW', NET: 'container/bridge', RULE: 'UNLIKE' });
    expect(stderr).not.toContain('rejects');
  });

  it("never get a repository's value that has the form of a key", async () => {
    const { config } = await init({
      'marathon.json': { id: '/web', cmd: 'serve', env: { A: '${PAYMENTS}', B: '${LOGS}' } },
      'dev.env': 'PAYMENTS=sk_test_invented\nLOGS=0a1b2c3d-0000-4000-8000-0a1b2c3d4e5f',
    });
    expect(config.variables).toEqual({ PAYMENTS: { env: 'PAYMENTS' }, LOGS: { env: 'LOGS' } });
  });

  it("get the repository's defaults, but not those of production", async () => {
    const env = { A: '${A:-inline}', B: '${B}', C: '${C}', D: '{{app.d}}', E: '${E}', F: '${F}' };
    const { config, text } = await init({
      'ops/marathon.json': { id: '/web', cmd: 'serve', cpus: '${CPUS}', env },
      'ops/dev.env': 'B="for dev" # A comment.\nCPUS=many',
      'ops/prod.env': 'B=live\nE=live',
      Makefile: 'B = general\nC ?= 3\nCPUS := 0.5\nF = $(shell date)',
      'config.json': {
        properties: { app: { type: 'object', properties: { d: { type: 'string', default: 'nested' } } } },
      },
    });
    expect(config.variables).toEqual({ CPUS: 0.5, A: 'inline', B: 'for dev', C: '3', 'app.d': 'nested', E: '', F: '' });
    expect(text).toContain('B: "for dev" # from ops/dev.env');
  });

  it('come from the shell if they look like secrets, whose values are never copied', async () => {
    const env = { A: '${DB_PASSWORD}', API_TOKEN: '{{t-1}}', URL: '${DB_URL}', B: 'amqp://me:${MQ}@mq.example.com' };
    const { config, text, stdout, stderr } = await init({
      'marathon.json': { id: '/web', cmd: 'serve', env },
      '.env': 'DB_PASSWORD=hunter2\nDB_URL=pg://me:hunter2@db/x\nMQ=hunter2',
    });
    expect(config.variables).toEqual({
      DB_PASSWORD: { env: 'DB_PASSWORD' },
      't-1': { env: 'T_1' },
      DB_URL: { env: 'DB_URL' },
      MQ: { env: 'MQ' },
    });
    expect(stdout).toContain('Set DB_PASSWORD, T_1, DB_URL, MQ for the secrets');
    expect(text + stdout + stderr).not.toMatch(/hunter2|from-the-shell/);
  });

  it("get a guess in place of a default that looks like a secret, in a field that isn't for secrets", async () => {
    const { config, text, stdout, stderr } = await init({
      'marathon.json': { id: '/web', cmd: 'serve', fetch: [{ uri: '${ARCHIVE}' }] },
      '.env': 'ARCHIVE=https://me:hunter2@files.example.com/web.tgz',
    });
    expect(config.variables).toEqual({ ARCHIVE: 'file:///nonexistent' });
    expect(text + stdout + stderr).not.toContain('hunter2');
  });

  it.each([
    ['take', { ARGS: ['serve'], LABELS: { team: 'shop' } }, { ARGS: ['serve'], LABELS: { team: 'shop' } }],
    ["don't take", { ARGS: { team: 'shop' }, LABELS: ['serve'] }, { ARGS: [], LABELS: {} }],
  ])('for a list and a map %s the defaults %j', async (_verb, defaults, variables) => {
    const definition = app('/web', 'redis', { args: '${ARGS}', labels: '${LABELS}' });
    const { config } = await init({ 'marathon.json': definition, 'values.json': defaults });
    expect(config.variables).toEqual(variables);
  });

  it("don't replace what a command reads from its task, even if another field has that name", async () => {
    const constraints = [['hostname', 'CLUSTER', '${HOST}']];
    const { config } = await init({ 'marathon.json': { id: '/web', cmd: 'serve $HOST', constraints } });
    expect(config.apps).toEqual(['marathon.json']);
    expect(config.variables).toBeUndefined();
  });

  it("don't come from a file behind a link", async () => {
    const folder = await createRepository({
      'marathon.json': { id: '/${NAME}', cmd: 'x' },
      '../private': 'NAME=outside',
    });
    await symlink('../private', join(folder, '.env'));
    expect((await initIn(folder)).config.variables).toEqual({ NAME: 'shop' });
  });

  it("don't include what the task's shell, Docker or devcluster fill in, nor plain text", async () => {
    const { config } = await init({
      'marathon.json': app('/web', 'redis', {
        cmd: 'for f in $(ls); do serve $f $PORT0 $JAVA_OPTS {{folder}}; done',
        env: {
          DIR: '/data',
          FILE: '$DIR/x',
          SELF: 'http://${HOST}:$PORT0',
          HTML: '<b>a</b>',
          HASH: '$2a$10$abc',
          STAGE: '$STAGE',
        },
        container: { docker: { image: 'redis', parameters: [{ key: 'log-opt', value: 'tag={{.Name}}' }] } },
      }),
    });
    expect(config.variables).toEqual({ STAGE: '' });
  });
});

describe('outside names', () => {
  const files = {
    'marathon.json': {
      id: '/web',
      cmd: 'get https://api.example.com 10.1.2.3:80',
      env: { DB_HOST: 'db.example.com', SERVICE_NAME: 'web' },
    },
  };

  it('are open items for local processes', async () => {
    const { config, stderr } = await init(files, '--from', '.', '--runtime', 'process');
    expect(config.network).toEqual({ aliases: { 'web.service.consul': '/web' } });
    for (const host of ['db.example.com', 'api.example.com', '10.1.2.3'])
      expect(stderr).toContain(`${host} leads out of the cluster`);
  });

  it('are left to the list in Docker', async () => {
    const { config, stderr } = await init(files, '--from', '.', '--runtime', 'docker');
    expect(config.network).toEqual({ allowed: [], aliases: { 'web.service.consul': '/web' } });
    expect(stderr).not.toContain('leads out of the cluster');
  });
});

describe('without --build', () => {
  it('takes the files that deploy reads, and names the others, the Dockerfile and the option', async () => {
    const files = {
      'm/marathon.json': app('/web', 'a:$TAG'),
      'm/marathon-dev.json': app('/web'),
      'm/worker.json': app('/worker'),
    };
    const { config, stderr } = await init({ ...files, Dockerfile: dockerfile() }, '--from', 'm');
    expect(config).toEqual({
      version: 1,
      name: 'shop',
      apps: ['m'],
      samples: false,
      runtime: 'docker',
      network: { allowed: [] },
    });
    expect(stderr).toContain(
      'm/worker.json: it defines other apps\n  m/marathon-dev.json: a variant of m/marathon.json',
    );
    expect(stderr).toMatch(/With --build.*\n {2}Dockerfile\n/);
  });

  it("searches if deploy couldn't read the folder, and still builds nothing", async () => {
    const files = { '.gitlab-ci.yml': 'a: !reference [b]', 'web.json': '{"id": "/web", "cmd": "x", "mem": $MEM}' };
    const { config } = await init({ ...files, Dockerfile: dockerfile() }, '--from', '.');
    expect(config).toEqual({
      version: 1,
      name: 'shop',
      apps: ['web.json'],
      samples: false,
      runtime: 'docker',
      network: { allowed: [] },
      variables: { MEM: 128 },
    });
  });
});

describe('an existing file', () => {
  it('stays, and gets only what it lacks printed', async () => {
    const existing = 'apps: [marathon.json]\nvariables: {NAME: mine}\n';
    const definition = app('/${NAME}', 'a', { mem: '${MEM}' });
    const { code, text, stderr } = await init({
      'devcluster.yml': existing,
      'marathon.json': definition,
      Dockerfile: dockerfile(),
    });
    expect({ code, text }).toEqual({ code: 6, text: existing });
    expect(stderr).toContain(
      'already:\n\nbuild:\n  - app: /mine\n    context: "."\n\nvariables:\n  MEM: 128 # a guess\n',
    );
  });

  it("isn't hidden if its name is devcluster.yaml", async () => {
    const folder = await createRepository({ 'devcluster.yaml': 'nodes: 1\n', 'web.json': app('/web') });
    expect(await initIn(folder)).toMatchObject({ code: 6, text: '' });
    expect(await initIn(folder, ['--from', '.', '--yes'])).toMatchObject({ code: 0, text: '' });
    expect(await readFile(join(folder, 'devcluster.yaml'), 'utf8')).toContain('apps:');
  });
});

it('rejects --build without --from', async () => {
  expect(await init({ Dockerfile: dockerfile() }, '--build')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--build needs --from'),
  });
});

describe('a Dockerfile', { tags: ['extended'] }, () => {
  const sources = { 'packages/a/package.json': '', 'yarn.lock': '', 'read me.txt': '', 'pom.xml': '' };
  const initWith = (text: string, files: Files = {}) =>
    init({ 'marathon.json': app('/web'), Dockerfile: text, ...sources, ...files });

  it.for([
    ['a wildcard in a folder', dockerfile('COPY packages/*/package.json /')],
    ['a class of characters', dockerfile('COPY yarn.[a-z]ock /')],
    ['a space in the JSON form', dockerfile('COPY --chown=1 ["read me.txt", "/"]')],
    ['files that are optional', dockerfile('COPY yarn.lock package-lock.json* .npmr[c] /')],
    ['here-documents', dockerfile('COPY <<A <<-"B" /', 'COPY a b', 'A', 'ADD c d', '\tB', 'COPY . /')],
    ["Windows' line ends", 'FROM base:1\r\nCOPY yarn.lock \\\r\n\r\n pom.xml /\r\n'],
    ['another escape character', '# escape=`\nFROM base:1\nCOPY yarn.lock C:\\app\\\nCOPY `\n pom.xml /'],
  ])('gets no warning for %s', async ([, text]) => {
    expect((await initWith(text!)).stderr).not.toContain('warning');
  });

  it.for([
    ['the default of an argument', ['ARG DIR=out', 'COPY ${DIR}/a.js /'], 'out/a.js'],
    ["the argument that Maven's plugin would pass", ['ARG JAR_FILE', 'COPY $JAR_FILE /'], 'target/*.jar'],
    ['variables', ['ARG V=1', 'ENV NAME a-$V', 'ENV A="b c" EXT=zip', 'ADD ${NAME}.${EXT:-tgz} $OTHER /'], 'a-1.zip'],
    ['a line after a quoted `<<`', ['RUN echo "<<A"', 'COPY packages/*/dist /'], 'packages/*/dist'],
  ] as const)('is reported to copy a missing file through %s', async ([, lines, missing]) => {
    const { stderr } = await initWith(dockerfile(...lines));
    // The file is in the warning, or among the outputs of a proposed step.
    expect(/^ {2}(?:Dockerfile: |outputs: \[")([^"\n]+)/m.exec(stderr)?.[1]).toBe(missing);
  });

  it("gets the value of an argument from the repository's build", async () => {
    const compose = { 'compose.yml': 'services:\n  web: {build: {context: ., args: [DIR=dist]}}' };
    const { stderr } = await initWith(dockerfile('ARG DIR=packages', 'COPY $DIR /'), compose);
    expect(stderr).toContain('\n  Dockerfile: dist\n');
  });
});

describe('Compose files', { tags: ['extended'] }, () => {
  const files = { 'api.json': app('/api', 'acme/api:1'), Dockerfile: dockerfile(), 'backend/Dockerfile': dockerfile() };
  const base = 'services:\n  site: { build: . }\n  api: { build: backend }\n';
  const overlay = 'services:\n  api:\n    build:\n      args: { DEBUG: "1" }\n';

  it('are merged with their override', async () => {
    const { config } = await init({ ...files, 'compose.yaml': base, 'compose.override.yaml': overlay });
    expect(config.build).toEqual([{ app: '/api', context: 'backend', args: { DEBUG: '1' } }]);
  });

  it.for<[string, Files]>([
    ['a file that adds to the base', { 'docker-compose.yml': base, 'docker-compose.debug.yml': overlay }],
    ['a default', { 'compose.yaml': 'services:\n  api:\n    build: ${DB_PASSWORD:-${OTHER-backend}}' }],
    [
      'a service that is extended',
      {
        'compose.yaml': 'services:\n  api:\n    extends: { file: backend/common.yml, service: code }',
        'backend/common.yml': 'services:\n  code: { build: . }',
      },
    ],
    [
      'an override for mounted sources, whose stage and Dockerfile are left out',
      {
        'compose.yaml': base,
        'compose.override.yaml': `services:
          api: {build: {dockerfile: Dockerfile.dev, target: dev}, volumes: !override ['./backend:/app']}`,
        'backend/Dockerfile.dev': dockerfile(),
      },
    ],
  ])('give the context through %s', async ([, compose]) => {
    const { config } = await init({ ...files, ...compose });
    expect(config.build).toEqual([{ app: '/api', context: 'backend' }]);
  });
});

it.skipIf(skippedWithout('git', 'submodules'))('finds a Dockerfile in a submodule', async () => {
  const folder = await createRepository({ 'marathon.json': app('/api'), 'api/Dockerfile': dockerfile() });
  for (const cwd of [folder, join(folder, 'api')]) execFileSync('git', ['init', '--quiet'], { cwd });
  execFileSync('git', ['update-index', '--add', '--cacheinfo', `160000,${'1'.repeat(40)},api`], { cwd: folder });
  expect((await initIn(folder)).config.build).toEqual([{ app: '/api', context: 'api' }]);
});

it("prefers the repository's own definitions and Dockerfiles to a submodule's, unless that is named", async () => {
  const folder = await createRepository({
    '.gitmodules': '[submodule "tools"]\n\tpath = tools\n',
    'marathon.json': app('/web', 'acme/web'),
    Dockerfile: dockerfile('COPY . .'),
    'tools/marathon.json': app('/tool', 'other/tool'),
    'tools/web/Dockerfile': dockerfile('COPY . .'),
  });
  const { config, stderr } = await initIn(folder);
  expect(config).toMatchObject({ apps: ['marathon.json'], build: [{ app: '/web', context: '.' }] });
  expect(stderr).toContain('tools/marathon.json: in a submodule');
  expect((await initIn(folder, ['--from', '.', 'tools', '--build', '--yes'])).config.apps).toHaveLength(2);
});

it('prefers an example to a fragment without an id', async () => {
  const { id: _, ...fragment } = app('/web');
  const { config } = await init({ 'deploy/defaults.json': fragment, 'examples/marathon.json': app('/web') });
  expect(config.apps).toEqual(['examples/marathon.json']);
});

describe('files for different stages', () => {
  it('are variants if placeholders hide both images', async () => {
    const { config } = await init({ 'dev.json': app('/front', 'acme/${DEV}'), 'prod.json': app('/shop', '${IMAGE}') });
    expect(config.apps).toEqual(['dev.json']);
  });

  it('are both taken if they share no app and no image', async () => {
    const files = { 'live/marathon.json': app('/ledger'), 'live-testing/marathon.json': app('/load', '${LOAD}') };
    expect((await init(files)).config.apps).toEqual(['live-testing/marathon.json', 'live/marathon.json']);
  });

  it('are variants if they share an app, and the apps that are lost are named', async () => {
    const cache = app('/cache', 'redis');
    const { stderr } = await init({ 'prod.json': [cache, app('/ledger')], 'dev.json': cache });
    expect(stderr).toContain('prod.json: a variant of dev.json, which lacks /ledger;');
  });
});

describe('a search without an app', () => {
  it.for<[string, Files]>([
    ['specs/tides.json: in a folder of tests', { 'specs/tides.json': app('/tides') }],
    ['ops/size.yml: it has no `id`', { 'k8s/pod.yml': 'containers: []', 'ops/size.yml': 'cpus: 1\nmem: 32' }],
    ['ops/web.json: it defines no app with `cmd` or `container`', { 'ops/web.json': { id: '/web', cpus: 1 } }],
    ['No JSON or YAML file has', { 'vendor/web.json': app('/web') }],
  ])('says "%s"', async ([line, files]) => {
    expect(await init(files)).toMatchObject({ code: 2, stderr: expect.stringContaining(`no app in .\n  ${line}`) });
  });

  it.skipIf(skippedWithout('git', 'ignored definitions'))('names a file that git ignores', async () => {
    const folder = await createRepository({ 'marathon.json': app('/web'), '.gitignore': '*.json' });
    execFileSync('git', ['init', '--quiet'], { cwd: folder });
    expect((await initIn(folder)).stderr).toContain('marathon.json: git ignores it');
  });
});

it('names a definition in a folder of tests beside those that it takes', async () => {
  const { stderr } = await init({ 'web.json': app('/web'), 'specs/tides.json': app('/tides') });
  expect(stderr).toContain('Left out:\n  specs/tides.json: in a folder of tests');
});

describe('a warning', { tags: ['extended'] }, () => {
  it('lists the unused Dockerfiles beside the pulled images, each with the line that chooses it', async () => {
    const spare = { 'p1/Dockerfile': dockerfile('EXPOSE 7101'), 'p2/docker/Dockerfile': dockerfile() };
    const { stderr } = await init({
      'all.json': [app('/a', 'r.example.com/a'), app('/b', 'r.example.com/b')],
      ...spare,
    });
    expect(stderr).toContain('p1/Dockerfile (port 7101): - {app: ID, context: p1}\n');
    expect(stderr).toContain('p2/docker/Dockerfile: - {app: ID, context: p2, dockerfile: docker/Dockerfile}\n');
  });

  it("names a vendor's image only while a Dockerfile is unused", async () => {
    const files = { 'gate/marathon.json': app('/ferry', 'mesosphere/ferry:7') };
    expect((await init({ ...files, 'gate/Dockerfile': dockerfile() })).stderr).toContain(': mesosphere/ferry:7');
    expect((await init(files)).stderr).not.toContain('warning');
  });

  it.for([
    [true, dockerfile('RUN git clone https://git.example.com/shop.git')],
    [
      true,
      dockerfile('ADD https://example.com/a.tgz /', 'COPY --from=a /b /', 'RUN --mount=type=cache,target=/c make'),
    ],
    [false, dockerfile('COPY $SOURCES /')],
    [false, dockerfile('RUN --mount=target=/src make')],
    [false, 'FROM node:6-onbuild'],
  ] as const)('about an image without the checkout is %s for %j', async ([isExpected, text]) => {
    const { stderr } = await init({ 'marathon.json': app('/web'), Dockerfile: text });
    expect(stderr.includes('copy nothing from the checkout')).toBe(isExpected);
  });
});

it.for(['PUT_COPIES_HERE', 'instanceCount'])('leads to a command for the bare word %s', async (word) => {
  const { stderr } = await init({ 'marathon.json.template': `{"id": "/a", "cmd": "a",\n"instances": ${word} }` });
  expect(stderr).toContain(`- command: sed s/${word}/VALUE/g marathon.json.template`);
});

describe('a definition to which a script adds the id and the image', () => {
  const partial = { cpus: 0.1, mem: 32, container: { type: 'DOCKER', docker: { network: 'BRIDGE' } } };

  it('is built, and gets an id from a patch that names its file', async () => {
    const { config } = await init({ 'deploy/orders.json': partial, Dockerfile: dockerfile('COPY . /') });
    expect(config).toMatchObject({
      apps: ['deploy/orders.json'],
      build: [{ app: '/deploy/orders.json', context: '.' }],
      patches: [{ app: '/deploy/orders.json', set: { id: '/orders' } }],
    });
  });

  it('is only named beside a complete one', async () => {
    const { config, stderr } = await init({ 'deploy/base.json': partial, 'deploy/web.json': app('/web') });
    expect(config.apps).toEqual(['deploy/web.json']);
    expect(stderr).toContain('deploy/base.json: it has no `id`; name it to use it');
  });
});

describe('the note that nothing is built', () => {
  const files = { 'deploy/marathon.json': app('/web'), Dockerfile: dockerfile('COPY . /app') };

  it('names the Dockerfiles that a search without --build has found', async () => {
    const { stderr } = await init(files, '--from', '.');
    expect(stderr).toMatch(/Definitions:.*Nothing is built\..*\n {2}Dockerfile/s);
  });

  it('is left out with --build', async () => {
    const { stderr } = await init(files, '--from', '.', '--build');
    expect(stderr).toContain('/web is built from Dockerfile');
    expect(stderr).not.toContain('Nothing is built');
  });
});
