import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const bundles = new Map<string, string>();

/** Writes a module with all that it imports into one file that Node.js can run. Each is bundled once per process. */
export function writeBundle(source: URL, file: string): void {
  const entry = fileURLToPath(source);
  const options = { bundle: true, platform: 'node', format: 'esm', target: 'node26', write: false } as const;
  const text = bundles.get(entry) ?? buildSync({ entryPoints: [entry], ...options }).outputFiles[0]!.text;
  bundles.set(entry, text);
  writeFileSync(file, text);
}
