/** Lays out the help. What the program or a command does comes first, and the options that all commands share come last. */

import { type Command, Help, type HelpConfiguration } from 'commander';
import { adaptCommands, verbatim } from '../../support/command-lines.ts';
import type { CommandSpec } from '../table/spec.ts';
import { wrapText } from '../terminal/wrap.ts';

const pipeWidth = 80;

/** Longer lines are hard to read. */
const maxWidth = 120;

/** @param columns the width of the terminal; Infinity for a pipe */
export function createHelpLayout(
  commands: readonly CommandSpec[],
  columns: number,
  manualPath: string,
): HelpConfiguration {
  const width = columns === Infinity ? pipeWidth : Math.min(columns, maxWidth);
  return {
    helpWidth: width,
    minWidthToWrap: 20,
    boxWrap: wrapParagraphs,
    // A line of the help has space for what a command does, but not for its arguments.
    subcommandTerm: (command) => command.name(),
    formatHelp: (command, help) => {
      const sections = listSections(command, help);
      const spec = commands.find(({ name }) => name === command.name());
      const arranged = spec
        ? insertExplanation(sections, spec, width)
        : [...sections, describeFurtherHelp(manualPath, width)];
      return `${arranged.join('\n\n')}\n`;
    },
  };
}

/** Formats each example as a comment and its command line, as in a shell script. */
export function formatExamples(examples: CommandSpec['examples'], indent = '', width = Infinity): string {
  const toComment = (text: string) => wrapText(text, width - indent.length - 2, 0).replace(/^/gm, `${indent}# `);
  return Object.entries(examples)
    .map(([purpose, line]) => `${toComment(purpose)}\n${indent}${line}`)
    .join('\n\n');
}

function wrapParagraphs(text: string, width: number): string {
  return wrapText(adaptCommands(text), width, 0);
}

/** Returns Commander's sections with the options last. By default, they would come before the list of commands. */
function listSections(command: Command, help: Help): string[] {
  const sections = Help.prototype.formatHelp.call(help, command, help).trimEnd().split('\n\n');
  const isAboutOptions = (section: string) => /^[\w ]*options:\n/i.test(section);
  const isGlobal = (section: string) => section.startsWith('Global options:');
  const rankOf = (section: string) => Number(isAboutOptions(section)) + Number(isGlobal(section));
  return sections.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Puts a command's details and examples after the first two sections, which are its usage and its summary. */
function insertExplanation(sections: readonly string[], { details, examples }: CommandSpec, width: number): string[] {
  const paragraphs = (details?.split('\n\n') ?? []).map((text) => wrapParagraphs(text.replaceAll('\n', ' '), width));
  return sections.toSpliced(2, 0, ...paragraphs, `Examples:\n${formatExamples(examples, '  ', width)}`);
}

function describeFurtherHelp(manualPath: string, width: number): string {
  const text = verbatim("`devcluster up --help` shows a command's options and examples. The manual begins at:");
  return `${wrapParagraphs(text, width)}\n  ${manualPath}`;
}
