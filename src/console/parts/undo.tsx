import type { DeploymentInfo } from '#protocols/marathon/types';
import { listAddedIds } from '#protocols/marathon/workload';
import { messageOf } from '#support/errors';
import { commitOf } from '../../features/builds/code-version.ts';
import { labelledFolder, planRestore } from '../../features/versions/restore-plan.ts';
import { hasOtherDefinition, type Reversal, readUndo, undoDeployment } from '../data/deployment-actions.ts';
import { formatDate, plural } from '../model/format.ts';
import { previewRestore } from '../model/restore-preview.ts';
import { type Effect, toEffect } from '../model/upgrade-risk.ts';
import { performChange } from './change.tsx';
import { showNotice } from './notices.tsx';
import { warnOfSource } from './restore.ts';
import { RestoreChanges } from './restore-changes.tsx';

/** Reverts a deployment, after a question that says what becomes of each of its apps. */
export async function undo(deployment: DeploymentInfo, title: string): Promise<void> {
  const refuse = (reason: string) =>
    void showNotice({
      tone: 'bad',
      text: `The deployment of ${title} can’t be undone: ${reason}`,
      hint: 'Correct its definition, or stop it.',
    });
  const planned = await readUndo(deployment).catch((error: unknown) => refuse(messageOf(error)));
  if (!planned) return;
  const { reversals } = planned;
  const addedIds = listAddedIds(deployment);
  if (addedIds.length === 0 && reversals.every(({ restored }) => !restored))
    return refuse('no earlier version has worked');
  const onlyRemoves = reversals.length === 0;
  const isDone = await performChange(
    onlyRemoves ? `${title}: being removed` : `${title}: the deployment is being undone`,
    {
      question: `Undo the deployment of ${title}?`,
      action: onlyRemoves ? 'Remove' : 'Undo',
      effects: [...reversals.map(toReversalEffect), ...addedIds.map((id): Effect => ({ kind: 'remove', id }))],
      details: reversals.map((reversal) => <ReversalText key={reversal.id} {...reversal} />),
      send: () => undoDeployment(planned),
    },
  );
  for (const { current, restored } of isDone ? reversals : []) {
    if (!current || !restored) continue;
    const path = labelledFolder(restored, current);
    if (path !== undefined && commitOf(restored) !== commitOf(current))
      warnOfSource(planRestore(current, restored, { path }, new Date()));
  }
}

function toReversalEffect(reversal: Reversal): Effect {
  const { id, current, restored } = reversal;
  if (!restored || !hasOtherDefinition(reversal)) return { kind: 'cancel', id };
  return current ? toEffect(current, restored) : { kind: 'replace', id };
}

function ReversalText(reversal: Reversal) {
  const { id, current, restored, skipped } = reversal;
  if (!restored) return <p>{id} keeps its new definition, since no earlier version has worked.</p>;
  if (!current) return <p>{id} gets the definition that it had before this deployment.</p>;
  if (!hasOtherDefinition(reversal)) return <p>{id} keeps its definition and its tasks. Only its restart ends.</p>;
  return (
    <>
      <p>
        {id} goes back to the version of {formatDate(restored.version)}.
      </p>
      <RestoreChanges preview={previewRestore(current, restored)} />
      {skipped.length > 0 && <p>This skips {plural(skipped.length, 'version')} that failed.</p>}
    </>
  );
}
