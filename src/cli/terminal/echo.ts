import { spawnSync } from 'node:child_process';
import { isatty } from 'node:tty';

/**
 * Turns the terminal's echo of typed keys on or off. Node.js only offers the raw mode, which would disable Ctrl-C and
 * Ctrl-Z too. Node.js restores the mode when it exits, and so does an interactive shell after a job was killed or stopped.
 */
export function setEcho(isOn: boolean): void {
  if (!isatty(0)) return;
  // If the job has just gone to the background, SIGTTOU would stop it.
  const script = `trap '' TTOU; stty ${isOn ? 'echo' : '-echo'}`;
  spawnSync('/bin/sh', ['-c', script], { stdio: [0, 'ignore', 'ignore'], timeout: 2000 });
}
