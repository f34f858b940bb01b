// Skips large YAML files that a search has found, since the parser takes a second and over 100 MB for each megabyte.

export const largeYamlLength = 256 << 10;

/** Whether a YAML text is large, and defines nothing because it has no key `id`. */
export function isLargeData(text: string): boolean {
  return text.length >= largeYamlLength && !/\bid["']?\s*:/.test(text);
}
