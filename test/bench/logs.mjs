// npm run bench logs [-- RUNS]: `logs` beside a plain download of the same file, `--tail` at several sizes and write
// rates, and the memory of `logs` into a slow pipe. Linux only; needs 250 MB of disk.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { get } from 'node:http';
import { finished } from 'node:stream/promises';
import { bin, median, sleep, until } from './measure.mjs';
import { withCluster } from './one-cluster.mjs';

const runs = Number(process.argv[2] ?? 5);
const line = 'x'.repeat(99);

await withCluster('budgets: { output: 250 }', async (cluster) => {
  await writer(cluster, 'small', 0.001);
  await speed(cluster, await writer(cluster, 'medium', 20));
  await writer(cluster, 'large', 200);
  await memory(cluster);
  await tails(cluster);
});

/** Starts an app that writes so many megabytes. @returns the URL that downloads them */
async function writer({ endpoints, addApp }, id, megabytes) {
  await addApp({ id, cmd: `yes ${line} | head -c ${megabytes * 1e6}; exec sleep 1000` });
  const json = async (url) => (await fetch(url)).json();
  const find = async () => {
    for (const { pid } of (await json(`${endpoints.mesos}/state`)).slaves) {
      const agent = `http://${pid.split('@')[1]}`;
      const executors = (await json(`${agent}/state`)).frameworks.flatMap((each) => each.executors);
      const own = executors.find((executor) => executor.id.startsWith(`${id}.`));
      if (own) return (action) => `${agent}/files/${action}?path=${own.directory}/stdout`;
    }
  };
  const url = await until(find, Boolean, 100);
  await until(
    () => json(url('read')),
    ({ offset }) => offset === megabytes * 1e6,
    100,
  );
  return url('download');
}

async function seconds(work) {
  const started = performance.now();
  await work();
  return (performance.now() - started) / 1000;
}

async function logs({ env }, ...args) {
  const sink = openSync('/dev/null', 'w');
  const [code] = await once(spawn(process.execPath, [bin, 'logs', ...args], { env, stdio: [0, sink, 2] }), 'close');
  closeSync(sink);
  if (code !== 0) throw new Error(`logs ${args.join(' ')} ended with ${code}`);
}

/** Runs the jobs in turns, so that the machine's load affects them alike. @returns their median seconds */
async function compare(jobs) {
  const times = jobs.map(() => []);
  for (let i = 0; i < runs; i++) for (const [n, job] of jobs.entries()) times[n].push(await seconds(job));
  return times.map(median);
}

async function speed(cluster, url) {
  const [download, start, text, json] = await compare([
    async () => finished((await once(get(url), 'response'))[0].resume()),
    () => logs(cluster, '/small'),
    () => logs(cluster, '/medium'),
    () => logs(cluster, '/medium', '--json'),
  ]);
  cluster.report('download of 20 MB', download, 's');
  cluster.report("logs of 1 kB (the CLI's start)", start, 's');
  cluster.report('logs of 20 MB, lines of 100 bytes', text, 's');
  cluster.report("(logs of 20 MB - the CLI's start) / download", (text - start) / download, '', 'at most 2');
  cluster.report('the same with --json', (json - start) / download, '');
}

async function tails(cluster) {
  const tail = (app) => () => logs(cluster, app, '--tail', '3');
  const [small, large] = await compare([tail('/small'), tail('/large')]);
  cluster.report('--tail 3: 200 MB / 1 kB', large / small, '', 'about 1');
  // Paced, so that the benchmark can't fill the disk.
  await cluster.addApp({ id: 'fast', cmd: 'while :; do yes | head -c 5000000; sleep 0.1; done' });
  const [quiet, fast] = await compare([tail('/small'), tail('/fast')]);
  cluster.report('--tail 3: a task that writes up to 50 MB/s / 1 kB', fast / quiet, '', 'about 1');
}

/** The peak of the resident memory in MB, while a reader takes at most about 30 MB a second. */
async function peakMemory({ env }, app) {
  const child = spawn(process.execPath, [bin, 'logs', app], { env, stdio: [0, 'pipe', 2] });
  let [peak, bytes] = [0, 0];
  for await (const chunk of child.stdout) {
    bytes += chunk.length;
    if (bytes < 1e6) continue;
    bytes = 0;
    try {
      peak = Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))[1]) / 1024;
    } catch {
      // It has ended.
    }
    await sleep(30);
  }
  return peak;
}

/** The heap takes some 100 MB of output to reach its final size, so the ratio is above 1. */
async function memory(cluster) {
  const medium = await peakMemory(cluster, '/medium');
  const large = await peakMemory(cluster, '/large');
  cluster.report('memory, 200 MB into a slow pipe', large, 'MB');
  cluster.report('memory, 200 MB / 20 MB', large / medium, '');
}
