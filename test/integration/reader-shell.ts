import { spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import { deadlineMs } from '../support/deadline.ts';
import { commandsOf, findMissingLines, parseTranscript } from '../support/manual.ts';
import { withoutEscapes } from '../support/terminal.ts';
import { bin, type Workspace } from './workspace.ts';

/** If npx doesn't find this devcluster, it must not download another, and curl must not ask a proxy for local apps. */
const offline = {
  npm_config_offline: 'true',
  npm_config_update_notifier: 'false',
  npm_config_progress: 'false',
  no_proxy: '*',
};

/** Stands in for a global installation. */
const installed = `devcluster() { '${process.execPath}' '${bin}' "$@"; };`;

/** npx takes several times the CPU of most commands, so only a few tests go through it. */
const quickNpx = 'npx() { [ "$1" = devcluster ] && "$@"; };';

/** Runs its arguments on a pseudo-terminal without a size, on which nothing is redrawn or wrapped. */
const inTerminal = [
  'python3',
  '-c',
  'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))',
];

/** Opens the shell in which a reader of the manual types its commands. */
export function openReaderShell(workspace: Workspace, { cwd = workspace.folder, realNpx = false } = {}) {
  /** What the replayed commands have printed. */
  let printed = '';
  const run = (line: string, { fails = false, prefix = [] as string[] } = {}) => {
    const script = `exec 2>&1 </dev/null; ${installed} ${realNpx ? '' : quickNpx} ${line}`;
    const [program = '', ...args] = [...prefix, 'sh', '-c', script];
    const { status, stdout } = spawnSync(program, args, {
      cwd,
      env: { ...workspace.environment, ...offline },
      encoding: 'utf8',
      timeout: deadlineMs,
    });
    expect(status, `${line}\n${stdout}`).toBe(fails ? 7 : 0);
    return stdout;
  };
  /** A reader copies an app's URL from the output, where the cluster's name and the port differ from the page's. */
  const useOwnUrls = (command: string) =>
    command.replace(/(http:\/\/[\w.-]+\.)[\w-]+\.localhost:\d+/g, (url, start: string) => {
      const ownUrl = printed.match(/http:\/\/[\w.-]+\.localhost:\d+/g)?.find((each) => each.startsWith(start));
      expect(ownUrl, `no command has printed ${url}`).toBeDefined();
      return ownUrl!;
    });
  return {
    run,
    useOwnUrls,
    /** Runs the commands of a block, which must succeed; returns a lookup of their output by a part of the command. */
    follow(lines: string) {
      const outputs = commandsOf(lines).map((command) => ({ command, output: run(command) }));
      return (part: string) => outputs.find(({ command }) => command.includes(part))?.output;
    },
    /** Runs a transcript's commands in a terminal, and checks what they print. One that shows an error must exit as a failed deployment. */
    replay(transcript: string) {
      for (const { command, shown } of parseTranscript(transcript)) {
        const output = withoutEscapes(run(useOwnUrls(command), { fails: /^error: /m.test(shown), prefix: inTerminal }));
        printed += output;
        expect(findMissingLines(shown, output), `${command}\n${output}`).toEqual([]);
      }
    },
  };
}
