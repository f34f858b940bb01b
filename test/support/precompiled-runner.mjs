import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { TestRunner } from 'vitest';
import './wake-thread-pool.mjs';

/** Imports test files and setup files from the output of precompile.mjs. A setup file thus runs once in each worker. */
export default class PrecompiledRunner extends TestRunner {
  importFile(file) {
    const compiled = relative(this.config.root, file).replace(/\.ts$/, '.js');
    return import(pathToFileURL(join(process.env.DEVCLUSTER_TEST_PRECOMPILED, compiled)).href);
  }
}
