// npm run bench [NAME] [-- OPTIONS]: runs a benchmark. The first lines of its file say what it measures, and its options.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const names = ['processes', 'docker', 'real', 'fixture', 'marathon', 'zookeeper', 'console', 'storm'];
const args = process.argv.slice(2);
const name = /^[a-z]/.test(args[0] ?? '') ? args.shift() : names[0];
if (!names.includes(name)) {
  console.error(`usage: npm run bench [${names.join('|')}] [-- OPTIONS]`);
  process.exit(2);
}
const file = fileURLToPath(new URL(`${name}.mjs`, import.meta.url));
process.exit(spawnSync(process.execPath, [file, ...args], { stdio: 'inherit' }).status ?? 1);
