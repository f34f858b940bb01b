/** @module-tag extended */
import { build } from 'esbuild';
import { expect, it } from 'vitest';

/** The packages that are evaluated as soon as a file is imported. */
async function packagesLoadedBy(entry: string): Promise<string[]> {
  const options = { bundle: true, write: false, metafile: true, platform: 'node', packages: 'external' } as const;
  const { inputs } = (await build({ ...options, format: 'esm', entryPoints: [entry] })).metafile;
  const reached = new Set([entry]);
  for (const file of reached)
    for (const { kind, path } of inputs[file]?.imports ?? []) if (kind === 'import-statement') reached.add(path);
  return [...reached].filter((path) => !(path in inputs) && !path.startsWith('node:'));
}

it.each(['src/fixture/index.ts', 'src/cli/commands/up.ts', 'src/cli/commands/status.ts'])(
  '%s loads packages only when it needs them',
  async (entry) => {
    expect(await packagesLoadedBy(entry)).toEqual([]);
  },
);
