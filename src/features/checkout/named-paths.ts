/** Whether a definition names the folder or a path in it, so that its tasks may run files from there. */
export function mentionsFolder(folder: string, definition: unknown): boolean {
  return pathsIn(folder).test(JSON.stringify(definition));
}

/** Whether an app has a path with `..`, as in `{{folder}}/../src` or `cd {{folder}} && cd ..`. */
export function mentionsParentFolder(app: Readonly<Record<string, unknown>>): boolean {
  // These two fields hold ids, which may be relative too.
  return /(?<![\w.])\.\.(?![\w.])/.test(JSON.stringify({ ...app, id: '', dependencies: [] }));
}

/** A definition as text, with the folder's name removed from the beginning of paths. */
export function withoutPathsIn(folder: string, definition: unknown): string {
  return JSON.stringify(definition).replace(pathsIn(folder), '');
}

/** Matches a folder's name, but not a longer name that begins with it: `/x/web` isn't in `/x/web-old`. */
function pathsIn(folder: string): RegExp {
  const name = JSON.stringify(folder)
    .slice(1, -1)
    .replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(folder.endsWith('/') ? name : `${name}(?![\\p{L}\\p{N}_.-])`, 'gu');
}

/** Absolute paths in the strings of a value: whole strings, quoted parts, and words. */
export function listAbsolutePaths(value: unknown): string[] {
  if (typeof value !== 'string') return Object.values(value ?? {}).flatMap(listAbsolutePaths);
  const parts = [...value.matchAll(/'(\/[^']+)'|"(\/[^"]+)"|(?<![\w/.:])(\/[^\s'";:&|]+)/g)];
  return [...(value.startsWith('/') ? [value] : []), ...parts.map(([, a, b, c]) => a ?? b ?? c ?? '/')];
}
