import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { imageSets, listImageReferences } from '../../src/components/image-sets.ts';
import { ensureImages, type RequiredImage } from '../../src/runtime/docker/images/ensure.ts';
import { pruneImages } from '../../src/runtime/docker/images/prune.ts';
import { pullImage } from '../../src/runtime/docker/images/pull.ts';
import type { PullPolicy } from '../../src/runtime/types.ts';
import type { DevclusterError } from '../../src/support/errors.ts';
import { noProgress, type Progress } from '../../src/support/logging/progress.ts';
import { bin, createWorkspace, type Workspace } from '../integration/workspace.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal, openTerminal } from '../support/terminal.ts';
import { nodeImage } from './cluster.ts';
import { type Behaviour, type FakeRegistry, startFakeRegistry } from './fake-registry.ts';
import { engineAnswers } from './test-engine.ts';

function hasOpenssl(): boolean {
  try {
    execFileSync('openssl', ['version'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

/** containerd's store neither downloads nor reports a layer that it already has from another test. */
const createNewContent = (): string => randomUUID();

const none = skipped(await engineAnswers(), 'pulling images', 'no Docker engine answers');
/** Registries at loopback addresses are trusted in any case. */
const ownAddress = Object.values(networkInterfaces())
  .flatMap((each) => each ?? [])
  .find(({ family, internal }) => family === 'IPv4' && !internal)?.address;
const noUntrusted =
  none ||
  skipped(
    ownAddress !== undefined && hasOpenssl(),
    "a registry that isn't trusted",
    'it needs openssl, and an address besides loopback',
  );

describe.skipIf(none)('images of real programs', () => {
  const docker = new Docker();
  let registry: FakeRegistry;
  let guarded: FakeRegistry;
  let folder: string;
  const unique = `t${process.pid}`;

  beforeAll(async () => {
    [registry, guarded] = await Promise.all([startFakeRegistry(), startFakeRegistry({ login: 'me:pass:word' })]);
  });
  afterAll(async () => {
    await registry?.close();
    await guarded?.close();
  });
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'devcluster-images-test-'));
  });
  afterEach(async () => {
    const left = await docker.listImages({ filters: { label: ['devcluster.test=fake-registry'] } });
    const ours = [registry.host, guarded.host, `${unique}/`];
    for (const { RepoTags, RepoDigests } of left)
      for (const name of [...(RepoTags ?? []), ...(RepoDigests ?? [])])
        if (ours.some((start) => name.startsWith(start)))
          await docker
            .getImage(name)
            .remove()
            .catch(() => {});
    await rm(folder, { recursive: true, force: true });
  });

  const ensure = (
    images: readonly (string | RequiredImage)[],
    options: {
      policy?: PullPolicy;
      update?: boolean;
      env?: Record<string, string>;
      progress?: Progress;
      platform?: string;
    } = {},
  ) =>
    ensureImages(docker, {
      images: images.map((image) =>
        typeof image === 'string' ? { reference: image, platforms: [], fallbacks: ['other/name:1'] } : image,
      ),
      policy: options.policy ?? 'missing',
      pinsFile: join(folder, 'devcluster.lock'),
      update: options.update ?? false,
      progress: options.progress ?? noProgress,
      ...(options.platform === undefined ? {} : { platform: options.platform }),
      signal: new AbortController().signal,
      env: { HOME: folder, ...options.env },
    });
  const failure = async (reference: string, env: Record<string, string> = {}): Promise<DevclusterError> =>
    ensure([reference], { env }).then(
      () => {
        throw new Error(`${reference} was pulled`);
      },
      (error: DevclusterError) => error,
    );
  const pins = async () => JSON.parse(await readFile(join(folder, 'devcluster.lock'), 'utf8')).images;

  it('are pulled if they are missing, and pinned', async () => {
    const digest = await registry.put(`${unique}/one`, '1', 'one');
    await registry.put(`${unique}/two`, '1', 'two');
    const references = [`${registry.host}/${unique}/one:1`, `${registry.host}/${unique}/two:1`];
    const shown: string[] = [];
    const progress: Progress = {
      ...noProgress,
      steps: (titles) =>
        titles.map((title) => ({
          update() {},
          done: (text) => shown.push(`${title}: ${text}`),
          fail() {},
          dismiss() {},
        })),
    };
    const first = await ensure(references, { progress });
    expect(first).toMatchObject([{ reference: references[0], pulled: true, digest }, { pulled: true }]);
    expect(shown.sort()).toEqual(references.map((reference) => expect.stringContaining(`Pulling ${reference}: `)));
    expect(await pins()).toMatchObject({ [references[0]!]: digest });
    const before = registry.asked.length;
    expect(await ensure(references)).toMatchObject([{ pulled: false, digest }, { pulled: false }]);
    expect(registry.asked).toHaveLength(before);
  });

  it('keep their pinned content when their tag changes, until an update is requested', async () => {
    const reference = `${registry.host}/${unique}/moving:1`;
    const old = await registry.put(`${unique}/moving`, '1', 'old');
    await ensure([reference]);
    await docker.getImage(reference).remove();
    const fresh = await registry.put(`${unique}/moving`, '1', 'new');
    expect(fresh).not.toBe(old);
    expect(await ensure([reference])).toMatchObject([{ pulled: true, digest: old }]);
    expect(await ensure([reference], { policy: 'always' })).toMatchObject([{ digest: old }]);
    expect(await ensure([reference], { policy: 'always', update: true })).toMatchObject([{ digest: fresh }]);
    expect(await pins()).toEqual({ [reference]: fresh });
  });

  it('are pulled again if their content differs from the pinned one', async () => {
    const reference = `${registry.host}/${unique}/team:1`;
    const mine = await registry.put(`${unique}/team`, '1', 'mine');
    await ensure([reference]);
    const theirs = await registry.put(`${unique}/team`, '1', 'theirs');
    await writeFile(join(folder, 'devcluster.lock'), JSON.stringify({ version: 1, images: { [reference]: theirs } }));
    expect(mine).not.toBe(theirs);
    expect(await ensure([reference])).toMatchObject([{ pulled: true, digest: theirs }]);
  });

  it('are never pulled with --pull never', async () => {
    const reference = `${registry.host}/${unique}/never:1`;
    await expect(ensure([reference], { policy: 'never' })).rejects.toMatchObject({
      code: 'IMAGES_MISSING',
      kind: 'missing',
      details: { missing: [reference] },
    });
  });

  it("are refused with a hint when the registry's limit is reached", async () => {
    await registry.put(`${unique}/limited`, '1', 'x', { kind: 'limits' });
    const error = await failure(`${registry.host}/${unique}/limited:1`);
    expect(error).toMatchObject({ code: 'RATE_LIMITED', kind: 'missing' });
    expect(error.hint).toContain('images.registry');
  });

  it('are refused in the same way in the middle of a pull, and pulled when the limit is reset', async () => {
    const behaviour: Behaviour = { kind: 'limits', of: 'layers', retryAfter: 3600 };
    await registry.put(`${unique}/limited-later`, '1', createNewContent(), behaviour);
    const reference = `${registry.host}/${unique}/limited-later:1`;
    expect(await failure(reference)).toMatchObject({ code: 'RATE_LIMITED' });
    registry.behave(`${unique}/limited-later`, { kind: 'serves' });
    expect(await ensure([reference])).toMatchObject([{ pulled: true }]);
  });

  it('are pulled despite temporary errors of the registry', async () => {
    await registry.put(`${unique}/moody`, '1', 'x', { kind: 'fails', times: 1 });
    expect(await ensure([`${registry.host}/${unique}/moody:1`])).toMatchObject([{ pulled: true }]);
  });

  it('are pulled from where the connection was lost', async () => {
    await registry.put(
      `${unique}/broken-off`,
      '1',
      createNewContent(),
      { kind: 'breaks off', times: 1 },
      { layers: [400_000] },
    );
    const shown: string[] = [];
    const step = { update: (text: string) => void shown.push(text), done() {}, fail() {} };
    const progress: Progress = { ...noProgress, steps: (titles) => titles.map(() => ({ ...step, dismiss() {} })) };
    expect(await ensure([`${registry.host}/${unique}/broken-off:1`], { progress })).toMatchObject([{ pulled: true }]);
    // Some engines wait before they retry, and say so.
    const parts = registry.sent.filter(({ name }) => name === `${unique}/broken-off`);
    expect(parts.some(({ from }) => from > 0)).toBe(true);
    expect(shown.at(-1)).toMatch(/^2 of 2 layers/);
  });

  it('are refused when the registry accepts the request but never answers', async () => {
    await registry.put(`${unique}/silent`, '1', 'x', { kind: 'is silent' });
    const pull = pullImage(docker, {
      reference: `${registry.host}/${unique}/silent:1`,
      fallbacks: [],
      onProgress() {},
      signal: new AbortController().signal,
      retryDelayMs: 1,
      silenceMs: 50,
    });
    await expect(pull).rejects.toMatchObject({ code: 'REGISTRY_UNREACHABLE', kind: 'missing' });
  });

  it.skipIf(noUntrusted)('are refused when the engine does not trust the registry', async () => {
    const address = ownAddress!;
    const [key, cert] = [join(folder, 'key.pem'), join(folder, 'cert.pem')];
    const subject = ['-subj', `/CN=${address}`, '-addext', `subjectAltName=IP:${address}`];
    const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
    execFileSync('openssl', ['req', '-x509', ...kind, ...subject, '-keyout', key, '-out', cert], { stdio: 'ignore' });
    const tls = { key: await readFile(key, 'utf8'), cert: await readFile(cert, 'utf8') };
    const strange = await startFakeRegistry({ address, tls });
    try {
      await strange.put(`${unique}/tls`, '1', 'x');
      const error = await failure(`${strange.host}/${unique}/tls:1`);
      expect(error).toMatchObject({ code: 'REGISTRY_TLS', kind: 'missing' });
      expect(error.hint).toContain('certs.d');
    } finally {
      await strange.close();
    }
  });

  it('are missing in the registry although they are pinned, until an update is requested', async () => {
    const reference = `${registry.host}/${unique}/removed:1`;
    const fresh = await registry.put(`${unique}/removed`, '1', 'what came instead');
    const gone = `sha256:${'0123456789abcdef'.repeat(4)}`;
    await writeFile(join(folder, 'devcluster.lock'), JSON.stringify({ version: 1, images: { [reference]: gone } }));
    const error = await failure(reference);
    expect(error).toMatchObject({ code: 'NO_SUCH_IMAGE', message: expect.stringContaining('devcluster.lock') });
    expect(error.hint).toContain('images pull --update');
    expect(await ensure([reference], { policy: 'always', update: true })).toMatchObject([{ digest: fresh }]);
    expect(await pins()).toEqual({ [reference]: fresh });
  });

  it('are pinned in a readable file', async () => {
    const file = join(folder, 'devcluster.lock');
    const cases: [string, string][] = [
      ['<<<<<<< HEAD', "can't be used"],
      ['{"images":{}}', 'not a lock file'],
      ['{"version":1,"images":{"x:1":"latest"}}', "'x:1' is not a digest"],
      ['{"version":2,"images":{}}', 'newer devcluster'],
    ];
    for (const [content, said] of cases) {
      await writeFile(file, content);
      const error = await failure(`${registry.host}/${unique}/unread:1`);
      expect(error).toMatchObject({ code: 'LOCK_FILE_INVALID', kind: 'usage', message: expect.stringContaining(said) });
      expect(await readFile(file, 'utf8')).toBe(content);
    }
  });

  it('are refused if there is no such tag, with alternatives', async () => {
    await registry.put(`${unique}/tagged`, '1', 'x');
    const error = await failure(`${registry.host}/${unique}/tagged:2`);
    expect(error).toMatchObject({ code: 'NO_SUCH_IMAGE', kind: 'missing' });
    expect(error.hint).toContain('other/name:1');
  });

  it('are refused if they are for other platforms', async () => {
    await registry.put(`${unique}/foreign`, '1', 'x', { kind: 'foreign' });
    expect(await failure(`${registry.host}/${unique}/foreign:1`)).toMatchObject({ code: 'WRONG_PLATFORM' });
  });

  it("for another architecture cause a warning where the engine doesn't refuse them", async () => {
    const reference = `${registry.host}/${unique}/arm:1`;
    const architecture = process.arch === 'arm64' ? 'amd64' : 'arm64';
    await registry.put(`${unique}/arm`, '1', 'x', { kind: 'serves' }, { architecture });
    const warnings: string[] = [];
    const progress: Progress = { ...noProgress, warn: (text) => void warnings.push(text) };
    expect(await ensure([reference], { progress })).toMatchObject([{ platform: `linux/${architecture}` }]);
    expect(warnings).toEqual([expect.stringContaining(`is for linux/${architecture}, but the Docker host is`)]);
    const own = `linux/${process.arch === 'arm64' ? 'arm64' : 'amd64'}`;
    await expect(ensure([reference], { policy: 'always', platform: own })).rejects.toMatchObject({
      code: 'WRONG_PLATFORM',
    });
    const asked = await ensure([reference], { policy: 'always', platform: `linux/${architecture}`, progress });
    expect(asked).toMatchObject([{ platform: `linux/${architecture}` }]);
    expect(warnings).toHaveLength(1);
  });

  it('are refused if a layer is corrupt, which the engine reports in the middle of the pull', async () => {
    await registry.put(`${unique}/broken`, '1', 'a layer that will be another', { kind: 'corrupts' });
    const error = await failure(`${registry.host}/${unique}/broken:1`);
    expect(error).toMatchObject({ code: 'PULL_FAILED', kind: 'missing' });
    expect(error.message).toMatch(/verification failed|digest/);
  });

  it("are refused if the registry can't be reached", async () => {
    const gone = await startFakeRegistry();
    await gone.close();
    expect(await failure(`${gone.host}/${unique}/gone:1`)).toMatchObject({ code: 'REGISTRY_UNREACHABLE' });
  });

  it('are pulled from a registry that requires a login, with the credentials of the docker command', async () => {
    await guarded.put(`${unique}/private`, '1', 'secret');
    const reference = `${guarded.host}/${unique}/private:1`;
    expect(await failure(reference)).toMatchObject({ code: 'REGISTRY_UNAUTHORIZED' });
    const config = join(folder, 'config.json');
    const auth = (login: string) => ({ auths: { [guarded.host]: { auth: Buffer.from(login).toString('base64') } } });
    await writeFile(config, JSON.stringify(auth('me:wrong')));
    const refused = await failure(reference, { DOCKER_CONFIG: folder });
    expect(refused).toMatchObject({ code: 'REGISTRY_UNAUTHORIZED' });
    expect(refused.hint).toContain(`docker login ${guarded.host}`);
    await writeFile(config, JSON.stringify(auth('me:pass:word')));
    expect(await ensure([reference], { env: { DOCKER_CONFIG: folder } })).toMatchObject([{ pulled: true }]);
  });

  it('are pulled with the credentials in DOCKER_AUTH_CONFIG, before those of the file', async () => {
    await guarded.put(`${unique}/variable`, '1', 'variable');
    const reference = `${guarded.host}/${unique}/variable:1`;
    const auths = (login: string) =>
      JSON.stringify({ auths: { [guarded.host]: { auth: Buffer.from(login).toString('base64') } } });
    await writeFile(join(folder, 'config.json'), auths('me:wrong'));
    const env = { DOCKER_CONFIG: folder, DOCKER_AUTH_CONFIG: auths('me:pass:word') };
    expect(await ensure([reference], { env })).toMatchObject([{ pulled: true }]);
  });

  it("are pulled from a mirror's library if they are official", async () => {
    const digest = await registry.put(`${unique}/library/official`, '1', 'official');
    const image = {
      reference: `${registry.host}/${unique}/official:1`,
      mirrored: `${registry.host}/${unique}/library/official:1`,
      platforms: [],
      fallbacks: [],
    };
    expect(await ensure([image])).toMatchObject([{ reference: image.reference, pulled: true, digest }]);
    expect(await ensure([image])).toMatchObject([{ pulled: false, digest }]);
    expect(await pins()).toEqual({ [image.reference]: digest });
    await docker.getImage(image.reference).remove();
    expect(await ensure([image])).toMatchObject([{ pulled: true, digest }]);
  });

  it('are pulled with credentials from a credential helper', async () => {
    await guarded.put(`${unique}/kept`, '1', 'kept');
    const reference = `${guarded.host}/${unique}/kept:1`;
    await writeFile(join(folder, 'config.json'), JSON.stringify({ credHelpers: { [guarded.host]: 'test' } }));
    const env = { DOCKER_CONFIG: folder, PATH: `${folder}:/usr/bin:/bin` };
    expect(await failure(reference, env)).toMatchObject({ code: 'NO_CREDENTIAL_HELPER' });
    await writeFile(
      join(folder, 'docker-credential-test'),
      `#!/bin/sh\nread -r asked || true\n[ "$1 $asked" = "get ${guarded.host}" ] && echo '{"Username":"me","Secret":"pass:word"}'\n`,
      { mode: 0o755 },
    );
    expect(await ensure([reference], { env })).toMatchObject([{ pulled: true }]);
  });

  it("are pulled with docker's general credential helper, or with the file if the helper has no credentials", async () => {
    await guarded.put(`${unique}/stored`, '1', 'stored');
    const reference = `${guarded.host}/${unique}/stored:1`;
    const helper = join(folder, 'docker-credential-store');
    const env = { DOCKER_CONFIG: folder, PATH: `${folder}:/usr/bin:/bin` };
    const login = Buffer.from('me:pass:word').toString('base64');
    await writeFile(join(folder, 'config.json'), JSON.stringify({ credsStore: 'store' }));
    await writeFile(helper, '#!/bin/sh\necho credentials not found in native keychain; exit 1\n', { mode: 0o755 });
    expect(await failure(reference, env)).toMatchObject({ code: 'REGISTRY_UNAUTHORIZED' });
    const both = { credsStore: 'store', auths: { [`https://${guarded.host}`]: { auth: login } } };
    await writeFile(join(folder, 'config.json'), JSON.stringify(both));
    expect(await ensure([reference], { env })).toMatchObject([{ pulled: true }]);
  });

  it('of our own are removed when they are old and no container uses them', async () => {
    const label = `devcluster.test.prune=${unique}`;
    const kind = { label: 'devcluster.test.prune', repository: () => `${unique}/app`, keep: 1 };
    const versions = ['a', 'b', 'c', 'd'];
    for (const version of versions) {
      const content = Buffer.from(version);
      await registry.put(`${unique}/prune`, version, content.toString());
      await ensure([`${registry.host}/${unique}/prune:${version}`]);
      // As a build of that version would have it: the same name, labelled.
      const container = await docker.createContainer({ Image: `${registry.host}/${unique}/prune:${version}` });
      await container.commit({ repo: `${unique}/app`, tag: version, changes: `LABEL ${label}` });
      await container.remove();
    }
    const user = await docker.createContainer({ Image: `${unique}/app:a` });
    try {
      const { removed, freed, kept } = await pruneImages(docker, [kind]);
      expect(kept.map(({ reference }) => reference)).toContain(`${unique}/app:a`);
      expect(removed.length + kept.length).toBe(4);
      expect(removed).toHaveLength(kept.length === 2 ? 2 : 3);
      expect(freed).toBe(removed.reduce((sum, { bytes }) => sum + bytes, 0));
    } finally {
      await user.remove();
      for (const version of versions)
        await docker
          .getImage(`${unique}/app:${version}`)
          .remove()
          .catch(() => {});
    }
  });

  describe('with the command', () => {
    let workspace: Workspace;
    const configure = async (references: readonly string[]) => {
      const [zookeeper, dns = zookeeper] = references;
      const components = {
        zookeeper: { engine: 'mesos', image: zookeeper },
        'mesos-dns': { engine: 'mesos', image: dns },
      };
      await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ engine: 'embedded', components }));
    };
    beforeEach(async () => {
      workspace = await createWorkspace({ env: { DEVCLUSTER_RUNTIME: 'auto' } });
      await nodeImage(workspace);
    });
    afterEach(() => rm(workspace.folder, { recursive: true, force: true }));

    it('are listed, pulled in parallel and then listed as available', async () => {
      const names = ['command-a', 'command-b'].map((name) => `${unique}/${name}`);
      for (const name of names) await registry.put(name, '1', name);
      const references = names.map((name) => `${registry.host}/${name}:1`);
      await configure(references);
      const before = await workspace.spawn('images', 'list');
      expect(before.code).toBe(0);
      expect(before.stdout).toMatch(/COMPONENT +IMAGE +HERE +PINNED/);
      for (const reference of references) expect(before.stdout).toMatch(new RegExp(`${reference} +no +–`));
      const { code, stdout, stderr } = await workspace.spawn('images', 'pull');
      expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('2 of 2 images were pulled') });
      for (const reference of references) expect(stderr).toContain(`✔ Pulling ${reference}`);
      const after = await workspace
        .run('images', 'list', '--json')
        .json<{ images: { here: boolean; digest: string; pinned: string }[] }>();
      for (const { here, digest, pinned } of after.images) expect([here, pinned]).toEqual([true, digest]);
    });

    describe('of clusterd', () => {
      const tested = 'v1.11.0-0.8.0';
      let mirrors = 0;
      /** Configures a new mirror, which has clusterd's image with these tags. */
      const useMirror = async (...tags: string[]) => {
        const mirror = `${unique}/mirror-${mirrors++}`;
        const name = `${registry.host}/${mirror}/avhost/mesos-mini`;
        const digests: string[] = [];
        for (const tag of tags) digests.push(await registry.put(`${mirror}/avhost/mesos-mini`, tag, mirror + tag));
        const images = { set: 'clusterd', registry: `${registry.host}/${mirror}` };
        const components = { 'mesos-master': { engine: 'mesos' }, 'mesos-agent': { engine: 'mesos' } };
        const config = { runtime: 'docker', engine: 'embedded', images, components };
        await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
        return { name, digests };
      };
      const pull = async () => (await workspace.spawn('images', 'pull', '--json').json<{ images: object[] }>()).images;
      const listComposeImages = async () => {
        await workspace.run('generate', 'compose', '--output', 'compose.yml', '--json').json();
        return new Set((await readFile(join(workspace.folder, 'compose.yml'), 'utf8')).match(/mesos-mini:[\w.-]+/g));
      };

      it('have the tested tag', async () => {
        const { name, digests } = await useMirror(tested, 'latest');
        expect(await listComposeImages()).toEqual(new Set([`mesos-mini:${tested}`]));
        const { stderr } = await workspace.spawn('up', '--pull', 'never');
        expect(stderr).toContain(`not on the Docker host: ${name}:${tested}\n`);
        expect(await pull()).toMatchObject([{ reference: `${name}:${tested}`, digest: digests[0] }]);
      });

      it('have the tag latest if the mirror has no other', async () => {
        const { name } = await useMirror('latest');
        expect(await pull()).toMatchObject([{ reference: `${name}:latest`, pulled: true }]);
      });

      it('have the tag latest if a mirror with no other fails at first', async () => {
        const { name } = await useMirror('latest');
        registry.behave(name.slice(registry.host.length + 1), { kind: 'fails', times: 4 });
        expect(await pull()).toMatchObject([{ reference: `${name}:latest`, pulled: true }]);
      });

      it('have the tag latest for agents if the masters have it', async () => {
        const { name } = await useMirror(tested, 'latest');
        const file = join(workspace.folder, 'devcluster.yml');
        await writeFile(file, (await readFile(file, 'utf8')).replace('"mesos-master":{', '$&"version":"latest",'));
        expect(await pull()).toMatchObject([{ reference: `${name}:latest` }]);
      });

      it('keep the tag latest if that is pulled', async () => {
        const { name } = await useMirror(tested, 'latest');
        await ensure([`${name}:latest`]);
        expect(await pull()).toMatchObject([{ reference: `${name}:latest`, pulled: false }]);
        expect(await listComposeImages()).toEqual(new Set(['mesos-mini:latest']));
      });

      it('keep the tag latest if the lock file pins that, even if the tested one is pulled', async () => {
        const { name, digests } = await useMirror(tested, 'latest');
        await ensure([`${name}:${tested}`]);
        const lock = JSON.stringify({ version: 1, images: { [`${name}:latest`]: digests[1] } });
        await writeFile(join(workspace.folder, 'devcluster.lock'), lock);
        expect(await pull()).toMatchObject([{ reference: `${name}:latest`, digest: digests[1] }]);
        expect(await readFile(join(workspace.folder, 'devcluster.lock'), 'utf8')).toBe(lock);
      });
    });

    describe('with `engine: auto`', () => {
      /** Pulls all images of a set from a new mirror. @returns a function that runs `run` */
      const pullAll = async (mirror: string, apps: readonly unknown[], catalog: readonly string[] = []) => {
        const images = { set: 'native-arm64', registry: `${registry.host}/${unique}/${mirror}` };
        for (const reference of listImageReferences(imageSets['native-arm64'])) {
          const [name, tag] = reference.split(':');
          await registry.put(`${unique}/${mirror}/${name}`, tag!, mirror + reference);
        }
        const config = { runtime: 'docker', engine: 'auto', nodes: 1, images, apps, catalog };
        await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
        await workspace.run('images', 'pull', '--json').json();
        return () => workspace.with({ env: { DEVCLUSTER_ENGINE: 'auto' } }).spawn('run', '--', 'true');
      };

      it("aren't chosen by `run` if they can't run its apps, whose commands run once", async () => {
        const app = { id: '/web', cmd: 'exec node -e "setInterval(Date, 1000)"', cpus: 0.1, mem: 64 };
        await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(app));
        const run = await pullAll('apps', ['web.json', { command: 'echo ran >>runs; sed s/web/other/ web.json' }]);
        const { code, stderr } = await run();
        expect(stderr).toContain("the embedded servers, since the upstream programs can't run /web");
        expect(code, stderr).toBe(0);
        expect(await readFile(join(workspace.folder, 'runs'), 'utf8')).toBe('ran\n');
      });

      it("aren't chosen by `run` if they can't run a catalog entry of a project without apps", async () => {
        const app = { id: 'ticker', cmd: 'exec node -e "setInterval(Date, 1000)"', cpus: 0.1, mem: 64 };
        await mkdir(join(workspace.folder, 'ticker'));
        await writeFile(join(workspace.folder, 'ticker/docker.yml'), JSON.stringify(app));
        const run = await pullAll('entries', [], ['./ticker']);
        const { code, stderr } = await run();
        expect(stderr).toContain("the embedded servers, since the upstream programs can't run /catalog/ticker");
        expect(code, stderr).toBe(0);
      });

      it("aren't chosen if the lock file pins another tag than the pulled one", async () => {
        const run = await pullAll('pins', []);
        const lock = join(workspace.folder, 'devcluster.lock');
        await writeFile(lock, (await readFile(lock, 'utf8')).replace('v1.11.0-0.8.0', 'latest'));
        const { code, stderr } = await run();
        expect(stderr).toMatch(/the embedded servers, since the pinned \S+mesos-mini:latest isn't pulled/);
        expect(code, stderr).toBe(0);
      });
    });

    it.skipIf(noTerminal())('are pulled again after an interruption', async () => {
      const name = `${unique}/interrupted`;
      await registry.put(name, '1', createNewContent(), { kind: 'stalls' }, { layers: [400_000] });
      await configure([`${registry.host}/${name}:1`]);
      const command = [process.execPath, bin, 'images', 'pull'];
      const terminal = openTerminal(command, { cwd: workspace.folder, env: workspace.environment });
      await terminal.sees(/\d of 2 layers/);
      terminal.type('\x03');
      expect(await terminal.ended).toBe(130);
      registry.behave(name, { kind: 'serves' });
      expect(await workspace.spawn('images', 'pull', '--json').json()).toMatchObject({ images: [{ pulled: true }] });
    });
  });
});
