// What `init --from` prints, and how it lays out devcluster.yml.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: The files are templates for a shell.
import { describe, expect, it } from 'vitest';
import { formatApps, formatProposal } from '../../../../src/features/init/internal/proposal-file.ts';
import { createFinding, patch, setting } from '../../../../src/features/preflight/findings.ts';
import type { Finding } from '../../../../src/features/preflight/types.ts';
import { app, dockerfile, type Files, init } from '../init-repository.ts';

const lines = (...all: string[]) => `${all.join('\n')}\n`;

const shop = {
  'web.json': app('/web', 'r.io/web', {
    cpus: '${CPUS}',
    mem: '${MEM}',
    uris: ['file:///etc/login.tgz'],
    cmd: 'serve https://api.example.com',
    env: { PG_HOST: 'db.example.com', PG_PASSWORD: { secret: 'db' }, TOKEN: '${TOKEN}', KEY: { secret: 'key' } },
    secrets: { db: { source: 'db' }, key: { source: 'key' } },
  }),
  'job.json': app('/job', 'r.io/job'),
  '.env': 'CPUS=0.5',
  'web/Dockerfile': dockerfile('COPY target/web.jar web.conf /'),
  'web/pom.xml': '<artifactId>web</artifactId>',
  'job/Dockerfile': dockerfile('COPY site /'),
  'job/Makefile': 'image: site\n\tdocker build -t job .\n',
};

describe('proposals', () => {
  it('are printed after the search, and written as comments without consent', async () => {
    const { stdout, stderr, text } = await init(shop);
    expect(stderr).toContain(
      lines(
        'Images:',
        '  /job is built from job/Dockerfile',
        '  /web is built from web/Dockerfile',
        'Proposed: a build step for /job',
        '  before: "(cd ./job && make site)" # proposed from job/Makefile',
        "  This runs the repository's own script or removes tracked files, so it stays a comment. Check it before you uncomment it.",
        'Proposed: a build step for /web',
        '  before: "(cd ./web && mvn -q -DskipTests clean package)" # proposed from web/pom.xml',
        '  inputs: [web/pom.xml]',
        '  outputs: [web/target/web.jar]',
        "Proposed: the catalog's postgres",
        '  catalog:',
        '    - postgres',
        '  network:',
        '    aliases:',
        '      db.example.com: postgres',
        '  patches:',
        '    - app: /web',
        '      set:',
        '        env.PG_HOST: postgres.catalog.marathon.mesos',
        '        env.PG_PASSWORD: "{{catalog.postgres.password}}"',
        '  Its image has version 17.9. For another, add the option under `catalog`: { entry: postgres, options: { version: "TAG" } }.',
        "A patch removes uris[file:///etc/login.tgz], which nodes can't fetch.",
        "Apps won't reach these outside hosts until you replace them or list them in `network.allowed`: db.example.com, api.example.com",
        'warning: 4 items are still open:',
        '1. these values are guesses; check them under `variables`:',
        '  MEM: 128',
        "2. these Dockerfiles copy files that don't exist yet; under `build`, `before` can name the command that makes them:",
        '  job/Dockerfile: site',
        '  web/Dockerfile: web.conf',
        '3. The proposals are comments in devcluster.yml. Uncomment them, or add --accept-proposals --yes to the same command, which overwrites the file and your edits.',
        '4. these proposals run a script; read it, then uncomment `before` in devcluster.yml:',
        '  a build step for /job',
      ),
    );
    expect(stdout).toBe(
      'Wrote devcluster.yml for 2 apps. Set TOKEN, DB, KEY for the secrets, check the 4 open items, then run: devcluster up\n',
    );
    expect(text).toContain(
      lines(
        'variables:',
        '  CPUS: 0.5 # from .env',
        '  MEM: 128 # a guess',
        '  TOKEN: {env: TOKEN} # looks like a secret',
        '',
        'secrets:',
        '  db: {env: DB} # for /web',
        '  key: {env: KEY} # for /web',
        '',
        '# catalog:',
        '#   - postgres # proposed for /web',
      ),
    );
  });

  it('are active with consent, except a script, and settle their findings and secrets', async () => {
    const { stdout, stderr, config } = await init(shop, '--from', '.', '--build', '--accept-proposals', '--json');
    expect(JSON.parse(stdout)).toMatchObject({
      runtime: 'docker',
      findings: [],
      proposals: [{ active: false }, { active: true }, { active: true }],
    });
    expect(stderr).not.toContain('The proposals are comments');
    expect(config).toMatchObject({
      runtime: 'docker',
      network: { allowed: [], aliases: { 'db.example.com': 'postgres' } },
    });
    expect(config.secrets).toEqual({ key: { env: 'KEY' } });
  });
});

