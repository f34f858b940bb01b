// The last release's interface, and the rule for departing from it: an upgrade note must name each removal or change.
import { readFileSync } from 'node:fs';

export interface InterfaceChange {
  text: string;
  /** One upgrade note must have all of these, each as code or as a number. */
  names: readonly string[];
}

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');

export function readRecordedInterface<T>(file: 'outputs.json' | 'surface.json'): T {
  return JSON.parse(read(`../fixtures/interface/${file}`));
}

/** Returns the text of each change that no upgrade note since the last release names. */
export function listUnannounced(changes: readonly InterfaceChange[], changelog = read('../../CHANGELOG.md')): string[] {
  // The heading of a release has its commit.
  const [unreleased = ''] = changelog.split(/^## \S+ \([0-9a-f]+\)/m);
  // Each row of the tables is one note.
  const [tables = ''] = (unreleased.split('### Upgrade notes')[1] ?? '').split('\n### ');
  const notes = tables.split('\n').map(listNames);
  const isAnnounced = ({ names }: InterfaceChange) => notes.some((note) => names.every((name) => note.includes(name)));
  return changes.filter((change) => !isAnnounced(change)).map(({ text }) => text);
}

function listNames(note: string): string[] {
  return (note.match(/`[^`]+`|\b\d+\b/g) ?? []).flatMap((code) => code.match(/[\w-]+/g) ?? []);
}
