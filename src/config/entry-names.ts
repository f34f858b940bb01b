// A catalog entry is named by a word, the path of a folder, or the URL of a git repository.

export function isInRepository(entry: string): boolean {
  return /^[a-z][a-z0-9+.-]*:\/\/|^[\w.-]+@[\w.-]+:/.test(entry);
}

export function isFolder(entry: string): boolean {
  return !isInRepository(entry) && /[/\\.]/.test(entry);
}
