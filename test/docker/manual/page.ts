// Turns a page of the manual into the steps that its reader takes.
import { readFileSync } from 'node:fs';
import { findPage, parseTranscript } from '../../support/manual.ts';
import type { ProjectFolder } from './project.ts';

/** What a file in manual-pages/ says about the page of the same name. */
export interface PageOptions {
  /** The blocks that can't run here, each with a text that no other block has, and the reason. */
  notRun?: readonly (readonly [text: string, reason: string])[];
  /** Texts of the commands that go on until Ctrl-C, which the test presses once the shown output has appeared. */
  interrupted?: readonly string[];
  /** Does what the page's text tells its reader to do while such a command runs. */
  whileRunning?(step: CommandStep, readScreen: () => Promise<string>, project: ProjectFolder): Promise<void>;
  /** Texts of the commands whose output a reader only sees after a moment. The test repeats them until it matches. */
  repeated?: readonly string[];
  /** The questions that commands ask, each with a text of its command and the line that the reader types. */
  prompts?: readonly (readonly [text: string, question: string, reply: string])[];
  /** Whether a command runs as another user, which only root can arrange without a password. */
  needsRoot?: boolean;
}

export interface FileStep {
  path: string;
  content: string;
}

export interface ExcerptStep {
  path: string;
  excerpt: string;
}

export interface CommandStep {
  command: string;
  shown: string;
}

export type Step = FileStep | ExcerptStep | CommandStep;

const blockPattern =
  /^(?:(?<partOf>Part of )?\*\*`(?<path>[^`\n]+)`\*\*\n+)?```(?<language>.*)\n(?<content>[\s\S]*?)^```$/gm;

function parseBlock({ partOf, path, language, content = '' }: Record<string, string | undefined>): Step[] {
  if (path !== undefined) return [partOf ? { path, excerpt: content } : { path, content }];
  const joined = content.replaceAll('\\\n', '');
  if (language === 'console') return parseTranscript(joined);
  if (language !== 'sh') return [];
  return joined
    .split('\n')
    .filter((line) => !/^\s*(#|$)/.test(line))
    .map((command) => ({ command, shown: '' }));
}

/** Lists the files to write and the commands to run, in the order of the page. */
export function readSteps(page: string, { notRun = [] }: PageOptions): Step[] {
  const markdown = readFileSync(new URL(`../../../${findPage(page)}`, import.meta.url), 'utf8');
  const blocks = [...markdown.matchAll(blockPattern)];
  const skippedBlocks = notRun.map(([text]) => {
    const found = blocks.filter(([block]) => block.includes(text));
    if (found.length !== 1) throw new Error(`${page}.md has ${found.length} blocks with '${text}', instead of one`);
    return found[0];
  });
  return blocks.filter((block) => !skippedBlocks.includes(block)).flatMap(({ groups = {} }) => parseBlock(groups));
}

/**
 * Returns a file's content with the lines that an excerpt marks with `# add this line`.
 * @throws Error if the excerpt's other lines aren't consecutive lines of the file
 */
export function applyExcerpt(content: string, excerpt: string): string {
  const existing = excerpt.replace(/^.*# add this line\n/gm, '');
  const start = `\n${content}`.indexOf(`\n${existing}`);
  if (start === -1) throw new Error(`The file lacks these lines:\n${existing}`);
  return content.slice(0, start) + excerpt + content.slice(start + existing.length);
}
