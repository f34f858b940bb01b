// Builds dist/ from the sources: the command line and the node host (see cached-bundle.mjs), the library, and the console's page.
// What was built before stays in place until the new one is whole.
//
//   node scripts/build.mjs                 with code caches
//   node scripts/build.mjs --source-maps   with source maps instead, for debugging
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { writeBuildStamp } from './bundling/build-stamp.mjs';
import { bundledPackages } from './bundling/bundled-packages.mjs';
import { buildCachedBundle, buildMappedBundle } from './bundling/cached-bundle.mjs';
import { buildConsole } from './bundling/console.mjs';
import { writeLicences } from './bundling/licences.mjs';
import { writeSbom } from './bundling/sbom.mjs';
import { stubbedPackages } from './bundling/stubbed-packages.mjs';
import { unmocked } from './bundling/unmocked.mjs';
import { checkedModules, writeVersionCheck } from './bundling/version-check.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const dist = join(root, 'dist');
const fresh = join(root, '.tmp', `dist-${process.pid}`);
const old = join(root, '.tmp', `old-dist-${process.pid}`);
const buildProgram = process.argv.includes('--source-maps') ? buildMappedBundle : buildCachedBundle;

const library = {
  absWorkingDir: root,
  outdir: fresh,
  bundle: true,
  metafile: true,
  platform: 'node',
  target: 'node26',
  logLevel: 'warning',
  legalComments: 'none',
  minifySyntax: true,
  alias: stubbedPackages,
  // With this constant, hints name the library's options and methods; see common/support/src/wording.ts.
  define: { isLibraryBundle: 'true' },
  // Whoever uses the helper for a test runner has the test runner.
  external: ['vitest', 'vitest/node'],
};

// These programs are so small, and the library so rarely loaded, that code caches would save nothing.
const smallProgram = { ...library, outExtension: { '.js': '.cjs' }, format: 'cjs', minify: true };

// CommonJS has no `import.meta`.
const withBundleUrl = {
  banner: { js: "const bundleUrl = require('node:url').pathToFileURL(__filename).href;" },
  define: { ...library.define, 'import.meta.url': 'bundleUrl' },
};

try {
  await mkdir(fresh, { recursive: true });
  const bundles = await Promise.all([
    buildProgram({ entry: 'src/cli/main.ts', name: 'cli', dist: fresh, earlier: dist }),
    buildProgram({
      entry: 'servers/node-host/src/host/main.ts',
      name: 'node-host',
      dist: fresh,
      earlier: dist,
    }),
    build({
      ...library,
      ...unmocked(checkedModules),
      entryPoints: {
        fixture: 'src/fixture/index.ts',
        vitest: 'src/fixture/vitest.ts',
        'vitest-global-setup': 'src/fixture/vitest-global-setup.ts',
        'node-test': 'src/fixture/node-test.ts',
        'global-setup': 'src/fixture/global-setup.ts',
      },
      splitting: true,
      chunkNames: 'chunks/[name]-[hash]',
      format: 'esm',
    }),
    buildConsole({ root, folder: join(fresh, 'console'), earlier: join(dist, 'console') }),
    build({
      ...smallProgram,
      entryPoints: {
        'port-forwarder': 'servers/node-host/src/forwarder/main.ts',
        router: 'servers/node-host/src/router/main.ts',
        'node-host-relay': 'servers/node-host/src/relay/main.ts',
        tunnel: 'src/runtime/docker/tunnel/main.ts',
      },
    }),
    build({
      ...smallProgram,
      ...withBundleUrl,
      entryPoints: { 'entry-forwarder': 'src/features/urls/entry-forwarder-main.ts' },
    }),
    // It gives databases their time to stop before an upgrade or a snapshot, with the Node.js of an earlier release's node.
    build({
      ...smallProgram,
      entryPoints: { 'stop-tasks': 'src/runtime/process/stop-tasks-main.ts' },
      target: 'node20.17',
    }),
    // For test runners that load everything with `require`, as Jest does: one file, since chunks need ES modules.
    build({
      ...unmocked(library),
      stdin: {
        contents: `export * from './index.ts'; export * from './global-setup.ts';`,
        resolveDir: join(root, 'src/fixture'),
      },
      outdir: undefined,
      outfile: join(fresh, 'fixture-main.cjs'),
      format: 'cjs',
      ...withBundleUrl,
    }),
  ]);
  await writeVersionCheck(root, fresh);
  const metafiles = bundles.map(({ metafile }) => metafile);
  const packages = await bundledPackages(root, metafiles);
  await writeLicences(packages, join(fresh, 'licences.txt'));
  await writeSbom(root, packages, join(fresh, 'sbom.cdx.json'));
  await writeBuildStamp(root, fresh);
  // The declarations are made by another program, whenever it is asked to.
  await moveIfThere(join(dist, 'types'), join(fresh, 'types'));
  await moveIfThere(dist, old);
  await rename(fresh, dist);
} catch (error) {
  // The bundlers' errors name the faulty source, and a stack trace would only push that off the screen.
  if (!Array.isArray(error.errors)) throw error;
  console.error(error.message);
  process.exitCode = 1;
} finally {
  await Promise.all([fresh, old].map((folder) => rm(folder, { recursive: true, force: true })));
}
// The other bundlers still run after a failure, and would create the removed folder again.
if (process.exitCode) process.exit();

async function moveIfThere(from, to) {
  await rename(from, to).catch((error) => {
    if (error.code !== 'ENOENT') throw error;
  });
}
