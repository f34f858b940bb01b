// Finds the releases in this repository's history, and builds them.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isolateSettings } from '../support/isolate-settings.mjs';
import { readOutput } from './programs.mjs';

export const root = fileURLToPath(new URL('../..', import.meta.url));

/** Returns the released commits, the oldest first. In CHANGELOG.md, each begins a heading or list item: `0.9.0 (b52bd5f)`. */
export function listReleases() {
  const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8');
  const releases = changelog.matchAll(/^(?:##|-) \d+\.\d+\.\d+ \(([0-9a-f]{7,40})\)/gm);
  return [...releases].map(([, commit]) => commit).reverse();
}

/** Clones a commit into the folder, builds it there, and returns the folder. */
export async function buildCommit(commit, folder, signal) {
  const userVariables = Object.entries(isolateSettings());
  console.log(`Building ${commit}`);
  const hash = await readOutput('git', ['-C', root, 'rev-parse', `${commit}^{commit}`]);
  await readOutput('git', ['clone', '--quiet', '--no-checkout', root, folder], { signal });
  await readOutput('git', ['-C', folder, 'checkout', '--quiet', hash], { signal });
  addLoaderCache(folder);
  // npm needs the user's registry, proxy and cache.
  const env = Object.fromEntries(userVariables.filter(([name]) => !/^(GIT_|DEVCLUSTER_|NODE_ENV$)/.test(name)));
  const install = ['ci', '--include=dev', '--include=optional', '--no-audit', '--no-fund', '--prefer-offline'];
  await readOutput('npm', install, { cwd: folder, env, signal });
  // With `ignore-scripts`, the installation hasn't built anything.
  if (!existsSync(join(folder, 'dist'))) await readOutput('npm', ['run', 'prepare'], { cwd: folder, signal });
  return folder;
}

/**
 * The node images of the three releases 0.1.0 lack the loader's cache, so Node.js can't start in them if its libraries
 * are outside of the loader's own folders. This adds the cache beside the certificates, as later releases do.
 */
function addLoaderCache(clone) {
  const certificates = '...(existsSync(certificates) ? [file(certificates, certificates, 0o644)] : []),';
  const cache = certificates.replaceAll('certificates', "'/etc/ld.so.cache'");
  const files = ['machine-files.ts', 'images/machine-files.ts'].map((name) => join(clone, 'src/runtime/docker', name));
  for (const file of files.filter(existsSync)) {
    const source = readFileSync(file, 'utf8');
    if (source.includes(certificates)) writeFileSync(file, source.replace(certificates, `${certificates} ${cache}`));
  }
}
