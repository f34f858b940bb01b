import { definitionRollbackParameter } from '#protocols/marathon/activity';
import { commitOf } from '../../features/builds/code-version.ts';
import {
  labelledFolder,
  planRestore,
  type SourceMismatch,
  type StoredVersion,
} from '../../features/versions/restore-plan.ts';
import { replaceApp, replacePod, restoreVersion, undoDeployment } from '../data/actions.ts';
import { readPods, readSomeApps } from '../data/marathon.ts';
import { RequestError } from '../data/requests.ts';
import { apps, pods } from '../data/store.ts';
import { readVersion } from '../data/versions.ts';
import { formatDate } from '../model/format.ts';
import { performAction, performAfterClick, showNotice } from './notices.tsx';

const definitionRollbackQuery = `&${definitionRollbackParameter}=true`;

/**
 * Restores a version of an app or pod. If it runs from a folder, the user is told that the console can't restore its
 * files.
 */
export async function restore(current: StoredVersion, target: StoredVersion): Promise<void> {
  const { id } = current;
  const { version } = target;
  const isPod = 'containers' in current;
  const path = labelledFolder(target, current);
  const plan = planRestore(current, target, path === undefined ? undefined : { path }, new Date());
  const isDone = await performAction(`Rolled back ${id} to the version of ${formatDate(version)}`, async (force) => {
    await assertStillCurrent(current);
    if (plan.kind === 'stored' && !isPod) return restoreVersion(id, version, force);
    const text = JSON.stringify(plan.kind === 'stored' ? target : plan.definition);
    return (isPod ? replacePod : replaceApp)(
      id,
      text,
      force,
      plan.kind === 'relabelled' ? definitionRollbackQuery : '',
    );
  });
  if (isDone && plan.kind === 'relabelled' && plan.mismatch) warn(plan.mismatch);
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

/** Reverts a deployment, and warns of apps whose folder may have other files than their restored version. */
export async function undo(deployment: string, ids: readonly string[], title: string): Promise<void> {
  const before = ids.flatMap((id) => apps.peek().get(id) ?? pods.peek().get(id)?.spec ?? []);
  await performAfterClick('Undo this deployment', `${title}: the previous state is being restored`, async () => {
    const { version } = await undoDeployment(deployment, ids);
    for (const current of before.filter((each) => labelledFolder(each) !== undefined)) {
      const isPod = 'containers' in current;
      // An app that the deployment had created has no such version.
      const restored = await readVersion(current.id, isPod, version).catch(() => undefined);
      const path = restored && labelledFolder(restored, current);
      if (!restored || path === undefined || commitOf(restored) === commitOf(current)) continue;
      const plan = planRestore(current, restored, { path }, new Date());
      if (plan.kind === 'relabelled' && plan.mismatch) warn(plan.mismatch);
    }
  });
}

function warn({ message, hint }: SourceMismatch): void {
  showNotice({ tone: 'bad', text: `Only the definition is restored: ${message}`, hint });
}
