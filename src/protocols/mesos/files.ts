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
