// Runs other programs. Each has a process group of its own, so that Ctrl-C doesn't end it halfway through a change.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';

/** The timeout only ends a program that hangs. It is generous, so that a busy machine doesn't reach it. */
const timeoutMs = 900_000;

/** Resolves to the exit code and the output. The `signal` kills the program with its children. */
async function runProgram(program, args, { input, signal, ...options } = {}) {
  signal?.throwIfAborted();
  const child = spawn(program, args, { ...options, detached: true });
  await once(child, 'spawn');
  const kill = () => killGroup(child.pid);
  const timer = setTimeout(kill, timeoutMs);
  signal?.addEventListener('abort', kill);
  child.stdin.on('error', () => {}).end(input);
  try {
    const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { exitCode: child.exitCode ?? child.signalCode, stdout, stderr };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', kill);
  }
}

function killGroup(pid) {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

/** Resolves to the trimmed standard output of a program that must succeed. */
export async function readOutput(program, args, options) {
  const { exitCode, stdout, stderr } = await runProgram(program, args, options);
  if (exitCode !== 0) throw new Error(`${program} ${args.join(' ')} has ended with ${exitCode}\n${stdout}${stderr}`);
  return stdout.trim();
}

const succeeds = (program, args) =>
  readOutput(program, args).then(
    () => true,
    () => false,
  );

export const hasEngine = () => succeeds('docker', ['version']);
