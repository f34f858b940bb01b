import { definitionRollbackParameter, purposeParameter } from '#protocols/marathon/activity';
import { keepDataPassword } from '../../features/catalog/password.ts';
import { toAppDefinition } from '../../features/definitions/responses.ts';
import { labelledFolder, planRestore, type StoredVersion } from '../../features/versions/restore-plan.ts';
import { replaceApp, replacePod, restoreVersion } from '../data/actions.ts';
import { readPods, readSomeApps } from '../data/marathon.ts';
import { RequestError } from '../data/requests.ts';
import { withPresentLogins } from '../data/versions.ts';
import { formatDate } from '../model/format.ts';
import { toEffect } from '../model/upgrade-risk.ts';
import { performChange } from './change.tsx';
import { showNotice } from './notices.tsx';

const definitionRollbackQuery = `&${definitionRollbackParameter}=true`;

/**
 * Restores a version of an app or pod. If it runs from a folder, the user is told that the console can't restore its
 * files.
 * @param isScaled whether the target has another number of instances than Marathon has stored with it
 */
export async function restore(current: StoredVersion, stored: StoredVersion, isScaled = false): Promise<void> {
  const target = withPresentLogins(keepDataPassword(stored, current));
  const { id } = current;
  const { version } = target;
  const isPod = 'containers' in current;
  const path = labelledFolder(target, current);
  const plan = planRestore(current, target, path === undefined ? undefined : { path }, new Date());
  const send = async (force: boolean) => {
    await assertStillCurrent(current);
    const replace = isPod ? replacePod : replaceApp;
    if (plan.kind === 'relabelled') return replace(id, JSON.stringify(plan.definition), force, definitionRollbackQuery);
    if (!isPod && !isScaled && target === stored) return restoreVersion(id, version, force);
    return replace(id, JSON.stringify(toAppDefinition(target)), force, `&${purposeParameter}=rollback`);
  };
  const isDone = await performChange(`Rolled back ${id} to the version of ${formatDate(version)}`, {
    question: `Roll ${id} back?`,
    action: 'Roll back',
    effects: [toEffect(current, target)],
    isConfirmed: true,
    send,
  });
  if (isDone) warnOfSource(plan);
}

/** The dialog has listed the changes against the page's copy of the definition, which may be behind. */
async function assertStillCurrent(shown: StoredVersion): Promise<void> {
  const { id } = shown;
  const current = 'containers' in shown ? (await readPods()).get(id)?.spec : (await readSomeApps([id])).get(id);
  if (current?.version === shown.version) return;
  throw new RequestError(409, `Nothing was restored, since ${id} has changed meanwhile`, {
    hint: 'Look at the list of changes again.',
  });
}

/** Warns if an app's folder may have other files than its restored version. */
export function warnOfSource(plan: ReturnType<typeof planRestore>): void {
  if (plan.kind !== 'relabelled' || !plan.mismatch) return;
  const { message, hint } = plan.mismatch;
  showNotice({ tone: 'bad', text: `Only the definition is restored: ${message}`, hint });
}
