/**
 * Explains why a health check has failed. Like an upstream executor, the agent only writes this to the task's `stderr`.
 */

import { noteMarkers } from '#protocols/devcluster/markers';
import { checkFailurePrefix } from '#protocols/mesos/files';
import { cutLine } from '#support/text/cut-line';
import { summarizeEnd } from '#support/text/error-line';
import { appendToSandboxStderr } from '../sandbox/folders.ts';
import type { TaskProbeResult } from './probe.ts';

const maxLineLength = 200;

/** Returns the rest of a sentence that begins with "the health check", or undefined for a healthy result. */
export function describeProbeFailure(result: TaskProbeResult): string | undefined {
  switch (result.kind) {
    case 'command': {
      if (result.exitCode === 0) return undefined;
      const lines = result.output.split(/[\r\n]/).filter((each) => each.trim() !== '');
      const line = summarizeEnd(lines)?.error ?? lines.at(-1);
      return `${noteMarkers.checkExit} ${result.exitCode}${line ? `: ${cutLine(line, maxLineLength)}` : ''}`;
    }
    case 'http':
      return result.statusCode >= 200 && result.statusCode < 400
        ? undefined
        : `${noteMarkers.checkStatus} ${result.statusCode}`;
    case 'tcp':
      return result.connected ? undefined : "couldn't connect";
  }
}

/** @returns a function that writes a failure to the task's `stderr`, unless it repeats the last one */
export function createFailureLogger(sandbox: string): (failure: string | undefined) => void {
  let last: string | undefined;
  return (failure) => {
    if (failure === undefined || failure === last) return;
    last = failure;
    void appendToSandboxStderr(sandbox, checkFailurePrefix + failure);
  };
}
