import { execFile } from 'node:child_process';
import { expect } from 'vitest';
import type { Result } from './shell.ts';
import { bin, type Workspace } from './workspace.ts';

/** Runs the last command line in a message, as a shell would. */
export async function followHint(workspace: Workspace, message: string): Promise<Result> {
  const [, line] = [...message.matchAll(/`(?:\S*devcluster(?:\.js)?|'[^'`]*devcluster\.js') ([^`]+)`/g)].at(-1) ?? [];
  expect(line, message).toBeDefined();
  const options = { cwd: workspace.folder, env: workspace.environment };
  return new Promise((resolve) =>
    execFile('sh', ['-c', `"$0" "$1" ${line}`, process.execPath, bin], options, (error, stdout, stderr) =>
      resolve({ code: Number(error?.code ?? 0), stdout, stderr }),
    ),
  );
}
