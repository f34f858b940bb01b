// Words the steps for a change that only a new cluster can get. Every hint for such a change takes them from here.
import { adaptCommands } from './command-lines.ts';

/**
 * Returns sentences, of which the first begins in lower case.
 * @param up the command that creates the new cluster
 */
export function adviseRecreation(up = adaptCommands('`devcluster up`')): string {
  return adaptCommands`run \`devcluster down\`, which removes the apps and saves a snapshot of their data, and then ${up}. Deploy any apps that are missing, and bring the data back with \`devcluster snapshot restore NAME\`.`;
}
