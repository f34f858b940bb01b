// npm run bench [NAME] [-- OPTIONS]: runs a benchmark. The first lines of its file say what it measures, and its options.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const names = [
  'first-start',
  'processes',
  'docker',
  'isolation',
  'parallel',
  'many-apps',
  'unchanged',
  'snapshots',
  'real',
  'fixture',
  'test-run',
  'marathon',
  'zookeeper',
  'console',
  'storm',
  'logs',
  'watch',
  'watch-docker',
  'watch-live',
  'watch-day',
  'preflight',
  'search',
  'balancer',
];
const args = process.argv.slice(2);
const chosen = /^[a-z]/.test(args[0] ?? '') ? [args.shift()] : ['processes', 'logs', 'watch', 'balancer', 'search'];
if (!names.includes(chosen[0])) {
  console.error(`usage: npm run bench [${names.join('|')}] [-- OPTIONS]`);
  process.exit(2);
}
for (const name of chosen.flatMap((each) => (each === 'watch' ? [each, 'watch-docker'] : each))) {
  const file = fileURLToPath(new URL(`${name}.mjs`, import.meta.url));
  const { status } = spawnSync(process.execPath, [file, ...args], { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}
