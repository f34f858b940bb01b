// How things are measured: whole commands from a shell's point of view, medians over several runs.

import { spawn } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const bin = fileURLToPath(new URL('../../bin/devcluster.js', import.meta.url));

/** Lists this version's program, and that of another built checkout if one is given. */
export const listPrograms = (checkout) => [bin, ...(checkout ? [`${realpathSync(checkout)}/bin/devcluster.js`] : [])];

/** Runs a program to its end; seconds it took and what it wrote. Throws when it fails. */
export function run(command, args, options = {}) {
  return new Promise((resolve, reject) => {
    const started = performance.now();
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], ...options });
    const out = [];
    const err = [];
    child.stdout.on('data', (chunk) => out.push(chunk));
    child.stderr.on('data', (chunk) => err.push(chunk));
    child.once('error', reject);
    child.once('close', (code) => {
      const seconds = (performance.now() - started) / 1000;
      if (code === 0)
        resolve({ seconds, stdout: Buffer.concat(out).toString(), stderr: Buffer.concat(err).toString() });
      else
        reject(
          new Error(`${command} ${args.join(' ')} ended with ${code}: ${Buffer.concat(err)}${Buffer.concat(out)}`),
        );
    });
  });
}

export const devcluster = (env, ...args) => run(process.execPath, [bin, ...args], { env: { ...process.env, ...env } });

export async function commitAll(folder) {
  const git = (...args) => run('git', ['-C', folder, '-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args]);
  for (const args of [['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'first']]) await git(...args);
}

export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

/** Formats a single figure, or a list of runs as their median, range and count. */
export function formatFigure(figure, unit) {
  const round = (value) => value.toFixed(value < 10 ? 3 : 1);
  if (!Array.isArray(figure)) return `${round(figure)} ${unit}`.trimEnd();
  const range = `${round(Math.min(...figure))} to ${round(Math.max(...figure))}`;
  return `${formatFigure(median(figure), unit)} (${range}, n=${figure.length})`;
}

/** Proportional set size of a process in MiB (Linux). */
export function pss(pid) {
  return Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))[1]) / 1024;
}

/** CPU seconds a process has used (Linux; 100 ticks a second). */
export function cpuSeconds(pid) {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Asks until the answer satisfies; the pause is short against what is measured. */
export async function until(ask, satisfied, pauseMs = 20, limitMs = 120_000) {
  const deadline = performance.now() + limitMs;
  for (;;) {
    const answer = await ask().catch(() => undefined);
    if (answer !== undefined && satisfied(answer)) return answer;
    if (performance.now() > deadline) throw new Error('what is measured did not happen in time');
    await sleep(pauseMs);
  }
}
