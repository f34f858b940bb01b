import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { skipped } from './skipped.ts';

export const noFileLimit = skipped(
  spawnSync('prlimit', ['--version']).status === 0,
  'the limit on open files',
  'prlimit is not installed',
);

/** A shell sets the limit and restores it, since this process can't start another one in between. */
const script = `
before=$(prlimit --pid $0 --nofile --output SOFT --noheadings --raw) && prlimit --pid $0 --nofile=3: && echo set
read -r _
prlimit --pid $0 --nofile=$before:
`;

/** Runs `work` while a process can't open any further file or socket. */
export async function atFileLimit<T>(work: () => T | Promise<T>, pid = process.pid): Promise<T> {
  const shell = spawn('/bin/sh', ['-c', script, String(pid)], { stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(shell, 'exit');
  try {
    await once(shell.stdout, 'data');
    return await work();
  } finally {
    shell.stdin.end();
    await exited;
  }
}
