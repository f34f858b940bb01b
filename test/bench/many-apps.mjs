// npm run bench many-apps [-- RUNS]: `up` of a hundred small local processes in a hundred files, in turns with `up` of one.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bin, median, run } from './measure.mjs';

const runs = Number(process.argv[2] ?? 3);

async function measureUp(count) {
  const folder = mkdtempSync(join(tmpdir(), 'bench-many-apps-'));
  const env = { ...process.env, XDG_STATE_HOME: join(folder, 'state'), DEVCLUSTER_NAME: `bench-many-${process.pid}` };
  const runDevcluster = (...args) => run(process.execPath, [bin, ...args], { env, cwd: folder });
  try {
    mkdirSync(join(folder, 'apps'));
    for (let i = 0; i < count; i++) {
      const app = { id: `/app-${i}`, cmd: 'exec sleep 100000', cpus: 0.01, mem: 16 };
      writeFileSync(join(folder, 'apps', `${i}.json`), JSON.stringify(app));
    }
    writeFileSync(
      join(folder, 'devcluster.yml'),
      JSON.stringify({ runtime: 'process', samples: false, apps: ['apps'] }),
    );
    return (await runDevcluster('up')).seconds;
  } finally {
    await runDevcluster('down', '--delete-data').catch(() => {});
    rmSync(folder, { recursive: true, force: true });
  }
}

const [one, hundred] = [[], []];
for (let round = 0; round < runs; round++) {
  one.push(await measureUp(1));
  hundred.push(await measureUp(100));
}
const format = (times) => `${median(times).toFixed(2)} s (${times.map((each) => each.toFixed(2)).join(', ')})`;
console.log(`one app          ${format(one)}`);
console.log(`a hundred apps   ${format(hundred)}, ${(median(hundred) / median(one)).toFixed(1)} times as long`);
