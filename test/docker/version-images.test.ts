/** @module-tag release */
// Each version keeps the files that it was deployed with, on the user's cluster and in a target's registry.
import { execSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readCodeVersion } from '../../src/features/builds/code-version.ts';
import type { AppVersion } from '../../src/features/versions/history.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { hasRegistry, type Registry, startRegistry } from './registry.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(
  (await engineAnswers()) && hasRegistry(),
  "versions' images",
  'Docker or docker-registry is missing',
);
const seed = Number(process.env.DEVCLUSTER_TEST_SEED ?? 1);
const stepCount = Number(process.env.DEVCLUSTER_TEST_STEPS ?? 9);
const cmd = 'trap "exit 0" TERM; sleep 1000 & wait';
const commit = 'git add -A; git -c user.name=Test -c user.email=test@example.com commit -qm Step';

let own: DockerWorkspace;
/** The second cluster on the same Docker, which also serves as the target. */
let other: DockerWorkspace;
let registry: Registry;
let marathons: { own: string; other: string };

const runShell = (script: string, cwd = '/') => `${execSync(`set -e; ${script}`, { cwd, stdio: 'pipe' })}`.trim();
const filesByCommand = new Map<string, string>();

function readFiles(dockerCommand: string): string {
  if (!filesByCommand.has(dockerCommand))
    filesByCommand.set(
      dockerCommand,
      runShell(`docker ${dockerCommand} cat /app/code /app/out/jar`).replace('\n', ' '),
    );
  return filesByCommand.get(dockerCommand)!;
}

const toRunCommand = (id: string | undefined) => `run --rm --network none ${id}`;
const readImage = (id: string | undefined) => readFiles(toRunCommand(id));

const manifestTypes = ['docker.distribution.manifest.v2', 'oci.image.manifest.v1', 'oci.image.index.v1'];

/** A pushed image's id is the digest of its manifest in containerd's store, and otherwise that of its configuration. */
async function readPushed(name = ''): Promise<string> {
  const url = `http://${name.replace('/', '/v2/').replace(/:([^:]*)$/, '/manifests/$1')}`;
  const accept = manifestTypes.map((type) => `application/vnd.${type}+json`).join(', ');
  const response = await fetch(url, { headers: { accept } });
  const { config } = (await response.json()) as { config?: { digest: string } };
  const digest = response.headers.get('docker-content-digest') ?? '';
  const isId =
    filesByCommand.has(toRunCommand(digest)) || (await testEngine.call('GET', `/images/${digest}/json`)).status === 200;
  return readImage(isId ? digest : config?.digest);
}

