// What the user is told about apps that have left their project.

import { basename } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import type { Problems } from '../../loading/problems.ts';
import { type DataLoss, describeLoss } from '../../trash/loss.ts';

export interface Orphan {
  id: string;
  /** Whether it is a catalog entry, which may be a group of apps. */
  isEntry: boolean;
  /** Whether only its group's definition is known to lack it, as with a file that the project doesn't list. */
  isOutsideProject?: boolean;
}

const nameSource = ({ isOutsideProject }: Orphan) => (isOutsideProject ? "its group's definition" : 'this project');

function formatRemoval({ id, isEntry }: Orphan): string {
  return isEntry
    ? adaptCommands`\`devcluster catalog remove ${basename(id)}\``
    : adaptCommands`\`devcluster remove ${id}\``;
}

/** @param losses what a removal would do to the data of this and other orphans */
export function describeOrphan(orphan: Orphan, losses: readonly DataLoss[]): string {
  const ownLosses = losses.filter(({ app }) => isIdInGroup(app, orphan.id));
  const dataText = ownLosses.map(describeLoss).join(' ') || 'It has no data in persistent volumes.';
  return `${orphan.id} still runs, but ${nameSource(orphan)} no longer lists it. To remove it, run ${formatRemoval(orphan)}. ${dataText}`;
}

/** An orphan that has another app's address is usually that app under its former id, so a new address is no remedy. */
export function adviseRemovingOrphans(problems: Problems, orphans: readonly Orphan[]): Problems {
  const findings = problems.findings.map((finding) => {
    const orphan = orphans.find(({ id }) => id === finding.rivalApp);
    if (!orphan) return finding;
    return {
      ...finding,
      mayBeNew: true,
      remedy: `${orphan.id} has left ${nameSource(orphan)}. Run ${formatRemoval(orphan)}.`,
    };
  });
  return { ...problems, findings };
}
