import { expect, it } from 'vitest';
import { commands } from '../../../../src/cli/commands.ts';
import { commandReference } from '../../../../src/cli/help/cli-docs.ts';

it('has no text in commands.md that Markdown would take for an HTML tag', () => {
  const prose = commandReference(commands, String).replace(/```.*?```|`.*?`|<!--.*?-->/gs, '');
  expect(prose).toContain('dev-\\<user>');
  expect(prose.match(/(?<!\\)<\w+/g)).toBeNull();
});