describe('a folder that has a devcluster.yml', () => {
  it('is told only what the file lacks, and what is unsolved', async () => {
    const existing = 'apps: [job.json]\nvariables: {MEM: 64}\nbuild: [{app: /job, context: job}]';
    const { stderr } = await init({ ...shop, 'devcluster.yml': existing });
    expect(stderr).toContain('it has already:\n\napps: [web.json]\n\nbuild:\n  - app: /web\n    context: web\n#  ');
    expect(stderr).toContain('variables:\n  CPUS: 0.5 # from .env\n  TOKEN: ');
    expect(stderr).toContain("warning: these Dockerfiles copy files that don't exist yet");
  });

  it('is told that the file lacks nothing', async () => {
    const { stderr } = await init({ 'm/web.json': app('/web'), 'devcluster.yml': 'apps: [m]' }, '--from', 'm/web.json');
    expect(stderr).toMatch(/^devcluster\.yml has all that these definitions need\.\nerror: /);
  });
});

describe('the warnings about images', () => {
  const apps = [app('/a', 'r.io/a'), app('/b', 'redis'), app('/c', 'grafana/loki')];
  const pulled = '1. no Dockerfile fits these images, so they are pulled; if one is yours, add it under `build`:';

  it('list those that are pulled, the unused Dockerfiles, and those that ignore the checkout', async () => {
    const { stderr } = await init({
      'all.json': [...apps, { id: '/d', container: { docker: {} } }, app('/e', 'r.io/e'), app('/f', 'r.io/f')],
      'a/Dockerfile': dockerfile(),
      'e/Dockerfile': dockerfile('COPY . /'),
      'x/Dockerfile': dockerfile('EXPOSE 80'),
      'y/Dockerfile': dockerfile(),
      'Dockerfile.j2': 'FROM {{ base }}',
    });
    expect(stderr).toContain(
      lines(
        pulled,
        '  all.json: grafana/loki',
        '  all.json: (it names no image)',
        '  all.json: r.io/f',
        "2. these Dockerfiles aren't used; to build an app from one, add its line under `build`, with the app's id:",
        '  x/Dockerfile (port 80): - {app: ID, context: x}',
        '  y/Dockerfile: - {app: ID, context: y}',
        '3. Dockerfile.j2 is a template; under `build`, `before` can name the command that fills it in',
        "4. these Dockerfiles copy nothing from the checkout, so your edits won't run unless a base image has ONBUILD:",
        '  a/Dockerfile',
      ),
    );
    expect(stderr).not.toContain('commented examples');
  });

  it("are left out if all images that could be the repository's own are built", async () => {
    const files = { 'all.json': apps, 'a/Dockerfile': dockerfile('COPY . /'), 'Dockerfile.j2': 'FROM {{ base }}' };
    expect((await init(files)).stderr).toBe(
      lines('Definitions:', '  all.json', 'Images:', '  /a is built from a/Dockerfile'),
    );
  });
});

