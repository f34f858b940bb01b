import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import type { AppInput } from '../../../../src/clients/marathon.ts';
import { hashImageContent } from '../../../../src/features/builds/inspect-image.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { deployDefinitions } from '../../../../src/features/deploy/deploy.ts';
import { pushImages } from '../../../../src/features/deploy/internal/push-images.ts';
import { loadDefinitions } from '../../../../src/features/loading/load.ts';
import { rollBack } from '../../../../src/features/rollout/internal/rollback.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { buildDestination } from '../../../support/builders.ts';
import { buildRequest } from '../../../support/planned-batches.ts';
import { skippedWithout } from '../../../support/skipped.ts';
import { createRecordingContext, recordProgress } from '../recorded-progress.ts';
import { emptyState } from '../scripted-marathon.ts';

it('a failure names what was not deployed after it', async () => {
  const warnings: string[] = [];
  const context = {
    progress: { steps: () => [], warn: (text: string) => warnings.push(text) },
    signal: new AbortController().signal,
  } as unknown as OperationContext;
  const putApp = async ({ id }: AppInput) => {
    if (id === '/b') throw new Error('refused');
    return { deploymentId: id, version: '' };
  };
  const destination = buildDestination({
    marathon: { ...emptyState, putApp },
    ownDeployments: { begin: () => {}, leave: () => {} },
  });
  const files = ['a', 'b', 'c', 'd'].map((id) => toDefinitions(`${id}.json`, { id, cmd: 'sleep 9' }));
  await expect(
    deployDefinitions(context, destination, buildRequest(files), { timeoutSeconds: 1, wait: false, force: true }),
  ).rejects.toThrow('refused');
  expect(warnings).toEqual(['not deployed: /c, /d']);
});

const noGit = skippedWithout('git', 'names of images');

it.skipIf(noGit)('two images never get the same name by --image', async () => {
  const cwd = await realpath(await mkdtemp(join(tmpdir(), 'images-')));
  try {
    for (const name of ['api', 'web']) {
      await mkdir(join(cwd, name));
      await writeFile(join(cwd, name, 'Dockerfile'), 'FROM scratch\n');
      await writeFile(
        join(cwd, name, 'app.json'),
        JSON.stringify({ id: name, container: { docker: { image: '{{image}}' } } }),
      );
    }
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], { cwd });
    git('init', '-q');
    git('add', '.');
    git('commit', '-qm', 'two');
    const context = { cwd, env: {}, progress: noProgress, signal: new AbortController().signal };
    const use = { paths: ['api', 'web'].map((name) => join(cwd, name, 'app.json')), cluster: {}, containers: true };
    const reading = loadDefinitions(context, { ...use, image: { build: 'never', repository: 'ours' } });
    await expect(reading).rejects.toThrow(`The images of ${cwd}/api and ${cwd}/web would both be ours:`);
  } finally {
    await rm(cwd, { recursive: true });
  }
});

async function createFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'deploying-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

