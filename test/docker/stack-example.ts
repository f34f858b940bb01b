// Copies examples/stack. Tests download nothing, so the copy has stand-ins for its images and its packages.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { standInVersion } from './guide-images.ts';

const root = join(import.meta.dirname, '../..');

/** The folder of the example's database driver. */
export const driver = join(root, 'test/runners/node_modules/postgres');

/** The command that runs the example's test in Python, if this machine has one. */
export const pytest = ['pytest', 'pytest-3'].find((program) => spawnSync(program, ['--version']).status === 0);

/** @param baseImage takes the place of `node:26-alpine` */
export function copyStackExample(folder: string, cluster: string, baseImage: string): void {
  const context = `${cluster}-web`;
  const edit = (file: string, from: string, to: string) =>
    writeFileSync(join(folder, file), readFileSync(join(folder, file), 'utf8').replace(from, to));
  cpSync(join(root, 'examples/stack'), folder, { recursive: true, filter: (path) => !path.endsWith('node_modules') });
  cpSync(driver, join(folder, 'web/node_modules/postgres'), { recursive: true });
  edit('web/Dockerfile', 'node:26-alpine', baseImage);
  edit('web/Dockerfile', 'RUN npm install', 'COPY node_modules node_modules');
  edit('devcluster.yml', '{database: notes}', `{database: notes, version: ${standInVersion}}`);
  // The image is named after its context, by which it is removed in the end.
  symlinkSync('web', join(folder, context));
  edit('devcluster.yml', 'context: web', `context: ${context}`);
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  symlinkSync(root, join(folder, 'node_modules/devcluster'));
  symlinkSync(join(root, 'node_modules/vitest'), join(folder, 'node_modules/vitest'));
  symlinkSync('../devcluster/bin/devcluster.js', join(folder, 'node_modules/.bin/devcluster'));
  symlinkSync('../vitest/vitest.mjs', join(folder, 'node_modules/.bin/vitest'));
}

/** Removes the images that were built from the copies for this cluster. */
export function removeStackImages(cluster: string): void {
  const listTags = (repository: string) =>
    `${execFileSync('docker', ['images', '--format={{.Repository}}:{{.Tag}}', repository])}`.split('\n');
  // In a git checkout, the image is named after the top folder instead, which must have the cluster's name.
  const images = [`devcluster/${cluster}-web`, `devcluster/${cluster}/web`].flatMap(listTags).filter(Boolean);
  if (images.length > 0) execFileSync('docker', ['rmi', ...images]);
}
