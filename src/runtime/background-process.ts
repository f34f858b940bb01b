// Starts and ends the small programs that serve a cluster on this machine between commands.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '#support/async/retry';
import { packageRoot } from '#support/package/package-root';
import { bootId, identifyProcess, isAlive, signalProcess } from '#support/processes/process';
import { spawnDetached } from '#support/processes/spawn-detached';
import { type BackgroundProgram, readLiveState } from './background-state.ts';

export const pollMs = 20;

/** Starts a program, which reads `spec` from its stdin. */
export function launchInBackground(
  program: BackgroundProgram,
  spec: { stateFile: string },
  initialState: object,
): void {
  const child = spawnDetached(process.execPath, ['--v8-pool-size=1', join(packageRoot(), 'dist', `${program}.cjs`)], {
    cwd: '/',
    stdio: ['pipe', 'ignore', 'ignore'],
    // A job's other variables may contain secrets.
    env: { PATH: process.env.PATH, NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS },
  });
  child.on('error', () => {}).unref();
  const identity = child.pid === undefined ? undefined : identifyProcess(child.pid);
  if (!identity) return;
  try {
    // The process waits for its settings, so it can't have written its own state yet.
    writeFileSync(spec.stateFile, JSON.stringify({ ...identity, boot: bootId(), ...initialState }), { mode: 0o600 });
  } catch (error) {
    child.kill();
    throw error;
  }
  child.stdin?.on('error', () => {}).end(JSON.stringify(spec));
}

/** Ends the process of a state file, if it runs, and waits until its ports are free. */
export async function endBackgroundProcess(stateFile: string): Promise<void> {
  const state = readLiveState(stateFile);
  if (state && signalProcess(state, 'SIGKILL')) while (isAlive(state)) await sleep(pollMs);
  rmSync(stateFile, { force: true });
}