describe('the patched fields of a deployment', () => {
  async function deployPatched(hasClusterFolder: boolean) {
    const env = { XDG_STATE_HOME: await createFolder() };
    const { folder } = statePaths(env).cluster('test');
    if (hasClusterFolder) await mkdir(folder, { recursive: true });
    const { progress, warnings } = recordProgress();
    const copyFilesToNodes = vi.fn();
    const cluster = {
      plan: { name: 'test', nodes: [] },
      record: { name: 'test', config: {} },
      runtime: { docker: { copyFilesToNodes } },
    };
    const marathon = { ...emptyState, apps: async () => [], putApp: async () => ({ deploymentId: 'd' }) };
    const destination = buildDestination({ name: 'test', marathon, cluster, ownDeployments: { begin() {} } });
    const context = { cwd: '/', env, progress, signal: new AbortController().signal };
    const file = { ...toDefinitions('a.json', { id: '/a', cmd: 'serve' }), patchedFields: { '/a': ['mem'] } };
    await deployDefinitions(context, destination, buildRequest([file]), { timeoutSeconds: 60, wait: false });
    return { folder, warnings, copyFilesToNodes };
  }

  it('are stored for the console, and handed to the nodes', async () => {
    const { folder, copyFilesToNodes } = await deployPatched(true);
    expect(await readFile(join(folder, 'patched-fields.json'), 'utf8')).toBe('{"/a":["mem"]}');
    expect(copyFilesToNodes).toHaveBeenCalledOnce();
  });

  it("only cause a warning if they can't be stored", async () => {
    expect((await deployPatched(false)).warnings).toEqual([
      expect.stringMatching(/^The console won't show which fields are patched: /),
    ]);
  });
});

describe("a rollback's image", () => {
  const content = hashImageContent({ RootFS: ['old'], Config: {} });
  const lost = "/web won't run that version's image: web:1 was rebuilt or removed since";

  it.each([
    [
      'gets its name back',
      'docker',
      content,
      'new',
      'other old',
      ['image', 'images', 'image', 'image', 'tag old web:1'],
      [],
    ],
    ['is left alone if it still has its name', 'docker', content, 'old', '', ['image'], []],
    ['is missed with a warning', 'docker', content, 'new', 'other', ['image', 'images', 'image'], [lost]],
    ["isn't missed if devcluster never built it", 'docker', content, 'new', '', ['image', 'images'], []],
    ["isn't looked for without a label", 'docker', undefined, 'new', '', [], []],
    ["isn't looked for without Docker", 'process', content, 'new', '', [], []],
  ])('%s', async (_, runtime, label, named, ids, calls, expectedWarnings) => {
    // Each image's only layer is its id, and `named` is the id of web:1.
    const script = `#!/bin/sh
      case $1 in tag) echo "$*";; *) echo "$1";; esac >> "$PATH/calls"
      case $1 in
        images) echo ${ids};;
        image) [ "$5" = web:1 ] && id=${named} || id=$5; printf '{"Id":"%s","RootFS":["%s"],"Config":{}}' $id $id;;
      esac`;
    const folder = await createFolder();
    await writeFile(join(folder, 'docker'), script, { mode: 0o755 });
    await writeFile(join(folder, 'calls'), '');
    vi.stubEnv('PATH', folder);
    onTestFinished(() => void vi.unstubAllEnvs());
    const { progress, warnings } = recordProgress();
    const version = { id: '/web', container: { docker: { image: 'web:1' } }, labels: { 'devcluster.image': label } };
    const context = { env: { XDG_STATE_HOME: folder }, progress, signal: new AbortController().signal };
    // Images are restored before the change is sent, so it doesn't matter that this client fails.
    const events = () => {
      throw new Error('no Marathon');
    };
    const none = async () => [];
    const destination = {
      name: 'dev',
      marathon: { events, apps: none, appsWithTasks: none, pods: none, deployments: none },
      cluster: { plan: { runtime } },
    };
    const error = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'fails', { details: { apps: ['/web'] } });
    const options = {
      before: { definitions: new Map([['/web', version as never]]), unfinishedIds: [] },
      timeoutMs: 60_000,
      stayUpMs: 0,
    };
    await rollBack(context as never, destination as never, error as never, options);
    const log = await readFile(join(folder, 'calls'), 'utf8');
    expect([log.split('\n').slice(0, -1), warnings]).toEqual([calls, expectedWarnings]);
  });
});

it("built images aren't pushed for the user's own cluster", async () => {
  const steps = () => expect.unreachable('a push has begun');
  const pushing = pushImages({ progress: { steps } } as never, { cluster: {} } as never, [{ name: 'web:1' }] as never);
  await expect(pushing).resolves.toBeUndefined();
});

it('a failed push is shown as failed, and no further image is pushed', async () => {
  const { context, steps } = await createRecordingContext();
  await writeFile(join(context.cwd, 'docker'), '#!/bin/sh\necho denied; exit 1', { mode: 0o755 });
  vi.stubEnv('PATH', context.cwd);
  onTestFinished(() => void vi.unstubAllEnvs());
  const pushing = pushImages(context as never, {} as never, [{ name: 'web:1' }, { name: 'api:1' }] as never);
  await expect(pushing).rejects.toMatchObject({ code: 'IMAGE_PUSH_FAILED' });
  expect(steps).toEqual(['push web:1: update denied', 'push web:1: fail']);
});
