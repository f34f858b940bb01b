/** The `/files/read` endpoint of agents and masters, by which clients read the files in a sandbox. */

import { formatByteSize } from '#support/text/byte-size';

/**
 * The most bytes that `/files/read` of agents and masters returns at a time. Source: src/files/files.cpp of Apache
 * Mesos.
 */
export const maxReadBytes = 16 * 4096;

/**
 * Reads a sandbox file through `/files/read`, as text from the byte `offset` on. An offset of -1 requests the file's
 * size, which is returned as `offset`, without data. If the output at `offset` was dropped to stay within the disk
 * budget, the embedded agent returns the oldest output that is left, with its greater `offset`.
 */
export type ReadFile = (file: string, offset: number, length?: number) => Promise<{ offset: number; data: string }>;

/**
 * If a `/files/read` request accepts only this type, the embedded agent responds with the raw bytes, and puts their
 * offset in a header. Upstream agents ignore `Accept`, and respond with JSON. That has only 64 kB, and
 * `/files/download` has no offset. With separate reads, no connection is held while a slow pipe drains.
 */
export const rawRead = { type: 'application/octet-stream', offsetHeader: 'devcluster-offset' } as const;
export const maxRawReadBytes = 1 << 20;

/** Returns the length of the data without an incomplete UTF-8 character at its end. */
export function lengthOfCompleteUtf8(data: Uint8Array): number {
  for (let bytesFromEnd = 1; bytesFromEnd <= Math.min(3, data.length); bytesFromEnd++) {
    const byte = data[data.length - bytesFromEnd]!;
    // Bytes below 0x80 are ASCII, those below 0xc0 continue a character, and the others begin one.
    if (byte < 0x80) break;
    if (byte < 0xc0) continue;
    return utf8SequenceLength(byte) > bytesFromEnd ? data.length - bytesFromEnd : data.length;
  }
  return data.length;
}

function utf8SequenceLength(leadingByte: number): number {
  if (leadingByte >= 0xf0) return 4;
  return leadingByte >= 0xe0 ? 3 : 2;
}

/** The prefix of the line in a task's `stderr` in which the embedded agent reports why a health check has failed. */
export const checkFailurePrefix = 'devcluster: the health check ';

export const droppedNoticePrefix = 'devcluster: older output was dropped';

/** The line that stands for dropped output. The embedded agent also begins a download with it. */
export function droppedNotice(bytes: number, file: string): string {
  return `${droppedNoticePrefix} (${formatByteSize(bytes)} of ${file}); budgets.output in devcluster.yml sets how much is kept`;
}
