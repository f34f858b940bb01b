// Finds text that can't be read, by its geometry. The browser's snapshot of the layout also has the text that CSS generates.
import type { Page } from 'playwright-core';

interface Box {
  left: number;
  top: number;
  right: number;
  bottom: number;
}

interface LaidOutElement {
  name: string;
  classes: string[];
  box: Box;
  overflow: string;
  hasEllipsis: boolean;
}

/** The part of a text that is on one line. */
interface Fragment {
  /** Fragments of the same text have the same owner. */
  owner: number;
  wholeText: string;
  start: number;
  text: string;
  box: Box;
  /** The nearest ancestor comes first. */
  ancestors: LaidOutElement[];
}

/** Rows of tabs, lines of files and the editor scroll sideways by design. */
const sidewaysClasses = ['tabs', 'log-lines', 'cm-scroller', 'comparison', 'unseen'];
/** The editor and logs show text as it was written, and have to break a string that is longer than a line. */
const verbatimClasses = ['cm-content', 'log-lines'];
/** A longer run of letters and digits, such as a hash, may not fit on any line. */
const maxWordLength = 24;
/** The boxes of neighbouring lines may reach into each other by this many pixels without touching. */
const tolerance = 3;

/** Lists texts that overlap, break inside a word, or are cut off at the side. With an open dialog, only that is checked. */
export async function findLayoutFaults(page: Page): Promise<string[]> {
  // The terminal lays a transparent copy of its text over itself, for screen readers.
  const all = (await captureFragments(page)).filter(({ ancestors }) => !hasAnyClass(ancestors, ['xterm']));
  const inDialog = all.filter(({ ancestors }) => ancestors.some(({ name }) => name === 'DIALOG'));
  const fragments = inDialog.length > 0 ? inDialog : all;
  const width = page.viewportSize()!.width;
  return [...findOverlaps(fragments), ...findBrokenWords(fragments), ...findCutTexts(fragments, width)];
}

function findOverlaps(fragments: readonly Fragment[]): string[] {
  const visible = fragments.map(({ text, box, ancestors }) => ({
    text,
    box: ancestors.filter(isClipping).reduce((rest, ancestor) => intersect(rest, ancestor.box), box),
  }));
  return visible.flatMap((first, i) =>
    visible.slice(i + 1).flatMap((second) => {
      const { left, top, right, bottom } = intersect(first.box, second.box);
      return right - left > 1 && bottom - top > tolerance ? `"${first.text}" overlaps "${second.text}"` : [];
    }),
  );
}

function findBrokenWords(fragments: readonly Fragment[]): string[] {
  return fragments.flatMap(({ owner, wholeText, start, box, ancestors }, i) => {
    if (hasAnyClass(ancestors, verbatimClasses)) return [];
    const previous = fragments[i - 1];
    if (previous?.owner !== owner || previous.box.top === box.top) return [];
    const before = /[\p{L}\d]*$/u.exec(wholeText.slice(0, start))![0];
    const after = /^[\p{L}\d]*/u.exec(wholeText.slice(start))![0];
    return before && after && (before + after).length <= maxWordLength ? `"${before}/${after}" is broken` : [];
  });
}

function findCutTexts(fragments: readonly Fragment[], windowWidth: number): string[] {
  return fragments.flatMap(({ text, box, ancestors }) => {
    if (hasAnyClass(ancestors, sidewaysClasses) || ancestors.some(({ hasEllipsis }) => hasEllipsis)) return [];
    const edge = Math.min(windowWidth, ...ancestors.filter(isClipping).map((ancestor) => ancestor.box.right));
    // A space at the end of a line may hang over the edge.
    const hangingWidth = ((box.right - box.left) * (text.length - text.trimEnd().length)) / text.length;
    return box.right - hangingWidth > edge + 1 ? `"${text}" is cut off` : [];
  });
}

function hasAnyClass(elements: readonly LaidOutElement[], names: readonly string[]): boolean {
  return elements.some(({ classes }) => classes.some((name) => names.includes(name)));
}

function isClipping({ overflow }: LaidOutElement): boolean {
  return overflow !== 'visible';
}

function intersect(a: Box, b: Box): Box {
  return {
    left: Math.max(a.left, b.left),
    top: Math.max(a.top, b.top),
    right: Math.min(a.right, b.right),
    bottom: Math.min(a.bottom, b.bottom),
  };
}

function toBox([left = 0, top = 0, width = 0, height = 0]: readonly number[]): Box {
  return { left, top, right: left + width, bottom: top + height };
}

async function captureFragments(page: Page): Promise<Fragment[]> {
  const session = await page.context().newCDPSession(page);
  const computedStyles = ['overflow-x', 'text-overflow', 'visibility'];
  const { documents, strings } = await session.send('DOMSnapshot.captureSnapshot', { computedStyles });
  await session.detach();
  const { nodes, layout, textBoxes } = documents[0]!;
  const readStrings = (indexes: readonly number[] = []) => indexes.map((index) => strings[index] ?? '');
  const listAncestors = (node: number): LaidOutElement[] => {
    const parent = nodes.parentIndex![node]!;
    if (parent <= 0) return [];
    const position = layout.nodeIndex.indexOf(parent);
    if (position < 0) return listAncestors(parent);
    const attributes = readStrings(nodes.attributes![parent]);
    const [overflow = 'visible', textOverflow] = readStrings(layout.styles[position]);
    const element = {
      name: strings[nodes.nodeName![parent]!]!,
      classes: attributes.includes('class') ? attributes[attributes.indexOf('class') + 1]!.split(' ') : [],
      box: toBox(layout.bounds[position]!),
      overflow,
      hasEllipsis: textOverflow === 'ellipsis',
    };
    // A dialog lies above the page, so nothing outside it clips its text.
    return element.name === 'DIALOG' ? [element] : [element, ...listAncestors(parent)];
  };
  return textBoxes.layoutIndex.flatMap((owner, i) => {
    const [wholeText = '', start = 0] = [strings[layout.text[owner]!], textBoxes.start[i]];
    const text = wholeText.slice(start, start + textBoxes.length[i]!);
    if (text.trim() === '' || readStrings(layout.styles[owner]).at(-1) !== 'visible') return [];
    const ancestors = listAncestors(layout.nodeIndex[owner]!);
    return { owner, wholeText, start, text, box: toBox(textBoxes.bounds[i]!), ancestors };
  });
}
