import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { joinTemplate, setCommandAdapter } from '#support/command-lines';
import { commands } from '../../../../src/cli/commands.ts';
import { buildHelpPage, longNameOf } from '../../../../src/cli/help/help-page.ts';
import { parseArguments } from '../../../../src/cli/parsing/parse.ts';
import { runCli } from '../../../../src/cli/run-cli.ts';

it.each(['npx devcluster', '/home/anna/projects/tools/devcluster/bin/devcluster.js'])(
  'wraps the help at 80 columns if the program is called as %s',
  async (programName) => {
    onTestFinished(() => setCommandAdapter(joinTemplate));
    let help = '';
    const stdout = { write: (text: string) => (help += text) };
    const handleInterrupts = () => new AbortController().signal;
    const io = { programName, cwd: '/', env: {}, stdout, stderr: stdout, setCommandAdapter, handleInterrupts };
    await runCli(['--help'], io);
    const introduction = help.slice(help.indexOf('New here?'), help.indexOf('Everyday:'));
    expect(introduction.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(introduction.match(/`.*?`/g)).toEqual([`\`${programName} up\``, `\`${programName} onboard\``]);
  },
);

/** @param columns undefined for a pipe */
async function printHelp(line: string, columns?: number): Promise<string> {
  let help = '';
  const stdout = { write: (text: string) => (help += text), ...(columns && { isTTY: true, columns }) };
  const handleInterrupts = () => new AbortController().signal;
  const io = { programName: 'devcluster', cwd: '/', env: {}, stdout, stderr: stdout, handleInterrupts };
  expect(await runCli(line.split(' '), { ...io, setCommandAdapter() {} })).toBe(0);
  return help;
}

const manualFolder = join(import.meta.dirname, '../../../../docs');

/** The help of each command and of each action, with the words that name it. */
const pages = commands.flatMap((command) => {
  const help = buildHelpPage(command);
  const actions = help.actions.map(({ term }) => buildHelpPage(command, term));
  return [{ ...help, name: command.name }, ...actions];
});

it.each([
  [60, 60],
  [80, 80],
  [90, 90],
  [100, 100],
  [120, 200],
  [80, undefined],
])("fills %i columns with the paragraphs of each command's help if stdout has %s", async (columns, terminalColumns) => {
  for (const { name, description, notes = [] } of pages) {
    const printed = (await printHelp(`${name} --help`, terminalColumns)).trimEnd().split('\n\n');
    for (const paragraph of [description, ...notes]) {
      const lines = printed.find((each) => each.replaceAll('\n', ' ') === paragraph.replaceAll('\n', ' '))?.split('\n');
      expect(lines, paragraph).toBeDefined();
      for (const [i, line] of lines!.slice(0, -1).entries()) {
        const nextWord = /^(`.*?`|\S)+/.exec(lines![i + 1]!)![0];
        expect(line.length, line).toBeLessThanOrEqual(columns);
        expect(`${line} ${nextWord}`.length, line).toBeGreaterThan(columns);
      }
    }
  }
});

it.each(['logs', 'snapshot save'])('explains `%s` before its examples and options', async (name) => {
  expect(await printHelp(`${name} --help`)).toMatch(
    /^Usage: .*?\n\n[A-Z].*?\.\n\nExamples:.*Arguments:.*Options:.*Global options:/s,
  );
});

it.each(pages)('ends the help of `$name` with a page of the manual that exists', async ({ name, page }) => {
  const path = (await printHelp(`${name} --help`)).trimEnd().split('\n').at(-1)!.trim();
  expect(path).toBe(join(manualFolder, page));
  expect(existsSync(path), path).toBe(true);
});

it.each(pages)('has examples of `$name` that the parser accepts', async ({ name, examples }) => {
  const help = await printHelp(`${name} --help`);
  for (const example of Object.values(examples)) {
    expect(help).toContain(example);
    expect(parseArguments(readArguments(example), commands).kind, example).toBe('command');
  }
  expect(Object.values(examples)[0]).toContain(`devcluster ${name}`);
  expect(help.split('\n').filter((line) => line.length > 120 && !line.includes(manualFolder))).toEqual([]);
});

/** Returns the words that a shell would pass to devcluster, without pipes and redirections. */
function readArguments(example: string): string[] {
  const [, line = ''] = /(?:^|\| |\()devcluster (.*?)(?:\)| [|<>] |$)/.exec(example) ?? [];
  return (line.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ''));
}

const commandsWithActions = commands.filter((command) =>
  ['action', 'what'].includes(command.arguments?.[0]?.name ?? ''),
);

it.each(commandsWithActions)(
  'lists every action of `$name`, and explains each option under an action',
  async (command) => {
    const actions = command.arguments![0]!.choices!;
    const list = /\nActions:\n(.*?)\n\n/s.exec(await printHelp(`${command.name} --help`))![1]!;
    expect(list.match(/(?<=^ {2})\S+/gm)).toEqual(actions);
    const explained = actions.flatMap((action) => buildHelpPage(command, action).options);
    const unexplained = (command.options ?? []).filter((option) => !explained.includes(option));
    // `samples` accepts these two, but always acts on the cluster and always cancels running deployments.
    expect(unexplained.map(longNameOf)).toEqual(command.name === 'samples' ? ['--target', '--force'] : []);
  },
);

it.each([
  'snapshot restore --help',
  'snapshot -h restore',
  'snapshot --file save restore -h',
  'help snapshot restore',
  '-c notes help snapshot restore',
])('shows only the arguments and options of the action for `%s`', async (line) => {
  const help = await printHelp(line);
  expect(help).toContain('Usage: devcluster snapshot restore [options] [name]');
  expect(help).toContain('--file <file>');
  expect(help).not.toContain('--force');
});

it.each(['snapshot nonsense --help', 'help snapshot constructor'])(
  "shows the command's help for `%s`",
  async (line) => {
    expect(await printHelp(line)).toBe(await printHelp('snapshot --help'));
  },
);

it.each([
  ['logs', '[app|node|service...]'],
  ['exec', '<app|task|node>'],
  ['stop', '[app|node|service...]'],
])('names what the argument of `%s` takes', async (name, argument) => {
  expect(await printHelp(`${name} --help`)).toContain(`Usage: devcluster ${name} [options] ${argument}`);
});

it("fits the program's help into 80 columns", async () => {
  const lines = (await printHelp('--help')).trimEnd().split('\n');
  expect(lines.slice(0, -1).filter((line) => line.length > 80)).toEqual([]);
});

it("ends the program's help with the path of the manual", async () => {
  const lastLine = (await printHelp('--help')).trimEnd().split('\n').at(-1);
  expect(lastLine?.trim()).toBe(join(manualFolder, 'README.md'));
});

it.each(['-h', '--help'])('says in `%s` that the servers are re-implementations', async (line) => {
  expect(await printHelp(line)).toContain('re-implementations');
});
