import { spawnSync } from 'node:child_process';
import { isatty } from 'node:tty';
import { publishIgnoredError } from '#support/ignored-errors';

/**
 * Turns the terminal's echo of typed keys on or off, and with it the wait for Enter. Node.js only offers the raw mode,
 * which would disable Ctrl-C and Ctrl-Z too. Node.js restores the mode when it exits, and so does an interactive shell after a job was killed or stopped.
 */
export function setEcho(isOn: boolean): void {
  if (!isatty(0)) return;
  // If the job has just gone to the background, SIGTTOU would stop it.
  const script = `trap '' TTOU; stty ${isOn ? 'echo icanon' : '-echo -icanon min 1'}`;
  spawnSync('/bin/sh', ['-c', script], { stdio: [0, 'ignore', 'ignore'], timeout: 2000 });
}

/** Passes on each key, or all of a pasted text at once. @returns a function that stops reading */
export function readKeys(listener: (key: string) => void): () => void {
  const onData = (data: Buffer) => listener(data.toString());
  // A terminal that is closed fails the read, and ends the command with SIGHUP.
  process.stdin.on('data', onData).on('error', publishIgnoredError).resume();
  return () => void process.stdin.off('data', onData).off('error', publishIgnoredError).pause();
}
