// Decides what the Files tab shows of a file.

import { droppedNoticePrefix } from '#protocols/mesos/files';
import { formatByteSize } from '#support/text/byte-size';
import { type LogLine, splitLines } from './log-lines.ts';

export const previewBytes = 1_000_000;
/** As in git, a file is binary if it has a zero byte this early. */
const binaryTestLength = 8000;

export interface FilePreview {
  lines: readonly LogLine[];
  /** Says which part of the file the lines are, unless they are all of it. */
  part?: string;
  /** Says why there are no lines. */
  emptyText?: string;
}

/** @param start the first `previewBytes` of the file's download */
export function previewFile(start: string, size: number): FilePreview {
  if (start.slice(0, binaryTestLength).includes('\0')) return { lines: [], emptyText: 'It is a binary file.' };
  const lines = splitLines(start);
  const limit = formatByteSize(previewBytes, 'file');
  if (start.startsWith(droppedNoticePrefix))
    return { lines, part: `its beginning was dropped, and up to ${limit} of the rest are shown` };
  return size > previewBytes ? { lines, part: `the first ${limit} are shown` } : { lines, emptyText: 'It is empty.' };
}
