/** @module-tag release */
// When an image is built, with each of Docker's builders.

import { execSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { ImageSource } from '../../src/features/builds/image.ts';
import { type BuildOptions, buildImage } from '../../src/features/builds/internal/build-image.ts';
import { isSelected, parseDockerignore } from '../../src/features/builds/path-rules.ts';
import { checkLocalImages } from '../../src/features/deploy/internal/local-images.ts';
import { buildDestination } from '../support/builders.ts';
import { skipped } from '../support/skipped.ts';
import { drawIgnoreSamples } from './ignore-samples.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const noEngine = (await engineAnswers()) ? undefined : 'no Docker engine answers';
const readInfo = (format: string) => (noEngine ? '' : `${execSync(`docker info --format '${format}'`)}`.trim());
const buildx = readInfo('{{range .ClientInfo.Plugins}}{{if eq .Name "buildx"}}{{.Path}}{{end}}{{end}}');
const hasContainerdStore = readInfo('{{.DriverStatus}}').includes('io.containerd.snapshotter');
const builders = [
  { title: 'the classic builder', isBuildKit: false, missing: noEngine },
  {
    title: 'buildx',
    isBuildKit: true,
    missing: noEngine ?? (buildx ? undefined : "Docker's plugin buildx is missing"),
  },
];

let root: string;
let folder: string;
let repository: string;
let output: string[];

const shell = (script: string) => `${execSync(`set -e; ${script}`, { cwd: folder, stdio: 'pipe' })}`;
const writeDockerfile = (...lines: string[]) => writeFileSync(join(folder, 'Dockerfile'), lines.join('\n'));
const run = (command: string) => shell(`docker run --rm --network none ${repository}:1 ${command}`);
const readImageId = (name = `${repository}:1`) => shell(`docker image inspect --format '{{.Id}}' ${name}`).trim();
const listTags = () => shell(`docker images --format '{{.Tag}}' ${repository}`);

async function build(source: Partial<ImageSource> = {}, options: Partial<BuildOptions> = {}) {
  const { result } = await buildImage(
    `${repository}:1`,
    { folder, dockerfile: join(folder, 'Dockerfile'), configFolder: root, ...source },
    {
      rebuild: false,
      pull: false,
      signal: new AbortController().signal,
      onLine: (line) => output.push(line),
      ...options,
      env: { XDG_CACHE_HOME: root, XDG_STATE_HOME: root, ...options.env },
    },
  );
  return result;
}

/** Points `docker` at a builder for the tests of a suite, and gives each test a context and an image of its own. */
function useBuilder({ isBuildKit }: { isBuildKit: boolean }): void {
  beforeAll(async () => {
    root = folder = mkdtempSync(join(tmpdir(), 'builders-'));
    await makeTinyImage(testEngine);
    mkdirSync(join(root, 'cli-plugins'));
    if (isBuildKit) symlinkSync(buildx, join(root, 'cli-plugins/docker-buildx'));
    // Docker warns of this file on stderr, with every command.
    writeFileSync(join(root, 'config.json'), isBuildKit ? '{}' : '{"auths": {},}');
    const host = shell("docker context inspect --format '{{.Endpoints.docker.Host}}'").trim();
    vi.stubEnv('DOCKER_HOST', host).stubEnv('DOCKER_CONFIG', root).stubEnv('DOCKER_BUILDKIT', `${+isBuildKit}`);
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });
  beforeEach(() => {
    folder = mkdtempSync(join(root, 'context-'));
    repository = `devcluster-test/${randomUUID()}`;
    output = [];
    writeDockerfile(`FROM ${tinyImage}`, 'COPY . /app');
    const removeImages = `docker images -aq --filter label=devcluster.deploy.source=${repository} | xargs -r docker rmi -f`;
    // Docker lists the images of one second in any order, and refuses a base image until its child is removed.
    return () => shell(`${removeImages} || ${removeImages}`);
  });
}

/** Lists the files that a .dockerignore leaves out of the comparison, by themselves or with a folder. */
function listLeftOut({ text, files }: { text: string; files: string[] }): string[] {
  const rules = parseDockerignore(text);
  const isSkipped = (path: string): boolean =>
    path !== '.' &&
    ((isSelected(rules, path) && !rules.some((rule) => rule.isException && rule.mayMatchBelow(path))) ||
      isSkipped(dirname(path)));
  return files.filter((file) => isSelected(rules, file) || isSkipped(dirname(file)));
}

for (const builder of builders)
  describe.skipIf(skipped(!builder.missing, `builds with ${builder.title}`, builder.missing ?? ''))(
    builder.title,
    () => {
      useBuilder(builder);

      it('keeps its image if the content is the same, and the image that loses its name if it differs', async () => {
        expect([await build(), await build()]).toEqual(['built', 'present']);
        const first = readImageId();
        shell('touch Dockerfile');
        expect([await build(), await build(), readImageId()]).toEqual(['same', 'present', first]);
        shell('chmod 600 Dockerfile');
        expect(await build()).toBe('rebuilt');
        expect(shell(`docker run --rm --network none ${first} ls /app`)).toBe('Dockerfile\n');
        expect(listTags()).toBe('1\n');
      });

      it("removes its temporary tag after an interrupt, but not an earlier image from Docker's cache", async () => {
        await build();
        const first = readImageId();
        shell('touch added');
        await build();
        shell('rm added');
        const interrupt = new AbortController();
        const onLine = (line: string) => {
          if (/Successfully tagged|naming to .* done/.test(line)) interrupt.abort(new Error('interrupted'));
        };
        await expect(build({}, { signal: interrupt.signal, onLine })).rejects.toThrow('interrupted');
        expect([listTags(), readImageId(first)]).toEqual(['1\n', first]);
      });

      it('follows edits again after a forced build has replaced an equal image that was built by hand', async () => {
        shell(`docker build --tag ${repository}:1 .`);
        await build({}, { rebuild: true });
        shell('touch added');
        expect(await build()).toBe('rebuilt');
      });

      it('builds again without a deleted file, even if the stamp is lost', async () => {
        shell('echo TOKEN=1 >.env');
        await build();
        shell(`rm -r .env ${root}/devcluster`);
        expect(await build()).toBe('rebuilt');
        expect(run("sh -c 'test ! -e /app/.env && echo clean'")).toBe('clean\n');
      });

      it('leaves only files out of the comparison that the builder ignores', () => {
        const samples = drawIgnoreSamples(`${process.env.DEVCLUSTER_TEST_SEED ?? 1} ${builder.title}`, 80);
        const files = samples.flatMap((sample) => sample.files);
        for (const file of files) {
          mkdirSync(dirname(join(folder, file)), { recursive: true });
          writeFileSync(join(folder, file), '');
        }
        writeFileSync(join(folder, '.dockerignore'), samples.map(({ text }) => text).join('\n'));
        shell(`docker build --label devcluster.deploy.source=${repository} --tag ${repository}:1 .`);
        const copied = new Set(run("sh -c 'cd /app; echo * */* */*/* */*/*/*'").split(/\s/));
        for (const sample of samples)
          expect
            .soft(
              listLeftOut(sample).filter((file) => copied.has(file)),
              sample.text,
            )
            .toEqual([]);
        // The builders differ in few files, so most of those that this one ignores are left out.
        const ignored = files.filter((file) => !copied.has(file));
        expect(samples.flatMap(listLeftOut).length).toBeGreaterThan(ignored.length * 0.7);
      });

      it(builder.isBuildKit ? 'mounts secrets and an SSH key' : 'says that secrets need BuildKit', async () => {
        shell(`echo from-a-file >'../a,"b'; openssl genrsa -out ../key 2048`);
        const mounts = '--mount=type=secret,id=a --mount=type=secret,id=b --mount=type=ssh,id=git,required=true';
        const script = 'cat /run/secrets/a /run/secrets/b >/seen; cat /seen; test -S $SSH_AUTH_SOCK';
        writeDockerfile(`FROM ${tinyImage}`, `RUN ${mounts} ${script} # ${repository}`);
        const source = { secrets: { a: { file: 'a,"b' }, b: { env: 'B' } }, ssh: ['git=key'] };
        const result = build(source, { env: { B: 'from-the-shell' } });
        if (!builder.isBuildKit) return expect(result).rejects.toMatchObject({ code: 'NO_BUILDKIT' });
        await result;
        expect(run('cat /seen')).toBe('from-a-file\nfrom-the-shell');
        expect(output.join('\n')).not.toContain('from-');
      });

      // BuildKit's steps aren't containers of the engine.
      if (!builder.isBuildKit)
        it('leaves no container behind after a failed step', async () => {
          writeDockerfile(`FROM ${tinyImage}`, `RUN exit 1 # ${repository}`);
          await expect(build()).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
          expect(shell('docker ps --all --no-trunc')).not.toContain(repository);
        });

      it('warns that forcePullImage will replace an image that was built here', async () => {
        await build();
        const warnings: string[] = [];
        const progress = { ...noProgress, warn: (text: string) => void warnings.push(text) };
        const context = {
          cwd: folder,
          env: { ...process.env, XDG_STATE_HOME: root },
          progress,
          signal: new AbortController().signal,
        };
        const destination = buildDestination({
          name: 'none',
          marathon: { tasks: async () => [], pods: async () => [] },
        });
        const definition = { id: '/web', container: { docker: { image: `${repository}:1`, forcePullImage: true } } };
        await checkLocalImages(context, destination, [{ id: '/web', definition }]);
        expect(warnings).toEqual([expect.stringContaining('will replace')]);
      });

      // Older engines don't serve BuildKit's own API.
      if (builder.isBuildKit && hasContainerdStore)
        it('loads the image from a builder other than the default one', async () => {
          // The remote driver keeps its results, as a builder in a container does. This one leads to the engine's BuildKit.
          const socket = join(root, 'buildkit.sock');
          // `buildx create` locks its folder while it connects, so a relay with the same folder would block it for 20 s.
          const env = { ...process.env, BUILDX_CONFIG: join(root, 'relay') };
          const addresses = [`UNIX-LISTEN:${socket},fork`, 'EXEC:docker buildx --builder default dial-stdio'];
          const relay = spawn('socat', addresses, { env });
          onTestFinished(() => void relay.kill());
          await expect.poll(() => existsSync(socket)).toBe(true);
          shell(
            `docker buildx create --name other --driver remote unix://${socket}; docker buildx inspect --bootstrap other`,
          );
          writeDockerfile('FROM scratch', 'COPY Dockerfile /');
          vi.stubEnv('BUILDX_BUILDER', 'other');
          await build().finally(() => vi.stubEnv('BUILDX_BUILDER', undefined));
          expect(shell(`docker images --quiet ${repository}:1`)).not.toBe('');
        });
    },
  );

// These builds are the same with each builder, so they use the one that `docker build` takes by default.
describe.skipIf(noEngine)('any builder', () => {
  useBuilder({ isBuildKit: buildx !== '' });

  it('follows a base image', async () => {
    const base = `${repository}:base`;
    const label = `--label devcluster.deploy.source=${repository}`;
    writeDockerfile(`ARG BASE=${base}`, 'FROM $BASE');
    for (const word of ['first', 'second']) {
      shell(`printf 'FROM ${tinyImage}\\nENV WORD=${word}' | docker build ${label} --tag ${base} -`);
      await build();
      expect(run("sh -c 'echo $WORD'")).toBe(`${word}\n`);
    }
  });

  it('uses an image that was loaded from another machine', async () => {
    const labels = `--label devcluster.deploy.source=${repository} --label devcluster.deploy.engine=other`;
    shell(`docker build ${labels} --tag ${repository}:1 .; docker save ${repository}:1 >../image.tar`);
    shell(`docker rmi ${repository}:1; docker load <../image.tar`);
    writeDockerfile('FROM scratch', 'COPY missing /');
    expect(await build()).toBe('present');
  });

  it("passes a shell's value as an argument, and masks it", async () => {
    const source = { args: { TOKEN: { env: 'FEED_TOKEN' } } };
    await expect(build(source)).rejects.toMatchObject({ code: 'NO_BUILD_CREDENTIAL' });
    writeDockerfile(`FROM ${tinyImage}`, 'ARG TOKEN', 'RUN echo "got $TOKEN"; echo $TOKEN >/seen');
    for (const FEED_TOKEN of ['first-token', 'second-token']) {
      await build(source, { env: { FEED_TOKEN } });
      expect(run('cat /seen')).toBe(`${FEED_TOKEN}\n`);
    }
    expect(output.join('\n')).toContain('got (secret)');
    expect(output.join('\n')).not.toContain('-token');
  });
});
