/** Turns a name or a path into a part of an incident's id. The text may contain a secret, and ids aren't masked. */
export function toIdPart(text: string): number {
  return [...text].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 1_000_003, 0);
}
