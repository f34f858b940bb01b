import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ImageSource } from '../../../../src/features/builds/image.ts';
import { buildImage } from '../../../../src/features/builds/internal/build-image.ts';
import { pushImage } from '../../../../src/features/builds/push-image.ts';
import { queryDocker } from '../../../../src/features/builds/run-docker.ts';
import { createScriptedDocker } from './scripted-docker.ts';

/** Builds an image with a `docker` that prints these lines and fails. */
async function failBuild(...lines: string[]) {
  const folder = await mkdtemp(join(tmpdir(), 'image-build-'));
  onTestFinished(async () => {
    vi.unstubAllEnvs().unstubAllGlobals();
    await rm(folder, { recursive: true });
  });
  const script = ['#!/bin/sh', ...lines.map((line) => `echo '${line}'`), 'exit 1'].join('\n');
  await writeFile(join(folder, 'docker'), script, { mode: 0o755 });
  vi.stubEnv('PATH', folder);
  const { signal } = new AbortController();
  const options = { rebuild: true, pull: false, env: { XDG_CACHE_HOME: folder }, onLine() {}, signal };
  return buildImage('web:1', { folder, dockerfile: join(folder, 'Dockerfile') }, options);
}

it.each([
  ['the command line', undefined, /--verbose shows the build's whole output.*devcluster\.yml/s],
  ['the library', true, /`docker build` shows the build's whole output.*the cluster's options/s],
])('a failed build tells users of %s how to see its whole output', async (_, isLibrary, hint) => {
  vi.stubGlobal('isLibraryBundle', isLibrary);
  await expect(failBuild('no such file')).rejects.toMatchObject({
    code: 'IMAGE_BUILD_FAILED',
    hint: expect.stringMatching(hint),
  });
});

const refused = 'dial tcp 192.0.2.1:443: connect: connection refused';

it.each([
  [['Step 1/2 : FROM a.example/base:1', `Get "https://a.example/v2/": ${refused}`]],
  [
    [
      `ERROR: failed to solve: a.example/base:1: failed to do request: Head "https://a.example/v2/base/manifests/1": ${refused}`,
      '',
      'View build details: docker-desktop://dashboard/build/a',
    ],
  ],
])("a build that can't reach the registry doesn't blame the Dockerfile: %j", async (lines) => {
  await expect(failBuild(...lines)).rejects.toMatchObject({
    code: 'IMAGE_BUILD_FAILED',
    hint: expect.stringMatching(
      /^Docker can't reach a.example. Check this machine's network and VPN.*Nothing that needs the image was deployed.$/,
    ),
  });
});

it.each([
  [['The command /bin/sh -c migrate returned a non-zero code: 1', refused]],
  [
    [
      `#5 0.1 ${refused}`,
      'ERROR: failed to solve: process "/bin/sh -c migrate" did not complete successfully: exit code: 1',
    ],
  ],
  [[`#5 0.1 ${refused}`, 'ERROR: failed to solve: a.example/base:2: not found']],
])("a build blames the Dockerfile if only one of its commands couldn't connect: %j", async (lines) => {
  await expect(failBuild(...lines)).rejects.toMatchObject({ hint: expect.stringMatching(/^Correct .*Dockerfile/) });
});

it.each([
  ["isn't running", 'Cannot connect to the Docker daemon at unix:///a.sock. Is the docker daemon running?', 'Start'],
  ["can't be used", 'permission denied while trying to connect to the Docker daemon socket', 'Join'],
])("a build says that Docker %s, without the client's other remarks", async (state, line, advice) => {
  await expect(failBuild('DEPRECATED: The legacy builder is deprecated', line)).rejects.toMatchObject({
    code: 'NO_DOCKER',
    message: `Docker ${state}, so web:1 can't be built\n${line}`,
    hint: expect.stringContaining(advice),
  });
});

it("shows a failed build's lines from where the build begins", async () => {
  const lines = ['Sending build context to Docker daemon', 'no such file'];
  await expect(failBuild('Install the buildx component', ...lines)).rejects.toMatchObject({ details: { lines } });
});

it('shows all lines of a failed build of BuildKit, and the proposal if one is about a missing file', async () => {
  const { folder, engine } = await createScriptedDocker({ Dockerfile: '' });
  const lines = ['#1 COPY a.jar /', 'failed to compute cache key'];
  await writeFile(join(engine, 'docker'), `#!/bin/sh\nprintf '%s\\n' '${lines.join("' '")}'; exit 1`);
  const source = { folder, dockerfile: join(folder, 'Dockerfile'), findProposal: () => 'Uncomment it.' };
  await expect(buildImage('web:1', source, optionsFor(engine))).rejects.toMatchObject({
    details: { lines },
    hint: 'Uncomment it.',
  });
});

function optionsFor(cache: string) {
  const env = { XDG_CACHE_HOME: cache, TOKEN: 'open-sesame' };
  return { rebuild: false, pull: false, env, onLine() {}, signal: new AbortController().signal };
}

describe('the command line of a build', () => {
  const secrets = { token: { env: 'TOKEN' } };
  const engineLabel = expect.stringMatching(/^--label=devcluster\.deploy\.engine=\w{12}$/);

  async function build(help: string, settings: Partial<ImageSource>) {
    const { folder, engine, set, readArguments } = await createScriptedDocker({ Dockerfile: '' });
    const lines: string[] = [];
    set('help', help);
    const source = { folder, dockerfile: join(folder, 'Dockerfile'), ...settings };
    await buildImage('web:1', source, { ...optionsFor(engine), onLine: (line) => lines.push(line) });
    const args = readArguments();
    expect(args.splice(0, 5)).toEqual(['build', '--tag', 'web:1', '--label', 'devcluster.deploy.source=web']);
    expect(args.splice(0, 2)).toEqual(['--label', expect.stringMatching(/^devcluster.deploy.state-folder=\w{12}$/)]);
    expect(args.splice(-3)).toEqual(['--file', source.dockerfile, folder]);
    return { flags: args, lines };
  }

  it.each([
    ['the classic builder', '--force-rm', { args: { A: 1 } }, ['--force-rm', '--build-arg=A=1']],
    [
      'buildx',
      '--load --secret',
      { target: 'dev', platform: 'linux/arm64' },
      ['--load', engineLabel, '--target=dev', '--platform=linux/arm64'],
    ],
  ])('has the flags for %s', async (_, help, settings, flags) => {
    expect((await build(help, settings)).flags).toEqual(flags);
  });

  it('has no value of a secret, which BuildKit gets in a variable and the output hides', async () => {
    expect(await build('--secret', { secrets })).toEqual({
      flags: [engineLabel, '--secret=id=token,"env=BUILD_SECRET_0"'],
      lines: ['step (secret)'],
    });
  });

  it("isn't run if the classic builder would get a secret", async () => {
    await expect(build('--force-rm', { args: { A: 1 }, secrets })).rejects.toMatchObject({
      code: 'NO_BUILDKIT',
      message: 'web needs BuildKit for `secrets` and `ssh`',
    });
  });
});

it("pushes an image, and shows Docker's output if that fails", async () => {
  const { set, readArguments } = await createScriptedDocker({});
  await pushImage('web:1', {});
  expect(readArguments()).toEqual(['push', 'web:1']);
  set('offline');
  await expect(pushImage('web:1', {})).rejects.toMatchObject({
    code: 'IMAGE_PUSH_FAILED',
    message: 'Pushing web:1 failed:\nstep ',
  });
});

it('says that docker is not installed', async () => {
  const { engine } = await createScriptedDocker({});
  await rm(join(engine, 'docker'));
  await expect(pushImage('web:1', {})).rejects.toMatchObject({
    code: 'NO_DOCKER',
    message: '`docker`, which builds the image, is not on the PATH',
  });
});

it.each([
  ['true', 'apt-get install -y docker-cli docker-buildx'],
  ['', 'Install it, or name an image'],
])('says how to get docker if CI is "%s"', async (ci, remedy) => {
  const { engine } = await createScriptedDocker({});
  await rm(join(engine, 'docker'));
  vi.stubEnv('CI', ci);
  await expect(pushImage('web:1', {})).rejects.toMatchObject({ hint: expect.stringContaining(remedy) });
});

it('repeats a query to Docker until it has succeeded', async () => {
  const { set } = await createScriptedDocker({});
  const results: string[] = [];
  for (const id of ['first', 'second', 'third']) {
    results.push(await queryDocker(['image', 'inspect', '--', 'base']));
    set('base', id);
  }
  expect(results).toEqual(['', 'first', 'first']);
});