/** Creates a repository with a tracked file `code` and an ignored file `out/jar`, which each hold one word. */
function createProject(name: string, { definition = {}, dockerfile = 'COPY code /app/\nCOPY out/jar /app/out/' } = {}) {
  const folder = join(own.folder, `${own.cluster}-${name}`);
  const [id, remoteId] = [`/${name}`, `/remote-${name}`];
  const app = { id, cmd, cpus: 0.1, mem: 32, container: { type: 'DOCKER', docker: { image: '{{image}}' } } };
  const shell = (script: string) => runShell(script, folder);
  mkdirSync(join(folder, 'out'), { recursive: true });
  writeFileSync(join(folder, 'Dockerfile'), `FROM ${tinyImage}\n${dockerfile}\n`);
  writeFileSync(join(folder, 'marathon.json'), JSON.stringify('id' in definition ? definition : app));
  writeFileSync(join(folder, 'remote.json'), JSON.stringify({ ...app, id: remoteId, instances: 0 }));
  shell(`git init -q; printf 'out/\n.env\n' >.gitignore; echo first | tee code >out/jar; ${commit}`);
  const cache = join(own.folder, `cache-${name}`);
  const { run } = own.with({ folder, cluster: own.cluster, env: { XDG_CACHE_HOME: cache } });
  const target = ['--target', marathons.other, '--yes'];
  const remote = ['remote.json', ...target, '--image', `${registry.host}/${own.cluster}-${name}`];
  /** @returns the warnings */
  const devcluster = async (...args: string[]) => {
    const { code, stderr } = await run(...args, '--json');
    expect(code, stderr).toBe(0);
    return stderr;
  };
  const listTasks = () =>
    shell(`docker ps -f label=devcluster.cluster=${own.cluster} --format '{{.ID}} {{.Label "devcluster.task"}}'`)
      .split('\n')
      .flatMap((line) => (line.includes(` ${name}.`) ? line.slice(0, line.indexOf(' ')) : []));
  const readRemoteHistory = () => run('history', remoteId, ...target, '--limit', '50', '--json').json<AppVersion[]>();
  return {
    ...{ id, remoteId, cache, target, remote, shell, run, devcluster, listTasks, readRemoteHistory },
    push: (...flags: string[]) => devcluster('deploy', ...remote, ...flags),
    readTasks: () => listTasks().map((task) => readFiles(`exec ${task}`)),
    readHistory: () => run('history', id, '--limit', '50', '--json').json<AppVersion[]>(),
    readRegistry: async () => Promise.all((await readRemoteHistory()).map(({ image }) => readPushed(image))),
    /** Builds the same tag from a copy of the checkout that has another jar. */
    async buildElsewhere(word: string) {
      const copy = folder.replace(own.folder, other.folder);
      shell(`rm -rf ${copy}; cp -r . ${copy}; echo ${word} >${copy}/out/jar`);
      await other.with({ folder: copy, cluster: other.cluster }).run('deploy', '--no-wait', '--force', '--json').json();
    },
  };
}

type Project = ReturnType<typeof createProject>;

/** Creates the random steps, and the check that follows each of them. */
function createHistoryModel(project: Project, pick: <T>(items: readonly T[]) => T) {
  const { id, shell, devcluster } = project;
  const commits = [shell('git rev-parse HEAD')];
  /** The files of each deployment, by its time. */
  const expected = new Map<string | undefined, string>();
  let hasPushed = false;
  const readVersions = async (isRemote: boolean) => {
    const app = isRemote ? `${marathons.other}/v2/apps${project.remoteId}` : `${marathons.own}/v2/apps${id}`;
    const read = async ({ version, image = '' }: AppVersion) => {
      const code = readCodeVersion((await (await fetch(`${app}/versions/${version}`)).json()) as object);
      return { at: code.deployedAt, files: isRemote ? await readPushed(image) : readImage(code.imageIds.get(image)) };
    };
    return Promise.all((await (isRemote ? project.readRemoteHistory() : project.readHistory())).map(read));
  };
  const deploy = async (script: string, isRemote = false) => {
    const [code, jar] = shell(`${script}; cat code out/jar`).split('\n');
    const warnings = await (isRemote ? project.push() : devcluster('deploy'));
    hasPushed ||= isRemote;
    const { at, files } = (await readVersions(isRemote))[0]!;
    expect(files).toMatch(RegExp(`^${code} ${warnings.includes('so the existing') ? '\\w+' : jar}$`));
    if (!expected.has(at)) expected.set(at, files);
  };
  const steps: Record<string, (word: string) => Promise<unknown>> = {
    async commit(word) {
      await deploy(`echo ${word} | tee code >out/jar; ${commit}`);
      commits.push(shell('git rev-parse HEAD'));
    },
    compile: (word) => deploy(`echo ${word} >out/jar`),
    'check out': () => deploy(`git checkout -q ${pick(commits)}`),
    push: () => deploy('true', true),
    'compile and push': (word) => deploy(`echo ${word} >out/jar`, true),
    'roll back': async () => devcluster('rollback', id, '--to', pick(await project.readHistory()).version),
    scale: () => devcluster('scale', id, `${(project.listTasks().length % 2) + 1}`),
    'build elsewhere': project.buildElsewhere,
    async 'build elsewhere and restart'(word) {
      await project.buildElsewhere(word);
      await devcluster('restart-app', id);
    },
  };
  const check = async (message: string) => {
    const versions = [...(await readVersions(false)), ...(hasPushed ? await readVersions(true) : [])];
    expect(versions, message).toEqual(versions.map(({ at }) => ({ at, files: expected.get(at) })));
    expect(new Set(project.readTasks()), message).toEqual(new Set([versions[0]!.files]));
  };
  return { steps, check };
}

