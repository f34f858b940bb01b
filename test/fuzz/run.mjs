// npm run fuzz -- [--minutes N] [--seed N] [--only NAME]: the fuzz tests for as long as told (default one minute),
// shared among their properties. NAME is a protocol: zookeeper, quorum, mesos, agent, marathon, dns or control.
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '1' }, seed: { type: 'string' }, only: { type: 'string' } },
});
const minutes = Number(values.minutes);
const seed = values.seed ?? String(randomInt(2 ** 31));
const folder = new URL('.', import.meta.url);
const files = readdirSync(folder).filter((name) => name.endsWith('.test.ts') && name.startsWith(values.only ?? ''));
if (!(minutes > 0) || !/^\d+$/.test(seed) || files.length === 0) {
  console.error(
    'usage: npm run fuzz -- [--minutes N] [--seed N] [--only zookeeper|quorum|mesos|agent|marathon|dns|control]',
  );
  process.exit(2);
}
const count = files.reduce(
  (sum, name) => sum + readFileSync(new URL(name, folder), 'utf8').match(/^fuzz\(/gm).length,
  0,
);
console.log(`${count} properties, ${minutes} minutes, seed ${seed}`);
const { status } = spawnSync(
  process.execPath,
  ['node_modules/vitest/vitest.mjs', 'run', '--no-file-parallelism', ...files.map((name) => `test/fuzz/${name}`)],
  {
    cwd: new URL('../..', import.meta.url),
    stdio: 'inherit',
    env: { ...process.env, DEVCLUSTER_FUZZ_SECONDS: String((minutes * 60) / count), DEVCLUSTER_FUZZ_SEED: seed },
  },
);
process.exit(status ?? 1);