describe('without --build', () => {
  const unbuilt =
    'Nothing is built. With --build, `init` matches the apps to these Dockerfiles, so that they run your code:';

  it('names the unused variants and Dockerfiles, and writes only the named file', async () => {
    const files = { 'web.json': app('/web'), 'web-dev.json': app('/web'), Dockerfile: dockerfile() };
    expect(await init(files, '--from', 'web.json')).toMatchObject({
      stderr: lines(
        unbuilt,
        '  Dockerfile',
        'warning: 1 item is still open:',
        '1. these files have definitions too, and count only if you name them or add --build:',
        '  web-dev.json: a variant of web.json',
      ),
      stdout: 'Wrote devcluster.yml for 1 app. Check the open item, then run: devcluster up\n',
      text: expect.stringMatching(
        /\nversion: 1\nname: shop\napps: \[web\.json\]\n# strict: .*\nsamples: false\nruntime: docker\n\nnetwork:\n {2}allowed: \[\] .*\n$/,
      ),
    });
  });

  it('lists at most 30 of the Dockerfiles that a search has found', async () => {
    const paths = Array.from({ length: 32 }, (_, i) => `Dockerfile.${10 + i}`);
    const files: Files = Object.fromEntries(paths.map((path) => [path, dockerfile()]));
    const { stderr } = await init({ ...files, 'm/web.json': app('/web') }, '--from', '.');
    const listed = paths.slice(0, 30).map((path) => `  ${path}`);
    expect(stderr).toBe(lines('Definitions:', '  m/web.json', unbuilt, ...listed, '  and 2 more'));
  });
});

it.for(['/dev/fd/63', '-'])('rejects the pipe %s beside a file', async (pipe) => {
  expect(await init({ 'web.json': app('/web') }, '--from', 'web.json', pipe)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("--from can't read a pipe"),
    text: '',
  });
});

describe('the file', () => {
  const format = (...findings: [id: string, kind: Finding['kind'], fix: NonNullable<Finding['fix']>][]) =>
    formatProposal({
      solved: findings.map(([id, kind, fix]) =>
        createFinding({ id, file: '' }, { kind, field: '', problem: kind, fix }),
      ),
      unsolved: [],
    });

  it('has the number of nodes that was asked for', async () => {
    expect((await init({ 'web.json': app('/web') }, '--from', 'web.json', '--nodes', '1')).config.nodes).toBe(1);
  });

  it("isn't written if the fixes together exceed one of its limits", async () => {
    const fetch = Array.from({ length: 1001 }, (_, i) => ({ uri: `https://h${i}.example.com/a` }));
    expect(await init({ 'web.json': app('/web', undefined, { fetch }) })).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("can't load: network.allowed: must have at most 1000 entries"),
      text: '',
    });
  });

  it('has a line for each path if they exceed 100 columns', () => {
    const [a, b] = ['a'.repeat(45), 'b'.repeat(45)];
    expect(formatApps([a, b])).toEqual([`apps: [${a}, ${b}]`]);
    expect(formatApps([a, `${b}b`])).toEqual(['apps:', `  - ${a}`, `  - ${b}b`]);
  });

  it('has the first value of a key that two apps need', () => {
    const alias = (target: string) => setting(['network', 'aliases', 'db'], target);
    expect(format(['/a', 'address', alias('/one')], ['/b', 'address', alias('/two')])).toEqual([
      '',
      'network:',
      '  aliases:',
      '    db: /one # for /a, /b',
    ]);
  });

  it('has one item of a list for findings of any kind', () => {
    const item = setting(['catalog'], ['redis']);
    expect(format(['/a', 'address', item], ['/b', 'uri', item])).toEqual(['', 'catalog:', '  - redis # for /a, /b']);
  });

  it('has one patch for each reason', () => {
    const fix = patch({ remove: ['uris'] });
    expect(format(['/a', 'uri', fix], ['/b', 'uri', fix], ['/c', 'syntax', fix]).slice(2)).toEqual([
      '  # /c: syntax',
      '  - app: /c',
      '    remove: [uris]',
      '  # /a, /b: uri',
      '  - app: [/a, /b]',
      '    remove: [uris]',
    ]);
  });
});
