/**
 * The most bytes that `/files/read` of agents and masters returns at a time. Source: src/files/files.cpp of Apache
 * Mesos.
 */
export const maxReadBytes = 16 * 4096;

/**
 * Reads a file of a sandbox by that API: text from the byte `offset` on. An offset of -1 requests the file's size,
 * which is returned as `offset`, without data. If the output at `offset` was dropped for its budget, devcluster's
 * agent returns the oldest that is left, with that greater `offset`.
 */
export type ReadFile = (file: string, offset: number, length?: number) => Promise<{ offset: number; data: string }>;

/**
 * devcluster's agent answers a `/files/read` that accepts only this type with the bytes themselves, and their offset in
 * a header. Upstream agents and older nodes ignore `Accept`, and answer with JSON.
 */
export const rawRead = { type: 'application/octet-stream', offsetHeader: 'devcluster-offset' } as const;
export const maxRawReadBytes = 1 << 20;

/** The length of the data without a character of UTF-8 that is cut at its end. */
export function wholeCharacters(data: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, data.length); back++) {
    const byte = data[data.length - back]!;
    if (byte < 0x80) break;
    if (byte < 0xc0) continue;
    const needs = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;
    return needs > back ? data.length - back : data.length;
  }
  return data.length;
}

/** Begins the line in a task's `stderr` with which the embedded agent says why a health check has failed. */
export const checkFailureNote = 'devcluster: the health check ';
