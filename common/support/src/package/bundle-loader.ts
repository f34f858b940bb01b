import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { createRequire, enableCompileCache } from 'node:module';
import { dirname } from 'node:path';
import { Script } from 'node:vm';
import { valueOr } from '../errors.ts';

/**
 * The entry point of the command line and of a node's host. It runs the bundled program from V8's code cache, which
 * saves a third of the CPU time at startup. Without a cache for this Node.js, the bundle is compiled as usual.
 *
 * `node LOADER --write-cache` calls the bundle's `loadAll`, writes the code cache and exits. Any other call runs the
 * bundle.
 *
 * The build replaces the constant below with a file name that has a hash of the bundle.
 */
declare const bundleFile: string;

const bundle = `${dirname(__filename)}/${bundleFile}`;
const isWritingCache = process.argv[1] === __filename && process.argv[2] === '--write-cache';

const cachedData = isWritingCache ? undefined : valueOr(() => readFileSync(locateCache()), undefined);
// The bundle is one function with the parameters of a CommonJS module. Wrapping it here would copy megabytes of text.
const source = readFileSync(bundle, 'utf8');
// The cache keeps this name, which stack traces show: it must not be that of a folder where the cache was made.
const script = new Script(source, { filename: bundleFile, ...(cachedData ? { cachedData } : {}) });
// Node.js can cache further modules by itself.
if (!isWritingCache && script.cachedDataRejected !== false) enableCompileCache();

const main = { exports: {} as { loadAll?: () => Promise<void> } };
script.runInThisContext()(main.exports, createRequire(bundle), main, bundle, dirname(bundle));
if (isWritingCache) void main.exports.loadAll?.().then(() => writeFileSync(locateCache(), script.createCachedData()));

/**
 * V8 accepts a cache from any Node.js with the same version of V8, and may then crash. So the cache's name identifies
 * the Node.js that has written it. The program's size tells two builds of one version apart, such as Alpine's and Debian's.
 */
function locateCache(): string {
  const node = [process.version, process.platform, process.arch, statSync(process.execPath).size].join('-');
  return bundle.replace(/\.cjs$/, `.${node}.cache`);
}
