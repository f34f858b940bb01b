import { describe, expect, it } from 'vitest';
import { commands } from '../../../src/cli/commands.ts';
import { commandReference } from '../../../src/cli/parsing/cli-docs.ts';
import { parseArguments } from '../../../src/cli/parsing/parse.ts';

describe('help', () => {
  it('fits a terminal of 80 columns, but for lines to be copied', () => {
    const request = parseArguments(['--help'], commands);
    const lines = request.kind === 'text' ? request.text.split('\n') : [];
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
    for (const { name } of commands) {
      const help = parseArguments([name, '--help'], commands);
      const text = help.kind === 'text' ? help.text : '';
      expect(
        text.split('\n').filter((line) => line.length > 120),
        name,
      ).toEqual([]);
    }
  });

  it.each(commands)('has examples of $name that the parser accepts', ({ name, examples }) => {
    const help = parseArguments([name, '--help'], commands);
    const namedCommands = Object.values(examples).map((example) => {
      expect(help.kind === 'text' && help.text).toContain(example);
      const request = parseArguments(readArguments(example), commands);
      expect(request.kind, example).toBe('command');
      return request.kind === 'command' && request.command.name;
    });
    expect(namedCommands).toContain(name);
  });
});

/** Returns the words that a shell would pass to devcluster, without pipes and redirections. */
function readArguments(example: string): string[] {
  const [, line = ''] = /(?:^|\| |\()devcluster (.*?)(?:\)| [|<>] |$)/.exec(example) ?? [];
  return (line.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ''));
}

it('has no text in commands.md that Markdown would take for an HTML tag', () => {
  const prose = commandReference(commands).replace(/```.*?```|`.*?`|<!--.*?-->/gs, '');
  expect(prose).toContain('dev-\\<user>');
  expect(prose.match(/(?<!\\)<\w+/g)).toBeNull();
});