describe.skipIf(none)('the image of a version', () => {
  beforeAll(async () => {
    [own, other, registry] = await Promise.all([createDockerWorkspace(), createDockerWorkspace(), startRegistry()]);
    await makeTinyImage(testEngine);
    const start = async ({ spawn, run }: DockerWorkspace) => {
      await spawn('up', '--nodes', '1', '--no-samples', '--json').json();
      return /MARATHON_URL\W+(http[^'"\s]+)/.exec((await run('env')).stdout)![1]!;
    };
    marathons = { own: await start(own), other: await start(other) };
  });
  afterAll(async () => {
    await Promise.all([own?.close(), other?.close(), registry?.close()]);
    const list = `docker images -aq -f label=devcluster.deploy.source | sort -u | xargs -r docker inspect -f '{{.Id}} {{.Config.Labels}}'`;
    runShell(`${list} | grep ${own.cluster}- | cut -d' ' -f1 | xargs -r docker rmi -f`);
  });

  it('survives random checkouts, rollbacks, pushes and builds of a second cluster', async () => {
    let state = Math.imul(seed, 0x9e3779b1);
    const pick = <T>(items: readonly T[]): T => {
      state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
      return items[Math.floor((state / 2 ** 32) * items.length)]!;
    };
    const { steps, check } = createHistoryModel(createProject('random'), pick);
    const names = Object.keys(steps);
    const done: string[] = [];
    await steps.compile!('start');
    while (done.length < stepCount) {
      // Each step occurs once in each round.
      const round = done.slice(done.length - (done.length % names.length));
      done.push(pick(names.filter((name) => !round.includes(name))));
      await steps[done.at(-1)!]!(`word${done.length}`);
      await check(`seed ${seed}: ${done.join(', ')}`);
    }
  });

  it("is run again after a pod's crash, although another cluster has taken its name", async () => {
    const image = { kind: 'DOCKER', id: '{{image}}' };
    const containers = [{ name: 'web', resources: { cpus: 0.1, mem: 32 }, image, exec: { command: { shell: cmd } } }];
    const project = createProject('pod', { definition: { id: '/pod', containers } });
    await project.devcluster('deploy');
    await project.buildElsewhere('foreign');
    project.shell(`docker rm -f ${project.listTasks()}`);
    await expect.poll(project.listTasks).toHaveLength(1);
    expect(project.readTasks()).toEqual(['first first']);
  });

  it("serves its commit while the jar is another commit's or missing, but not once it is new", async () => {
    const { shell, devcluster, run, readTasks, readHistory } = createProject('jar');
    await devcluster('deploy');
    shell('echo second | tee code >out/jar');
    await devcluster('deploy');
    const second = shell(`${commit}; git rev-parse HEAD`);
    await devcluster('deploy');
    expect((await readHistory()).map(({ otherCommits }) => otherCommits)).toEqual([[second], undefined]);
    shell('git checkout -q HEAD~');
    expect(await devcluster('deploy')).toMatch(/are still those of .* --build/);
    shell('rm -r out');
    expect(await devcluster('deploy')).toMatch(/without out\/jar, .* --build/);
    expect(readTasks()).toEqual(['first first']);
    expect((await run('deploy', '--build')).code).toBe(7);
    shell('mkdir out; echo new >out/jar');
    await devcluster('deploy');
    expect(readTasks()).toEqual(['first new']);
    await devcluster('rollback', '/jar', '--to', second);
    expect(readTasks()).toEqual(['second second']);
  });

  it("isn't reused for a target that has never got it", async () => {
    const { shell, devcluster, run, remote, push, readRegistry } = createProject('unshipped');
    const buildLocally = () => devcluster('deploy', 'remote.json', ...remote.slice(-2));
    await buildLocally();
    shell('rm out/jar');
    expect((await run('deploy', ...remote)).code).toBe(7);
    shell(`echo second | tee code >out/jar; ${commit}`);
    await buildLocally();
    shell('git checkout -q HEAD~');
    expect(await push()).toContain('was never pushed');
    expect(await readRegistry()).toEqual(['first second']);
  });

  it("is its commit's latest pushed one while the jar is missing", async () => {
    const { shell, push, readRegistry } = createProject('latest');
    for (const script of ['true', 'echo second >out/jar', 'rm out/jar']) {
      shell(script);
      await push();
    }
    expect(await readRegistry()).toEqual(['first second', 'first first']);
  });

  it('gives way to an image that was built by hand under its name', async () => {
    const { shell, devcluster, readHistory, readTasks } = createProject('manual');
    await devcluster('deploy');
    const { image } = (await readHistory())[0]!;
    shell(`echo manual >out/jar; docker build --tag ${image} .`);
    await devcluster('restart-app', '/manual');
    expect(readTasks()).toEqual(['first manual']);
    shell(`docker rmi -f ${image}`);
  });

  it.each([
    ['direct', 'COPY . /app'],
    ['relative', `COPY . /src\nFROM ${tinyImage}\nCOPY --from=0 /src .\nWORKDIR /srv`],
    [
      'moved',
      `COPY . /src\nRUN perl -e 'rename "/src/.env", "/src/out/settings"'\nFROM ${tinyImage}\nCOPY --from=0 /src /srv`,
    ],
    ['deleted', `COPY . /src\nRUN perl -e 'unlink "/src/.env"'`],
    ['staged', `WORKDIR /src\nCOPY . .\nFROM ${tinyImage}\nCOPY --from=0 /src /app`],
  ])("isn't pushed with an ignored file, until .dockerignore lists that: %s", async (name, steps) => {
    const { shell, run, remote, push } = createProject(name, { dockerfile: `${steps}\nCOPY out /app/out` });
    shell('echo TOKEN=1 >.env');
    expect(await run('deploy', ...remote)).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/ignores: \.env\n/),
    });
    shell('echo .env >.dockerignore');
    await push();
  });

  it('is pushed if an earlier stage has deleted or replaced the ignored files', async () => {
    const firstStage = `COPY . /src\nRUN perl -e 'unlink "/src/.env"' && echo built >/src/out/jar`;
    const dockerfile = `${firstStage}\nFROM ${tinyImage}\nCOPY --from=0 /src /app`;
    const { shell, push } = createProject('cleaned', { dockerfile });
    shell('echo TOKEN=1 >.env');
    await push();
  });

  it('keeps its pushed tag without a record of the push or the image, and with --build', async () => {
    const project = createProject('shipped', { dockerfile: 'COPY . /app\nCOPY out /app/out' });
    const { shell, push, readRegistry } = project;
    await push();
    expect(await readRegistry()).toEqual(['first first']);
    shell(`echo second >out/jar; rm -r ${project.cache}`);
    expect(await push()).toContain('was pushed with other content');
    shell('git fetch -q .');
    expect(await project.run('diff', ...project.remote, '--json').json()).toMatchObject({ changed: false });
    shell(`docker rmi --no-prune ${project.remote.at(-1)}:$(git rev-parse HEAD)`);
    await push();
    expect(await readRegistry()).toEqual(['first second', 'first first']);
    expect(shell(`docker images ${project.remote.at(-1)}`)).not.toContain('building');
    const { version } = (await project.readRemoteHistory())[1]!;
    const rollBack = () => project.devcluster('rollback', project.remoteId, ...project.target, '--to', version);
    expect(await rollBack()).not.toContain('warning');
    await push('--build');
    expect(await rollBack()).not.toContain('warning');
    shell(`echo third >out/jar; rm -r ${project.cache}`);
    shell(`docker rmi --no-prune ${project.remote.at(-1)}:$(git rev-parse HEAD)`);
    await push();
    const files = await readRegistry();
    expect([files[0], files.at(-1)]).toEqual(['first third', 'first first']);
  });
});
