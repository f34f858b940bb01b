/** Lays out the help of a command or an action for the terminal. It is only loaded when the user asks for that help. */

import { join } from 'node:path';
import { Help } from 'commander';
import { verbatim } from '#support/command-lines';
import { chooseHelpWidth, wrapParagraphs } from '../parsing/help-layout.ts';
import { globalOptions, type HelpRequest } from '../parsing/parse.ts';
import type { OptionSpec } from '../table/spec.ts';
import { buildHelpPage, formatExamples, type HelpItem, toHelpItem } from './help-page.ts';

const helpOption: OptionSpec = { flags: '-h, --help', summary: 'show help' };

/**
 * @param columns the width of the terminal; Infinity for a pipe
 * @param manualFolder the folder of the manual's pages
 */
export function formatCommandHelp({ command, action }: HelpRequest, columns: number, manualFolder: string): string {
  const width = chooseHelpWidth(columns);
  const help = buildHelpPage(command, action);
  const wrap = (text: string) => wrapParagraphs(text, width);
  const actionHint = verbatim`\`devcluster ${command.name} ACTION --help\` shows an action's arguments and options.`;
  const adaptSummary = (option: OptionSpec) =>
    help.yesSummary && option.flags.endsWith('--yes') ? { ...option, summary: help.yesSummary } : option;
  const sections = [
    verbatim`Usage: devcluster ${help.usage}`,
    wrap(help.description),
    `Examples:\n${formatExamples(help.examples, '  ', width)}`,
    ...(help.notes ?? []).map(wrap),
    ...formatList('Actions:', help.actions, width),
    ...(help.actions.length > 1 ? [wrap(actionHint)] : []),
    ...formatList('Arguments:', help.arguments, width),
    ...formatList('Options:', help.options.map(toHelpItem), width),
    ...formatList('Global options:', [...globalOptions.map(adaptSummary), helpOption].map(toHelpItem), width),
    `Read more in the manual:\n  ${join(manualFolder, help.page)}`,
  ];
  return `${sections.join('\n\n')}\n`;
}

/** Formats the items in two columns, as Commander does in the program's help. An empty list has no section. */
function formatList(heading: string, items: readonly HelpItem[], width: number): string[] {
  if (items.length === 0) return [];
  const layout = Object.assign(new Help(), { helpWidth: width, minWidthToWrap: 20, boxWrap: wrapParagraphs });
  const termWidth = Math.max(...items.map(({ term }) => term.length));
  const lines = items.map(({ term, summary }) => layout.formatItem(term, termWidth, summary, layout));
  return [[heading, ...lines].join('\n')];
}
