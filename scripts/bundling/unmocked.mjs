// The library runs in the process of tests, which may have fake timers and HTTP mocks. So its bundles, with the packages
// in them, get timers, clocks, HTTP requests and connections from src/fixture/unmocked.
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const folder = fileURLToPath(new URL('../../src/fixture/unmocked', import.meta.url));

/** The files that replace built-in modules. */
const replacements = {
  http: 'http.ts',
  https: 'https.ts',
  net: 'net.ts',
  perf_hooks: 'globals.ts',
  timers: 'globals.ts',
  'timers/promises': 'timers-promises.ts',
  tls: 'tls.ts',
};

/** @type {import('esbuild').Plugin} */
const plugin = {
  name: 'unmocked',
  setup(build) {
    const filter = new RegExp(`^(node:)?(${Object.keys(replacements).join('|')})$`);
    build.onResolve({ filter }, ({ path, kind, importer, namespace }) => {
      if (namespace !== 'file' || dirname(importer) === folder) return undefined;
      const file = replacements[path.replace('node:', '')];
      return kind === 'require-call' ? { path: file, namespace: 'unmocked' } : { path: join(folder, file) };
    });
    // The Docker client inherits from the module and assigns to its members, which those of an ES module don't allow.
    build.onLoad({ filter: /./, namespace: 'unmocked' }, ({ path }) => ({
      contents: `module.exports = { ...require('./${path}') };`,
      resolveDir: folder,
    }));
  },
};

/**
 * @param {import('esbuild').BuildOptions} options of a bundle of the library
 * @returns {import('esbuild').BuildOptions}
 */
export function unmocked(options) {
  return { ...options, inject: [join(folder, 'globals.ts')], plugins: [plugin, ...(options.plugins ?? [])] };
}
