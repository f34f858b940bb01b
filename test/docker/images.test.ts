/** @module-tag release */
// Pulls from a registry with a real engine. Unit tests have the recorded messages of the pulls that fail.
import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { DevclusterError } from '#support/errors';
import { noProgress, type Progress } from '#support/logging/progress';
import { ensureImages, type RequiredImage } from '../../src/runtime/docker/images/ensure.ts';
import { pruneImages } from '../../src/runtime/docker/images/prune.ts';
import type { PullPolicy } from '../../src/runtime/types.ts';
import { bin, createWorkspace, type Workspace } from '../integration/workspace.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal, openTerminal } from '../support/terminal.ts';
import { recordProgress } from '../unit/features/recorded-progress.ts';
import { type FakeRegistry, startFakeRegistry } from './fake-registry.ts';
import { engineAnswers } from './test-engine.ts';

/** containerd's store neither downloads nor reports a layer that it already has from another test. */
const createNewContent = (): string => randomUUID();

const none = skipped(await engineAnswers(), 'pulling images', 'no Docker engine answers');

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
    const digest = await registry.put(`${unique}/one`, '1', createNewContent(), { kind: 'serves' }, { layers: [1000] });
    await registry.put(`${unique}/two`, '1', 'two');
    const references = [`${registry.host}/${unique}/one:1`, `${registry.host}/${unique}/two:1`];
    const { progress, steps } = recordProgress();
    const first = await ensure(references, { progress });
    expect(first).toMatchObject([{ reference: references[0], pulled: true, digest }, { pulled: true }]);
    expect(steps).toContainEqual(expect.stringContaining(`Pulling ${references[0]}: update 2 of 2 layers`));
    for (const reference of references)
      expect(steps).toContainEqual(expect.stringContaining(`Pulling ${reference}: done`));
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

  it('are refused if there is no such tag, with alternatives', async () => {
    await registry.put(`${unique}/tagged`, '1', 'x');
    const error = await failure(`${registry.host}/${unique}/tagged:2`);
    expect(error).toMatchObject({ code: 'NO_SUCH_IMAGE', kind: 'missing' });
    expect(error.hint).toContain('other/name:1');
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
    });
    afterEach(() => rm(workspace.folder, { recursive: true, force: true }));

    it('are listed, pulled in parallel and then listed as available', async () => {
      const names = ['command-a', 'command-b'].map((name) => `${unique}/${name}`);
      for (const name of names) await registry.put(name, '1', name);
      const references = names.map((name) => `${registry.host}/${name}:1`);
      await configure(references);
      const before = await workspace.run('images', 'list');
      expect(before.code).toBe(0);
      expect(before.stdout).toMatch(/COMPONENT +IMAGE +HERE +PINNED/);
      for (const reference of references) expect(before.stdout).toMatch(new RegExp(`${reference} +no +–`));
      const { code, stdout, stderr } = await workspace.run('images', 'pull');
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
        const config = { runtime: 'docker', engine: 'embedded', images, components, network: { allowed: 'all' } };
        await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
        return { name, digests };
      };
      const pull = async () => (await workspace.run('images', 'pull', '--json').json<{ images: object[] }>()).images;
      const listComposeImages = async () => {
        await workspace.run('generate', 'compose', '--output', 'compose.yml', '--json').json();
        return new Set((await readFile(join(workspace.folder, 'compose.yml'), 'utf8')).match(/mesos-mini:[\w.-]+/g));
      };

      it('have the tested tag', async () => {
        const { name, digests } = await useMirror(tested, 'latest');
        expect(await listComposeImages()).toEqual(new Set([`mesos-mini:${tested}`]));
        const { stderr } = await workspace.run('up', '--pull', 'never');
        expect(stderr).toContain(`not on the Docker host: ${name}:${tested}\n`);
        expect(await pull()).toMatchObject([{ reference: `${name}:${tested}`, digest: digests[0] }]);
      });

      it('have the tag latest if the mirror has no other', async () => {
        const { name } = await useMirror('latest');
        expect(await pull()).toMatchObject([{ reference: `${name}:latest`, pulled: true }]);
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
      expect(await workspace.run('images', 'pull', '--json').json()).toMatchObject({ images: [{ pulled: true }] });
    });
  });
});
