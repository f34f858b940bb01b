// Small repositories in which the tests run `init --from`.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { parse } from 'yaml';
import type { RawConfig } from '../../../src/config/types.ts';
import { runInProcess } from '../../integration/in-process.ts';

export type Files = Record<string, string | object>;

/** Creates a folder named `shop` with these files. */
export async function createRepository(files: Files): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), 'devcluster-test-'));
  // An interrupted command returns before its last step has ended, which may still write a file.
  onTestFinished(() => rm(parent, { recursive: true, force: true, maxRetries: 3 }));
  for (const [name, content] of Object.entries(files)) {
    const path = join(parent, 'shop', name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, typeof content === 'string' ? content : JSON.stringify(content));
  }
  return join(parent, 'shop');
}

export async function initIn(folder: string, args = ['--from', '.', '--build'], variables = {}) {
  const environment = {
    XDG_STATE_HOME: join(folder, '../state'),
    DOCKER_HOST: `unix://${join(folder, '../no-docker.sock')}`,
    NO_COLOR: '1',
    DB_PASSWORD: 'from-the-shell',
    ...variables,
  };
  const result = await runInProcess({ folder, environment }, ['init', ...args]);
  const text = await readFile(join(folder, 'devcluster.yml'), 'utf8').catch(() => '');
  return { ...result, text, config: (parse(text) ?? {}) as RawConfig };
}

export const init = async (files: Files, ...args: string[]) =>
  initIn(await createRepository(files), args.length > 0 ? args : undefined);

export const app = (id: string, image = 'registry.example.com/team/code:1', fields: object = {}) => ({
  id,
  cpus: 0.1,
  mem: 32,
  container: { type: 'DOCKER', docker: { image } },
  ...fields,
});

export const dockerfile = (...lines: string[]) => ['FROM base:1', ...lines, ''].join('\n');
