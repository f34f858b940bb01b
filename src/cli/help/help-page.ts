/** Joins a command's row with its texts, for both the terminal's help and docs/reference/commands.md. */

import type { CommandName } from '../commands.ts';
import { formatArgument } from '../parsing/parse.ts';
import type { ArgumentSpec, CommandSpec, OptionSpec } from '../table/spec.ts';
import { wrapText } from '../terminal/wrap.ts';
import type { ActionTopic, Explanation, Topic } from './topic.ts';
import { appTopics } from './topics/apps.ts';
import { clusterTopics } from './topics/cluster.ts';
import { dataTopics } from './topics/data.ts';
import { inspectionTopics } from './topics/inspection.ts';
import { setupTopics } from './topics/setup.ts';

const topics: Readonly<Record<string, Topic>> = {
  ...clusterTopics,
  ...appTopics,
  ...inspectionTopics,
  ...dataTopics,
  ...setupTopics,
} satisfies Record<CommandName, Topic>;

/** A line in a list of actions, arguments or options. */
export interface HelpItem {
  term: string;
  summary: string;
}

export interface HelpPage extends Explanation {
  /** The command and its action, such as `snapshot save`. */
  name: string;
  /** The command line's form, without the program's name. */
  usage: string;
  actions: readonly HelpItem[];
  arguments: readonly HelpItem[];
  options: readonly OptionSpec[];
}

/** Builds the help of an action, or of the whole command if it has no action of that name. */
export function buildHelpPage(command: CommandSpec, action?: string): HelpPage {
  const topic = topics[command.name]!;
  if (!('actions' in topic)) {
    const items = (command.arguments ?? []).map(toHelpItem);
    return withUsage({ ...topic, name: command.name, actions: [], arguments: items, options: command.options ?? [] });
  }
  const actions = Object.entries(topic.actions);
  const chosen = actions.find(([name]) => name === action);
  if (chosen) return buildActionPage(command, chosen, topic.page);
  const items = actions.map(([term, { summary }]) => ({ term, summary }));
  // A command with one action has nothing to choose from, so it shows that action's options at once.
  if (actions.length === 1) return { ...buildActionPage(command, actions[0]!, topic.page), actions: items };
  return {
    ...topic,
    name: command.name,
    usage: `${command.name} [options] ${command.arguments?.[0]?.required ? '<action>' : '[action]'}`,
    examples: Object.fromEntries(actions.flatMap(([, { examples }]) => Object.entries(examples).slice(0, 1))),
    actions: items,
    arguments: [],
    options: [],
  };
}

function buildActionPage(command: CommandSpec, [action, topic]: [string, ActionTopic], page: string): HelpPage {
  return withUsage({
    page,
    ...topic,
    name: `${command.name} ${action}`,
    actions: [],
    arguments: Object.entries(topic.arguments ?? {}).map(([term, summary]) => ({ term, summary })),
    options: (command.options ?? []).filter((option) => topic.options?.includes(longNameOf(option))),
  });
}

function withUsage(page: Omit<HelpPage, 'usage'>): HelpPage {
  return { ...page, usage: [page.name, '[options]', ...page.arguments.map(({ term }) => term)].join(' ') };
}

export function longNameOf({ flags }: OptionSpec): string {
  return /--[\w-]+/.exec(flags)![0];
}

/** Returns the line of an argument or an option, which ends with the values that it accepts. */
export function toHelpItem(spec: ArgumentSpec | OptionSpec): HelpItem {
  return {
    term: 'flags' in spec ? spec.flags : formatArgument(spec),
    summary: spec.choices ? `${spec.summary} (choices: ${spec.choices.join(', ')})` : spec.summary,
  };
}

/** Formats each example as a comment and its command line, as in a shell script. */
export function formatExamples(examples: Explanation['examples'], indent = '', width = Infinity): string {
  const toComment = (text: string) => wrapText(text, width - indent.length - 2, 0).replace(/^/gm, `${indent}# `);
  return Object.entries(examples)
    .map(([purpose, line]) => `${toComment(purpose)}\n${indent}${line}`)
    .join('\n\n');
}
