import { maxReadBytes, type ReadFile } from '#protocols/mesos/files';

/** A line with more characters than this is split into parts of about this length. */
export const longestLine = 1 << 20;

interface Tail {
  /** The offset at which the tail ends, even if the file has grown since. */
  size: number;
  count: number;
  /** Whether text after the last newline is one of the lines. */
  countsUnfinished: boolean;
  /** Selects those of some consecutive lines that count neither for `count` nor for `skip`. */
  selectHidden: (lines: readonly string[]) => string[];
}

/**
 * Searches backwards for the last lines of a file. The files API returns text, in which bytes can't be counted, so the
 * result is an offset before them and the number of lines to skip from there. The offset is 0 if some of them were
 * dropped, so that the reader reports that.
 */
export async function findTail(
  read: ReadFile,
  file: string,
  { size, count, countsUnfinished, selectHidden }: Tail,
): Promise<{ offset: number; skip: number }> {
  // A progress bar may fill a file without any newline.
  let searchLimit = Math.max(0, size - Math.max(maxReadBytes, count * longestLine));
  let [scannedFrom, firstKeptOffset, lineCount] = [size, 0, 0];
  /** The first lines that were scanned. A line, or a hidden message of several lines, may begin in the preceding chunk. */
  let firstLines: string[] = [];
  while (scannedFrom > Math.max(searchLimit, firstKeptOffset)) {
    const from = Math.max(searchLimit, firstKeptOffset, scannedFrom - maxReadBytes);
    const { data, offset } = await read(file, from, scannedFrom - from);
    if (offset > from) {
      // The agent has dropped everything before this offset.
      firstKeptOffset = offset;
      continue;
    }
    if (scannedFrom === size && countsUnfinished && !data.endsWith('\n')) lineCount++;
    // The first lines are counted anew, now that what precedes them is known.
    lineCount -= firstLines.length - selectHidden(firstLines).length;
    const lines = (data + [...firstLines, ''].join('\n')).split('\n').slice(0, -1);
    const hiddenLines = selectHidden(lines);
    lineCount += lines.length - hiddenLines.length;
    searchLimit = Math.max(0, searchLimit - hiddenLines.join('\n').length);
    if (lines.length > 0) firstLines = lines.join('\n').slice(0, maxReadBytes).split('\n');
    // At least the first line will be skipped, so it is safe to start after a character that the offset has split.
    if (lineCount > count)
      return { offset: from + (/^\ufffd{1,3}/.exec(data)?.[0].length ?? 0), skip: lineCount - count };
    scannedFrom = from;
  }
  return { offset: scannedFrom === firstKeptOffset && lineCount < count ? 0 : scannedFrom, skip: 0 };
}
