// Types a page's commands into a terminal, and checks what remains on its screen.
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, vi } from 'vitest';
import { valueOr } from '#support/errors';
import { processesNaming } from '../../integration/workspace.ts';
import { deadlineMs } from '../../support/deadline.ts';
import { openTerminal } from '../../support/terminal.ts';
import { compareOutput, substituteValues } from './output.ts';
import type { CommandStep, PageOptions, Step } from './page.ts';
import type { ProjectFolder } from './project.ts';

/** The pages show these ports in the load balancer's URLs and in the apps' own URLs. */
const shownPorts = { balancer: '.localhost:24187', app: '.localhost:30287' };

/** Each attempt reads a whole screen or runs a command, so attempts are less frequent than those of `eventually`. */
const repeatUntilPassed = (check: () => Promise<void>) => vi.waitFor(check, { timeout: deadlineMs, interval: 200 });

/**
 * Returns a function that runs one command of a page, in a shell of its own that starts in the project's folder.
 * After a command of the form `NAME=$(…)`, the later commands have that variable. After one that ends in `&& cd FOLDER`,
 * they start in that folder.
 */
export function createReader(project: ProjectFolder, options: PageOptions, upOutput: string) {
  const { cluster, home } = project;
  let { folder } = project;
  const environment = { ...project.environment };
  const values = new Map<string, string>();
  for (const [, host = '', port = ''] of upOutput.matchAll(/http:\/\/(\S+)(\.localhost:\d+)/g))
    values.set(host.includes('example.com') ? shownPorts.balancer : shownPorts.app, port);

  function startCommand(command: string) {
    const line = substituteValues(project.useStandIns(command), values).replaceAll(
      '.notes.localhost',
      `.${cluster}.localhost`,
    );
    // The window is so wide that no line wraps, whatever the lengths of the names in it.
    const terminal = openTerminal(['bash', '-c', line], { cwd: folder, env: environment, columns: 240, rows: 60 });
    const readScreen = async () =>
      (await terminal.screen.read()).replaceAll(home, '/home/anna').replaceAll(cluster, 'notes');
    return { terminal, readScreen };
  }

  function checkOutput({ command, shown }: CommandStep, output: string): void {
    const { missing, values: found } = compareOutput(shown, output);
    if (missing.length > 0) throw new Error(`$ ${command}\n${output}\n\nThe output lacks:\n${missing.join('\n')}`);
    for (const [shownValue, actual] of found) values.set(shownValue, actual);
  }

  async function runToEnd(step: CommandStep): Promise<void> {
    const { terminal, readScreen } = startCommand(step.command);
    const code = await replyToPrompts(step, terminal.type, readScreen)
      .then(() => terminal.ended)
      .finally(terminal.kill);
    const output = await readScreen();
    const mustFail = /^error: /m.test(step.shown);
    if (mustFail !== (code !== 0)) throw new Error(`$ ${step.command}\n${output}\n\nThe command exited with ${code}.`);
    checkOutput(step, output);
    folder = resolve(folder, /&& cd (\S+)\s*$/.exec(step.command)?.[1] ?? '.');
  }

  async function replyToPrompts(step: CommandStep, type: (keys: string) => void, readScreen: () => Promise<string>) {
    for (const [text, question, reply] of options.prompts ?? []) {
      if (!step.command.includes(text)) continue;
      await repeatUntilPassed(async () => expect(await readScreen()).toContain(question));
      type(`${reply}\r`);
    }
  }

  async function runUntilShown(step: CommandStep): Promise<void> {
    const { terminal, readScreen } = startCommand(step.command);
    try {
      await options.whileRunning?.(step, readScreen, project);
      await repeatUntilPassed(async () => checkOutput(step, await readScreen()));
      // `intercept` leaves Ctrl-C to the command after `--`, which it starts a moment after its last line.
      const [, child] = project.useStandIns(step.command).trim().split(' -- ');
      if (child) await expect.poll(() => listCommandLines(home)).toContain(child);
    } finally {
      terminal.type('\u0003');
      await terminal.ended;
    }
  }

  async function assignVariable(name: string, assignment: string): Promise<void> {
    const file = join(home, 'variable');
    await runToEnd({ command: `${assignment} && printf %s "$${name}" > '${file}'`, shown: '' });
    environment[name] = readFileSync(file, 'utf8');
  }

  return (step: CommandStep): Promise<void> => {
    const [, assignment, name] = /^((\w+)=\$\(.*\))(\s+#.*)?\s*$/.exec(step.command) ?? [];
    if (assignment && name) return assignVariable(name, assignment);
    if (isListed(step, options.interrupted)) return runUntilShown(step);
    return isListed(step, options.repeated) ? repeatUntilPassed(() => runToEnd(step)) : runToEnd(step);
  };
}

/** Writes a page's files and runs its commands. The page goes on after a failure, so that one run reports all stale output. */
export async function followSteps(
  project: ProjectFolder,
  steps: readonly Step[],
  runCommand: (step: CommandStep) => Promise<void>,
): Promise<void> {
  for (const step of steps) {
    if ('content' in step) project.writeFile(step.path, step.content);
    else if ('excerpt' in step) project.editFile(step.path, step.excerpt);
    else await runCommand(step).catch((error: Error) => expect.soft(false, error.message).toBe(true));
  }
}

/** Lists the command lines of the reader's processes. */
function listCommandLines(home: string): string[] {
  const read = (pid: number) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
  return processesNaming(home).map((pid) => valueOr(() => read(pid), ''));
}

function isListed({ command }: CommandStep, texts: readonly string[] = []): boolean {
  return texts.some((text) => command.includes(text));
}
