import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { BuiltImage } from '../../../../../src/features/builds/images.ts';
import { pushImages } from '../../../../../src/features/deploy/internal/push-images.ts';
import type { Destination } from '../../../../../src/features/targets/destination.ts';
import { createRecordingContext } from '../../recorded-progress.ts';

/** This `docker` has one tag. The file `tagged` holds the id of its image, and `push` copies that to `registry`. */
const dockerScript = `#!/bin/sh
cd "\${0%/*}"
case $1 in
  tag) printf %s "$2" > tagged ;;
  push) cp tagged registry ;;
  *) exit 1 ;;
esac
`;

it('pushes the image that it has built, although another build has taken the tag since', async () => {
  const { context } = await createRecordingContext();
  const folder = context.cwd;
  await writeFile(join(folder, 'docker'), dockerScript, { mode: 0o755 });
  await writeFile(join(folder, 'tagged'), 'sha256:other');
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());

  const image = { name: 'registry.invalid/web:1', id: 'sha256:own', content: 'content', folder } as BuiltImage;
  await pushImages({ ...context, env: { XDG_CACHE_HOME: folder } }, { name: 'staging' } as Destination, [image]);
  expect(await readFile(join(folder, 'registry'), 'utf8')).toBe('sha256:own');
});

it("doesn't push a tag that the target has got with other content since the plan", async () => {
  const { context } = await createRecordingContext();
  const name = 'registry.invalid/web:1';
  const app = { id: '/web', container: { docker: { image: name } }, labels: { [sourceLabels.image]: 'theirs' } };
  const destination = { marathon: { apps: async () => [app], pods: async () => [] } };
  const image = { name, plannedName: name, id: 'sha256:own', content: 'own' } as BuiltImage;
  await expect(pushImages(context, destination as never, [image])).rejects.toThrow('has meanwhile got other content');
});
