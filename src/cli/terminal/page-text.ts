import type { Style } from '../spec.ts';

/** Formats a Markdown page for a terminal: removes its markup, and wraps paragraphs to the terminal's width. */
export function formatPage(page: string, columns: number, { bold }: Pick<Style, 'bold'>): string {
  const blocks = page.split(/\n{2,}/).map((block) => {
    if (block.startsWith('#')) return bold(block.replace(/^#+ */, ''));
    // Code, tables and lists are left unchanged.
    return /^(?: {4}|\||```|[-*] |\d+\. )/.test(block) ? block : wrapParagraph(block.replaceAll('**', ''), columns);
  });
  return blocks.join('\n\n');
}

function wrapParagraph(text: string, columns: number): string {
  const lines = [''];
  for (const word of text.split(/\s+/)) {
    const line = lines.at(-1)!;
    if (line === '') lines[lines.length - 1] = word;
    else if (line.length + 1 + word.length <= columns) lines[lines.length - 1] = `${line} ${word}`;
    else lines.push(word);
  }
  return lines.join('\n');
}
