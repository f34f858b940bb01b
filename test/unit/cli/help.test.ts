import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { commands } from '../../../src/cli/commands.ts';
import { runCli } from '../../../src/cli/run-cli.ts';
import { joinTemplate, setCommandAdapter } from '../../../src/support/command-lines.ts';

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
async function printHelp(command: string, columns?: number): Promise<string> {
  let help = '';
  const stdout = { write: (text: string) => (help += text), ...(columns && { isTTY: true, columns }) };
  const handleInterrupts = () => new AbortController().signal;
  const io = { programName: 'devcluster', cwd: '/', env: {}, stdout, stderr: stdout, handleInterrupts };
  await runCli([command, '--help'], { ...io, setCommandAdapter() {} });
  return help;
}

const explainedCommands = commands.flatMap(({ name, details }) => (details ? [{ name, details }] : []));

it.each([
  [60, 60],
  [80, 80],
  [90, 90],
  [100, 100],
  [120, 200],
  [80, undefined],
])("fills %i columns with the paragraphs of each command's help if stdout has %s", async (columns, terminalColumns) => {
  for (const { name, details } of explainedCommands) {
    const printed = (await printHelp(name, terminalColumns)).trimEnd().split('\n\n');
    for (const paragraph of details.split('\n\n')) {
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

it.each([
  ['logs', 'Name apps'],
  ['job', 'The output is streamed'],
])('explains `%s` before its options, and lists the global options last', async (name, explanation) => {
  const help = await printHelp(name);
  expect(help).toMatch(new RegExp(`${explanation}.*Examples:.*Arguments:.*Options:.*Global options:`, 's'));
  expect(help.split('\n\n').at(-1)).toMatch(/^Global options:/);
});

it.each([
  ['logs', '[app|node|service...]'],
  ['exec', '<app|task|node>'],
  ['stop', '[app|node|service]'],
])('names what the argument of `%s` takes', async (name, argument) => {
  expect(await printHelp(name)).toContain(`Usage: devcluster ${name} [options] ${argument}`);
});

it("ends the program's help with the path of the manual", async () => {
  const lastLine = (await printHelp('--help')).trimEnd().split('\n').at(-1);
  expect(lastLine?.trim()).toBe(join(import.meta.dirname, '../../../docs/README.md'));
});
