// A user who types command lines in a terminal, with devcluster on the PATH.
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { deadlineMs } from '../support/deadline.ts';
import { fetchLocalStatus } from '../support/local-urls.ts';
import { countMessage } from '../support/screen.ts';
import { openTerminal, type Terminal } from '../support/terminal.ts';
import { bin, type Workspace } from './workspace.ts';

export function createTypist(workspace: Workspace, { columns = 80, cwd = workspace.folder } = {}) {
  const programs = mkdtempSync(join(workspace.folder, 'bin-'));
  symlinkSync(bin, join(programs, 'devcluster'));
  symlinkSync(process.execPath, join(programs, 'node'));
  for (const browser of ['open', 'xdg-open']) writeFileSync(join(programs, browser), '#!/bin/sh\n', { mode: 0o755 });
  const env = { ...workspace.environment, NO_COLOR: undefined, PATH: `${programs}:${process.env.PATH}` };
  const start = (line: string): Terminal => {
    const terminal = openTerminal(['sh', '-c', line], { cwd, env, columns, rows: 40 });
    onTestFinished(terminal.kill);
    return terminal;
  };
  /** Waits for the command's end, checks its exit code and the screen, and returns the screen's text. */
  const finish = async (terminal: Terminal, exitCode = 0) => {
    const code = await terminal.ended;
    const text = await terminal.screen.read();
    // Setting this variable to a file collects the screens, so that a person can look through them.
    if (process.env.DEVCLUSTER_TEST_SCREENS) appendScreen(process.env.DEVCLUSTER_TEST_SCREENS, columns, text);
    expect(code, text).toBe(exitCode);
    await terminal.screen.expectTidy();
    return text;
  };
  return {
    start,
    finish,
    run: (line: string, exitCode = 0) => finish(start(line), exitCode),
    /** Runs a line twice, and checks that each warning, error and hint that a pipe gets is on the screen once. */
    async compareWithPipe(line: string, exitCode: number) {
      const options = { cwd, env, encoding: 'utf8', timeout: deadlineMs } as const;
      const { stdout: piped, error } = spawnSync('sh', ['-c', `exec 2>&1; ${line}`], options);
      expect(error, `${line}\n${piped}`).toBeUndefined();
      const messages = piped.split('\n').filter((each) => /^(warning|error|hint): /.test(each));
      expect(messages, piped).not.toEqual([]);
      const text = await finish(start(line), exitCode);
      for (const message of messages) expect(countMessage(text, message), `${message}\n${text}`).toBe(1);
      return text;
    },
  };
}

function appendScreen(file: string, columns: number, text: string): void {
  appendFileSync(file, `${`-- ${expect.getState().currentTestName} `.slice(-columns).padEnd(columns, '-')}\n${text}\n`);
}

/** Checks that a screen has URLs of apps, and that each of them answers. @returns the URLs */
export async function expectUrlsToAnswer(workspace: Workspace, text: string): Promise<string[]> {
  const urls = text.match(/http:\/\/\S+\.localhost:\d+\S*/g) ?? [];
  expect(urls, text).not.toEqual([]);
  for (const url of urls) expect(await fetchLocalStatus(workspace, url), url).toBe(200);
  return urls;
}
