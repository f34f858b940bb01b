// Builds what is installed from source: by `npm ci`, from a git address, and before packing.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import nodeVersion from '../bin/node-version.js';
import { hashBuildInputs, isPrepared, markPrepared } from './bundling/prepared-stamp.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const has = (path) => existsSync(new URL(`../${path}`, import.meta.url));
const { npm_command: command, npm_config_global: isGlobal, npm_config_install_links: installsCopy } = process.env;
const { engines } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
const unsupported = nodeVersion.unsupportedNode(engines.node);

// npm gives a global package no development dependencies to build with.
const lacksTools = isGlobal === 'true' && !has('node_modules/esbuild');

// npx hides this script's output, and a failure would damage its cache. The command itself then says what is wrong.
if (command === 'exec')
  process.once('exit', () => {
    process.exitCode = 0;
  });

if (unsupported) {
  nodeVersion.report(unsupported, []);
} else if (lacksTools && installsCopy !== 'true') {
  // npm would install a link to its temporary clone, and then delete that clone.
  console.error(
    'To install devcluster globally from git, add --install-links. In a clone, run `npm ci` before `npm install --global .`',
  );
  process.exitCode = 1;
} else if (isGlobal !== 'true' && !canImport('esbuild')) {
  console.error(`The tools that build devcluster aren't installed. Run \`npm ci --include=dev\` in ${root}`);
  process.exitCode = 1;
} else if (command !== 'exec' || !has('dist/types')) {
  // In this folder `npx devcluster` installs the project into npx's cache first, as a link, and
  // npm prepares what it links, though `npm ci` has built it.
  await buildIfChanged();
}

/** In a workspace, a package may be installed in a folder further up. */
function canImport(name) {
  const folders = createRequire(import.meta.url).resolve.paths(name);
  return folders.some((folder) => folder.endsWith('node_modules') && existsSync(join(folder, name)));
}

async function buildIfChanged() {
  const hash = await hashBuildInputs(root);
  if (await isPrepared(root, hash)) return;
  if (lacksTools) run('npm ci --global=false --prefix . --include=dev --ignore-scripts --no-audit --no-fund');
  run('npm run --silent build');
  run('npm run --silent types');
  await markPrepared(root, hash);
}

/** A command that fails has said why, so this script then ends with its exit code, and without a stack trace. */
function run(commandLine) {
  const { status } = spawnSync(commandLine, { shell: true, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}
