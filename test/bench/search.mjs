// npm run bench search: the time of `init --from . --build` in a repository of 50,000 files, two of which have 1 GB.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bin, median, run } from './measure.mjs';

const example = fileURLToPath(new URL('../../examples/repository', import.meta.url));
const contents = {
  js: 'export const value = 1;\n'.repeat(80),
  json: JSON.stringify(Array.from({ length: 60 }, (_, id) => ({ id, name: `record ${id}` }))),
  yml: 'apiVersion: v1\nspec:\n  containers:\n    - name: app\n      args: [serve]\n'.repeat(25),
};

/** Copies the example, and adds files with these extensions in turn, 25 in each folder. */
function createRepository(folder, extensions) {
  cpSync(example, folder, { recursive: true });
  for (let i = 0; i < 50_000; i++) {
    const parent = join(folder, `package-${Math.floor(i / 1000)}`, `module-${Math.floor(i / 25)}`);
    if (i % 25 === 0) mkdirSync(parent, { recursive: true });
    const extension = extensions[i % extensions.length];
    writeFileSync(join(parent, `file-${i}.${extension}`), contents[extension]);
  }
  // These sparse files take no space, but reading one whole would take longer than all the rest.
  for (const name of ['dump.json', 'marathon-backup.json']) {
    writeFileSync(join(folder, name), '{"id": "/a", "cmd": "');
    truncateSync(join(folder, name), 1 << 30);
  }
}

/** The processor time of this process's ended children, in seconds (Linux). Source: proc(5). */
function readChildrenCpuTime() {
  const [user, system] = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ').slice(13);
  return (Number(user) + Number(system)) / 100;
}

async function measure(cwd) {
  const times = [];
  const cpuBefore = readChildrenCpuTime();
  for (let i = 0; i < 5; i++) {
    const { seconds, stdout } = await run(process.execPath, [bin, 'init', '--from', '.', '--build', '--yes'], { cwd });
    if (!stdout.includes('for 2 apps')) throw new Error(stdout);
    times.push(seconds);
  }
  const cpu = (readChildrenCpuTime() - cpuBefore) / times.length;
  return `${median(times).toFixed(2)} s (${cpu.toFixed(2)} s of processor time)`;
}

const cases = { 'a fifth of them JSON or YAML': [...Array(8).fill('js'), 'json', 'yml'], 'all JSON': ['json'] };
for (const [name, extensions] of Object.entries(cases)) {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-bench-'));
  try {
    createRepository(folder, extensions);
    const withoutGit = await measure(folder);
    execFileSync('git', ['init', '--quiet'], { cwd: folder });
    execFileSync('git', ['add', 'package-*'], { cwd: folder });
    console.log(`50,000 files, ${name}: ${await measure(folder)} in git, ${withoutGit} without git`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
