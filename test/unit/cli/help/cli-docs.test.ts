import { expect, it } from 'vitest';
import { commands } from '../../../../src/cli/commands.ts';
import { commandReference } from '../../../../src/cli/help/cli-docs.ts';
import { buildHelpPage, longNameOf, toHelpItem } from '../../../../src/cli/help/help-page.ts';

it('has no text in commands.md that Markdown would take for an HTML tag', () => {
  const prose = commandReference(commands, String).replace(/```.*?```|`.*?`|<!--.*?-->/gs, '');
  expect(prose).toContain('dev-\\<user>');
  expect(prose.match(/(?<!\\)<\w+/g)).toBeNull();
});

it("names each argument and option in its command's section, and explains each option on the page", () => {
  const page = commandReference(commands, String).replace(/\\([<|])/g, '$1');
  const sections = page.replace(/```.*?```/gs, '').split(/^#{3,4} /m);
  const helps = commands.flatMap((command) => {
    const help = buildHelpPage(command);
    return [help, ...help.actions.map(({ term }) => buildHelpPage(command, term))];
  });
  for (const { name, arguments: items, options } of helps) {
    const section = sections.find((text) => text.startsWith(`${name}\n`));
    for (const term of [...items.map((item) => item.term), ...options.map(longNameOf)]) expect(section).toContain(term);
    for (const { term, summary } of options.map(toHelpItem)) expect(page).toContain(`| \`${term}\` | ${summary} |`);
  }
});
