// Words the steps for a change that only a new cluster can get. Every hint for such a change takes them from here.
import { adaptCommands } from './command-lines.ts';

/**
 * Returns sentences, of which the first begins in lower case.
 * @param up the command that creates the new cluster
 */
export function adviseRecreation(up = adaptCommands('`devcluster up`')): string {
  return [
    adaptCommands('undo the change if you have made it, and run `devcluster up` and `devcluster snapshot save NAME`.'),
    adaptCommands(
      "Once the data is saved, run `devcluster down --delete-data`, which also deletes what the snapshot lacks: the trash, secrets without a source, a worktree's own host folders and Docker volumes, and whatever the save has warned of.",
    ),
    adaptCommands`Make the change, run ${up}, deploy any apps that are missing, and bring the data back with \`devcluster snapshot restore NAME\`.`,
  ].join(' ');
}
