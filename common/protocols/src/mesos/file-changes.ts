/**
 * A POST of `{ files: KnownFile[] }` to this route of the embedded agent waits until one of the files has another size, or
 * for a few seconds. The response lists the paths of those that have. A missing file has the size 0.
 */
export const fileChangesPath = '/devcluster/file-changes';

/** A file with its path for `/files/read`, and the size that the client knows. */
export interface KnownFile {
  path: string;
  size: number;
}
