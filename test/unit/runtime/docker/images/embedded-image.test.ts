import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import {
  type ImageOptions,
  imageFrom,
  officialSource,
} from '../../../../../src/runtime/docker/images/embedded-image.ts';
import { provideImage } from '../../../../../src/runtime/docker/images/provide.ts';
import { statePaths } from '../../../../../src/runtime/paths.ts';

const facts = { version: '28.5.2', apiVersion: '1.51', os: 'linux', arch: 'amd64' };
const image = imageFrom(officialSource, { own: [], files: 'abc' });
const base = `node:${process.versions.node.split('.')[0]}-slim`;

let folder: string;
let notes: string[];
/** What the engine has and does. */
let engine: { images: Set<string>; contexts: string[]; exitCode: number; buildError?: string };

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'node-image-'));
  notes = [];
  engine = { images: new Set(), contexts: [], exitCode: 0 };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const docker = {
  async buildImage(context: AsyncIterable<Buffer>, { t }: { t: string }) {
    let archive = '';
    for await (const chunk of context) archive += chunk.toString('latin1');
    engine.contexts.push(archive);
    if (engine.buildError) throw new Error(engine.buildError);
    engine.images.add(t);
  },
  modem: { followProgress: (_stream: unknown, done: (error: null, output: []) => void) => done(null, []) },
  getImage: (name: string) => ({
    inspect: async () => (engine.images.has(name) ? {} : Promise.reject({ statusCode: 404 })),
    tag: async ({ repo, tag }: { repo: string; tag: string }) => engine.images.add(`${repo}:${tag}`),
    remove: async () => engine.images.delete(name),
  }),
  createContainer: async () => ({
    start: async () => {},
    wait: async () => ({ StatusCode: engine.exitCode }),
    logs: async () => Buffer.alloc(0),
    remove: async () => {},
  }),
} as unknown as Docker;

function provide(options: Partial<ImageOptions> = {}) {
  const progress = { ...noProgress, note: (text: string) => notes.push(text) };
  return provideImage(docker, facts, image, { paths: statePaths({ XDG_STATE_HOME: folder }), progress, ...options });
}

it("names the base of the nodes' image, and adds the usual tools", async () => {
  expect(await provide()).toBe(image.reference);
  expect([...engine.images]).toEqual([image.reference]);
  expect(notes).toEqual([expect.stringContaining(base)]);
  expect(engine.contexts[0]).toContain(`FROM ${base}\n`);
  expect(engine.contexts[0]).toMatch(/install .*bzip2 .*curl procps unzip xz-utils/);
});

it("keeps no image that has failed its check, and doesn't build it again", async () => {
  engine.exitCode = 1;
  const message = `An image based on ${base} can't run devcluster: it exits with code 1`;
  for (const _ of [1, 2]) await expect(provide()).rejects.toMatchObject({ code: 'IMAGE_UNUSABLE', message });
  expect(engine.images.size).toBe(0);
  expect(engine.contexts).toHaveLength(1);
});

it('checks again after a check was killed', async () => {
  engine.exitCode = 137;
  await expect(provide()).rejects.toMatchObject({ code: 'IMAGE_UNUSABLE' });
  engine.exitCode = 0;
  expect(await provide()).toBe(image.reference);
});

it('suggests local processes only for a new cluster when the base image is missing', async () => {
  engine.buildError = 'no such host';
  const pull = `Fetch it with 'docker pull ${base}'`;
  await expect(provide()).rejects.toMatchObject({
    code: 'NO_BASE_IMAGE',
    hint: expect.stringContaining(`${pull}, or use \`runtime: process\``),
  });
  await expect(provide({ existing: { name: 'test' } })).rejects.toMatchObject({ hint: `${pull}.` });
});

it.each(['perl', 'bzip2'])('names another image once %s is installed, but not when it is updated', async (tool) => {
  const nameImage = () => imageFrom({ kind: 'machine' }, image, [folder]).reference;
  const withoutTool = nameImage();
  await writeFile(join(folder, tool), 'old', { mode: 0o755 });
  const withTool = nameImage();
  expect(withTool).not.toBe(withoutTool);
  await writeFile(join(folder, tool), 'updated');
  await writeFile(join(folder, 'unrelated'), '', { mode: 0o755 });
  expect(nameImage()).toBe(withTool);
});
