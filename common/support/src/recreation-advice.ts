// Words the steps for a change that only a new cluster can get. Every hint for such a change takes them from here.
import { adaptCommands } from './command-lines.ts';

/**
 * Returns the end of a sentence, and then a numbered list.
 * @param up the command that creates the new cluster
 */
export function adviseRecreation(up = adaptCommands('`devcluster up`')): string {
  return [
    'take these steps:',
    adaptCommands('  1. If you have made the change, undo it. Run `devcluster up`.'),
    adaptCommands('  2. Run `devcluster snapshot save NAME`. If an app has a volume, go on only once that succeeds.'),
    adaptCommands(
      "  3. Run `devcluster down --delete-data`. That also deletes the trash, secrets without a source, a worktree's own mounts, and whatever the save has warned of.",
    ),
    `  4. Make the change, run ${up}, and deploy any apps that are missing.`,
    adaptCommands('  5. Run `devcluster snapshot restore NAME`.'),
  ].join('\n');
}
