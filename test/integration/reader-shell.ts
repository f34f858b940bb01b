import { spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import { commandsOf, findMissingLines, parseTranscript } from '../support/manual.ts';
import { bin, type Workspace } from './workspace.ts';

/** If npx doesn't find this devcluster, it must not download another, and curl must not ask a proxy for local apps. */
const offline = { npm_config_offline: 'true', npm_config_update_notifier: 'false', no_proxy: '*' };

/** Stands in for a global installation. */
const installed = `devcluster() { '${process.execPath}' '${bin}' "$@"; };`;

/** npx takes several times the CPU of most commands, so only a few tests go through it. */
const quickNpx = 'npx() { [ "$1" = devcluster ] && "$@"; };';

/** Opens the shell in which a reader of the manual types its commands. */
export function openReaderShell(workspace: Workspace, { cwd = workspace.folder, realNpx = false } = {}) {
  const run = (line: string, { fails = false } = {}) => {
    const { status, stdout } = spawnSync('sh', ['-c', `exec 2>&1; ${installed} ${realNpx ? '' : quickNpx} ${line}`], {
      cwd,
      env: { ...workspace.environment, ...offline },
      encoding: 'utf8',
      timeout: 120_000,
    });
    expect(status, `${line}\n${stdout}`).toBe(fails ? 7 : 0);
    return stdout;
  };
  return {
    run,
    /** Runs the commands of a block, which must succeed; returns a lookup of their output by a part of the command. */
    follow(lines: string) {
      const outputs = commandsOf(lines).map((command) => ({ command, output: run(command) }));
      return (part: string) => outputs.find(({ command }) => command.includes(part))?.output;
    },
    /** Runs a transcript's commands, and checks what they print. One that shows an error must exit as a failed deployment. */
    replay(transcript: string) {
      for (const { command, shown } of parseTranscript(transcript)) {
        const output = run(command, { fails: /^error: /m.test(shown) });
        expect(findMissingLines(shown, output), `${command}\n${output}`).toEqual([]);
      }
    },
  };
}
