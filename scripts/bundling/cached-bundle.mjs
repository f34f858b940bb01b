// Builds a program as one bundle, V8's code cache of it, and the loader that brings the two together.
// Only the Node.js that has built a cache uses it, since V8 accepts that of another minor version and then crashes.
// Filling the caches from a running cluster would speed commands up a little, but an installation shouldn't open ports.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import Module from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { stubbedPackages } from './stubbed-packages.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const options = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node26',
  // Node.js starts faster without its loader for ES modules.
  format: 'cjs',
  charset: 'ascii',
  logLevel: 'warning',
  legalComments: 'none',
  // Names stay as they are. With `keepNames`, short ones would get the old ones back by a call for each function, which
  // takes memory in every node.
  minifySyntax: true,
  minifyWhitespace: true,
  alias: stubbedPackages,
  // In a CommonJS bundle a module's own address is that of the bundle.
  banner: { js: "const bundleUrl = require('node:url').pathToFileURL(__filename).href;" },
  define: { 'import.meta.url': 'bundleUrl' },
};

/**
 * @param {{ entry: string, name: string, dist: string, earlier: string }} program
 *   entry: the program, exporting `loadAll` which evaluates what is loaded later; name: of the loader, `<name>.cjs`;
 *   dist: folder to build to; earlier: folder of the last build, which the new one replaces
 * @returns {Promise<{ metafile: import('esbuild').Metafile }>} what is in the bundle
 */
export async function buildCachedBundle({ entry, name, dist }) {
  const { outputFiles, metafile } = await build({
    ...options,
    metafile: true,
    entryPoints: [entry],
    outfile: join(dist, `${name}-main.cjs`),
    write: false,
  });
  const bundle = Module.wrap(escapeNonAscii(outputFiles[0].text));
  // V8 checks only the length of a cache's source, so the name has its hash.
  const hash = createHash('sha256').update(bundle).digest('hex').slice(0, 16);
  const bundleFile = `${name}-${hash}.cjs`;
  await build({
    ...options,
    banner: {},
    entryPoints: ['common/support/src/package/bundle-loader.ts'],
    outfile: join(dist, `${name}.cjs`),
    define: { bundleFile: JSON.stringify(bundleFile) },
  });
  await writeFile(join(dist, bundleFile), bundle);
  await promisify(execFile)(process.execPath, [join(dist, `${name}.cjs`), '--write-cache']);
  return { metafile };
}

/**
 * One wide character would double the memory that V8 needs for the source, and esbuild escapes nothing in regular
 * expressions and tagged templates.
 */
function escapeNonAscii(code) {
  return code.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/**
 * Builds the same program for debugging: one file with a source map in it, and no code cache. Node.js only applies
 * source maps to modules that it loads itself, and only to those that it loads after they were enabled.
 * @type {typeof buildCachedBundle}
 */
export async function buildMappedBundle({ entry, name, dist, earlier }) {
  const bundleFile = `${name}-main.cjs`;
  const { outputFiles, metafile } = await build({
    ...options,
    minifySyntax: false,
    minifyWhitespace: false,
    sourcemap: 'inline',
    sourcesContent: false,
    metafile: true,
    entryPoints: [entry],
    // The map's paths are relative to the folder that the finished build is moved to.
    outfile: join(earlier, bundleFile),
    write: false,
  });
  await writeFile(join(dist, bundleFile), outputFiles[0].contents);
  await writeFile(join(dist, `${name}.cjs`), `process.setSourceMapsEnabled(true);\nrequire('./${bundleFile}');\n`);
  return { metafile };
}
