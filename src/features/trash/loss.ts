import { adaptCommands } from '#support/command-lines';
import { restoreCommand } from '../recovery/restore-command.ts';

/** What happens to the data of an app that is removed. */
export interface DataLoss {
  app: string;
  /**
   * `trash` means that the data moves to the trash now, and `later` that it does when its node is back. The other
   * values name the reason why it is deleted.
   */
  outcome: 'trash' | 'later' | 'target' | 'upstream' | 'noSidecar' | 'workDir' | 'unreachable' | 'disk';
}

export const workDirReason =
  "an upstream agent with its own work_dir has no trash. The files of an app with an image stay at that path on Docker's host";

export const missingSidecarReason = 'an upstream agent has no trash if it requires credentials';

/** Explains why the data can't go to the trash. Returns undefined if it can. */
function explainMissingTrash(outcome: DataLoss['outcome']): string | undefined {
  const reasons: Partial<Record<DataLoss['outcome'], string>> = {
    target: 'targets have no trash',
    upstream: adaptCommands('on upstream agents, only commands such as `devcluster remove` can move data to the trash'),
    noSidecar: missingSidecarReason,
    workDir: workDirReason,
    unreachable: "an upstream agent's trash is unreachable",
    disk: 'volumes on path and mount disks have no trash',
  };
  return reasons[outcome];
}

export function isRestorable({ outcome }: DataLoss): boolean {
  return explainMissingTrash(outcome) === undefined;
}

export function describeLoss({ app, outcome }: DataLoss): string {
  const why = explainMissingTrash(outcome);
  if (outcome === 'workDir') return `Removing ${app} can't be undone: ${why}, and those of any other app are deleted.`;
  if (why) return `Removing ${app} deletes its data, which can't be restored: ${why}.`;
  const when = outcome === 'later' ? ' when its node is back' : '';
  return `Removing ${app} moves its data to the trash${when}; ${restoreCommand(app)} brings both back. If you have renamed it, run ${restoreCommand(app, undefined, 'NEW_ID')} after the removal.`;
}
