/** Returns the note of an allocation that names the cluster's network in Docker. */
export function formatSubnetNote(subnet: string): string {
  return `The cluster's own network in Docker is ${subnet}.`;
}
