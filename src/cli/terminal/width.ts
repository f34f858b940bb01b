import { stripVTControlCharacters } from 'node:util';

/** The blocks of East Asian characters and emoji, which take two columns. */
const wide =
  /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\uff00-\uff60\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]/gu;

/** How many columns a text takes. ANSI colours have no width. */
export function measureWidth(text: string): number {
  return stripVTControlCharacters(text).replace(wide, '..').length;
}
