// npm run chaos [-- --minutes N] [--seed N] [--docker]: a user's days at random, with nodes lost in the middle of what
// they do; as root, also with a lost network and a full disk (conditions.ts).
// A failure prints its seed and the shortest list of steps that still fails.
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '10' },
    seed: { type: 'string' },
    docker: { type: 'boolean', default: false },
  },
});
const minutes = Number(values.minutes);
const seed = values.seed ?? String(randomInt(2 ** 31));
if (!(minutes > 0) || !/^\d+$/.test(seed)) {
  console.error('usage: npm run chaos -- [--minutes N] [--seed N] [--docker]');
  process.exit(2);
}
console.log(`${minutes} minutes, seed ${seed}`);
const { status } = spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', 'test/chaos/'], {
  cwd: new URL('../..', import.meta.url),
  stdio: 'inherit',
  env: {
    ...process.env,
    DEVCLUSTER_CHAOS_SECONDS: String(minutes * 60),
    DEVCLUSTER_CHAOS_SEED: seed,
    DEVCLUSTER_CHAOS_RUNTIME: values.docker ? 'docker' : 'process',
  },
});
process.exit(status ?? 1);
