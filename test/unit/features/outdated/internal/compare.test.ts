import { expect, it } from 'vitest';
import {
  compareFiles,
  type FolderState,
  inferStartedFiles,
} from '../../../../../src/features/outdated/internal/compare.ts';
import { isSource } from '../../../../../src/features/outdated/internal/file-kinds.ts';

type Files = Record<string, string>;

/** Git tracks all files but those below `new/`. */
const createFolder = (files: Files, parts: Partial<FolderState> = {}): FolderState => ({
  files: new Map(Object.entries(files)),
  matchesLabels: false,
  updatesItself: false,
  isSource: (path) => isSource(path, !path.startsWith('new/')),
  hasChangedSince: () => false,
  listPrograms: () => [],
  hashProgram: () => undefined,
  ...parts,
});
const launch = { at: 0, isByThisCommand: false, isLabelled: false };

it.each<[string, Files, Files, boolean]>([
  ['an edit', { code: '1' }, { code: '2' }, true],
  ['a deleted source', { code: '1' }, {}, true],
  ['untracked code', {}, { 'new/a.js': '1' }, true],
  ['code in a folder named data', {}, { 'data/a.js': '1' }, true],
  ['untracked data', {}, { 'new/notes.json': '1' }, false],
  ['an uploaded script', {}, { 'new/uploads/a.js': '1' }, false],
  ['a committed log that is rotated', { 'a.log': '1' }, { 'a.log.1': '1' }, false],
  ['tracked data', { 'data/notes.json': '1' }, { 'data/notes.json': '2' }, false],
])('judges %s', (_, before, after, isOutdated) => {
  const started = inferStartedFiles(createFolder(before), launch);
  expect(compareFiles(createFolder(after), started, launch)?.cause).toBe(isOutdated ? 'edited' : undefined);
});

it.each([
  [{ isLabelled: true }, undefined],
  [{ isByThisCommand: true }, undefined],
  [{}, 'discarded'],
])('judges a file that was rewritten before a command saw the launch %j', (parts, cause) => {
  const folder = createFolder({ 'a.js': '1' }, { matchesLabels: true, hasChangedSince: () => true });
  expect(compareFiles(folder, inferStartedFiles(folder, { ...launch, ...parts }), launch)?.cause).toBe(cause);
});

it.each([
  ['todos.json', true, false],
  ['README.md', true, false],
  ['package.json', true, true],
  ['config/default.json', true, true],
  ['data/conf.yml', true, true],
  ['index.html', false, true],
  ['cache/index.html', false, false],
])('tells whether %s (tracked: %s) is a source: %s', (path, isTracked, expected) => {
  expect(isSource(path, isTracked)).toBe(expected);
});
