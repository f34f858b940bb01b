import { styleText } from 'node:util';

const colors = ['cyan', 'green', 'yellow', 'magenta', 'blue', 'cyanBright', 'greenBright', 'magentaBright'] as const;

/**
 * Gives each source of lines its own colour, in order of appearance, as long as there are enough.
 * @returns a function that paints a source's name, or another text in its place
 */
export function createSourceColors(isEnabled: boolean): (source: string, text?: string) => string {
  const colorOf = new Map<string, (typeof colors)[number]>();
  return (source, text = source) => {
    if (!isEnabled) return text;
    const color = colorOf.getOrInsert(source, colors[colorOf.size % colors.length]!);
    return styleText(color, text);
  };
}
