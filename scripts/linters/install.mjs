// Installs the linters when a check first needs them, so that a user's `npm ci` doesn't download them.
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../steps.mjs';

const source = join(root, 'scripts/linters');
/** Git, the compiler and the linters all skip node_modules, and `npm install` leaves its hidden folders alone. */
const folder = 'node_modules/.linters';

/** @param {string} name @returns {string} the program's path from the project's folder */
export const linterPath = (name) => `${folder}/node_modules/.bin/${name}`;

/** Does nothing if the versions of the lockfile are installed. */
export function installLinters() {
  const target = join(root, folder);
  const stamp = join(target, 'installed-lock.json');
  const lock = readFileSync(join(source, 'package-lock.json'), 'utf8');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === lock) return;
  console.error('Installing the linters of scripts/linters/package.json.');
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  for (const name of ['package.json', 'package-lock.json']) copyFileSync(join(source, name), join(target, name));
  const options = ['--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  execFileSync('npm', ['ci', '--prefix', target, ...options], { cwd: target, stdio: ['ignore', 'ignore', 'inherit'] });
  writeFileSync(stamp, lock);
}
