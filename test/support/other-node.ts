import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Makes the Node.js of the tests report another version or path.
 * @returns the variables for that
 */
export async function pretendNode(
  folder: string,
  { version, execPath = process.execPath }: { version: string; execPath?: string },
): Promise<{ NODE_OPTIONS: string }> {
  const file = join(await mkdtemp(join(folder, 'node-')), 'preload.cjs');
  const lines = [
    `Object.defineProperty(process.versions, 'node', { value: '${version}' });`,
    `process.execPath = ${JSON.stringify(execPath)};`,
  ];
  await writeFile(file, lines.join('\n'));
  return { NODE_OPTIONS: `--require ${JSON.stringify(file)}` };
}
