import { maxReadBytes, type ReadFile } from '../../protocols/mesos/files.ts';

/** A line with more characters than this is split into parts of about this length. */
export const longestLine = 1 << 20;

interface Tail {
  /** The offset at which the tail ends, even if the file has grown since. */
  size: number;
  count: number;
  /** Whether text after the last newline is one of the lines. */
  countsUnfinished: boolean;
}

/**
 * Searches backwards for the last lines of a file. The files API returns text, in which bytes can't be counted, so the
 * result is an offset before them and the number of lines to skip from there. The offset is 0 if some of them were
 * dropped, so that the reader reports that.
 */
export async function findTail(
  read: ReadFile,
  file: string,
  { size, count, countsUnfinished }: Tail,
): Promise<{ offset: number; skip: number }> {
  // A progress bar may fill a file without any newline.
  const earliest = Math.max(0, size - Math.max(maxReadBytes, count * longestLine));
  let [begin, oldest, lines] = [size, 0, 0];
  while (begin > Math.max(earliest, oldest)) {
    const from = Math.max(earliest, oldest, begin - maxReadBytes);
    const { data, offset } = await read(file, from, begin - from);
    if (offset > from) {
      oldest = offset;
      continue;
    }
    if (begin === size && countsUnfinished && !data.endsWith('\n')) lines++;
    lines += data.split('\n').length - 1;
    // At least the first line will be skipped, so it is safe to start after a character that the offset has split.
    if (lines > count) return { offset: from + (/^\ufffd{1,3}/.exec(data)?.[0].length ?? 0), skip: lines - count };
    begin = from;
  }
  return { offset: begin === oldest && lines < count ? 0 : begin, skip: 0 };
}
