// Builds what is installed from source: by `npm ci`, from a git address, and before packing.
import { execSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import nodeVersion from '../bin/node-version.js';

const has = (path) => existsSync(new URL(`../${path}`, import.meta.url));
const { npm_command: command, npm_config_global: isGlobal } = process.env;
const { engines } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
const unsupported = nodeVersion.unsupportedNode(engines.node);

if (unsupported) {
  nodeVersion.report(unsupported, []);
} else if (isGlobal === 'true' && !has('node_modules/esbuild')) {
  // npm prepares it as a global package, too, and these get nothing to build with.
  console.error(
    'npm can only install devcluster globally from a clone that is built: run `npm ci` there, then `npm install --global .`',
  );
  process.exitCode = 1;
} else if (command !== 'exec' || !has('dist/types')) {
  // In this folder `npx devcluster` installs the project into npx's cache first, as a link (npm 10: at each call), and
  // npm prepares what it links, though `npm ci` has built it.
  execSync('npm run --silent build -- --rehearse && npm run --silent types', { stdio: 'inherit' });
}
