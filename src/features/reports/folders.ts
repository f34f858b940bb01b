/** Creates the folders for reports about failed tests, and removes those of earlier runs. */

import { createHash } from 'node:crypto';
import { appendFile, mkdir, readdir, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { systemCode } from '#support/errors';
import { readTextIfExists } from '#support/files/file-io';

/** This hidden folder has an index of the report files for each test file. Uploads of CI artifacts skip it. */
const indexFolder = '.devcluster';

/** Most file systems allow 255 bytes for a name; a number may be added. */
const maxNameBytes = 200;

const indexFileOf = (folder: string, file: string) =>
  join(folder, indexFolder, createHash('sha256').update(file).digest('hex').slice(0, 16));

/**
 * Creates a folder for the report about a test: `<folder>/<file>/<name>`. If there is one already, because the test was
 * repeated or another has a similar name, it gets a number.
 */
export async function createReportFolder(folder: string, file: string, name: string): Promise<string> {
  const parts = file.split(/[/\\]/).filter((part) => !['', '.', '..'].includes(part));
  const parent = join(folder, ...parts.map(folderName));
  // A report must not count as an edit of an app that runs from the project's folder.
  if (await mkdir(folder, { recursive: true })) await writeFile(join(folder, '.gitignore'), '*\n');
  await mkdir(parent, { recursive: true });
  for (let number = 1; ; number++) {
    const reportFolder = join(parent, number === 1 ? folderName(name) : `${folderName(name)}-${number}`);
    try {
      await mkdir(reportFolder);
      return reportFolder;
    } catch (error) {
      if (systemCode(error) !== 'EEXIST') throw error;
    }
  }
}

/** Adds the files of a report to the index, so that `removeReports` finds them. */
export async function indexReport(folder: string, file: string, reportFiles: readonly string[]): Promise<void> {
  const indexFile = indexFileOf(folder, file);
  await mkdir(dirname(indexFile), { recursive: true });
  await appendFile(indexFile, reportFiles.map((path) => `${relative(folder, path)}\n`).join(''));
}

/**
 * Removes the reports of earlier runs, and nothing that others have put there.
 * @param file only those about the tests of this file
 */
export async function removeReports(folder: string, file?: string): Promise<void> {
  const names = file === undefined ? await readdir(join(folder, indexFolder)).catch(() => []) : [];
  const indexFiles =
    file === undefined ? names.map((name) => join(folder, indexFolder, name)) : [indexFileOf(folder, file)];
  for (const indexFile of indexFiles) {
    const reportFiles = (await readTextIfExists(indexFile))?.split('\n').filter(Boolean) ?? [];
    for (const path of [...reportFiles.map((each) => join(folder, each)), indexFile])
      if (isBelow(folder, path)) await removeWithFolders(folder, path);
  }
}

function isBelow(folder: string, path: string): boolean {
  return resolve(path).startsWith(`${resolve(folder)}${sep}`);
}

/** Removes a file, and the folders between it and `folder` that are then empty. */
async function removeWithFolders(folder: string, path: string): Promise<void> {
  try {
    await rm(path, { force: true });
    for (let above = dirname(path); isBelow(folder, above); above = dirname(above)) await rmdir(above);
  } catch {
    // The folder isn't empty, or is already gone. Leftovers don't affect the tests.
  }
}

/** A name for a folder, always the same for the same text; letters of all languages stay. */
function folderName(text: string): string {
  const plain = text
    .normalize('NFC')
    .replace(/[^\p{L}\p{M}\p{N}._-]+/gu, '-')
    .replace(/^[-.]+|-+$/g, '');
  let name = '';
  for (const character of plain) {
    if (Buffer.byteLength(name + character) > maxNameBytes) break;
    name += character;
  }
  return name || 'test';
}
