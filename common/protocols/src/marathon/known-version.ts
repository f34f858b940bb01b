/** Whether this is a version of Marathon 1.11, the only one whose rules and faults devcluster knows. */
export function isKnownVersion(version: string): boolean {
  return /^v?1\.11\./.test(version);
}
