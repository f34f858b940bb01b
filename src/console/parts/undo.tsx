import type { DeploymentInfo } from '#protocols/marathon/types';
import { listAddedIds, listAffectedIds } from '#protocols/marathon/workload';
import { commitOf } from '../../features/builds/code-version.ts';
import { labelledFolder, planRestore, type StoredVersion } from '../../features/versions/restore-plan.ts';
import { undoDeployment } from '../data/actions.ts';
import { apps, pods } from '../data/store.ts';
import { readHistory, readVersion } from '../data/versions.ts';
import { formatDate } from '../model/format.ts';
import { previewRestore } from '../model/restore-preview.ts';
import { formatRoute } from '../model/routes.ts';
import { type Effect, toEffect } from '../model/upgrade-risk.ts';
import { performChange } from './change.tsx';
import { warnOfSource } from './restore.ts';
import { RestoreChanges } from './restore-changes.tsx';

/** An app or a pod that a deployment has changed or removed. */
interface Reversal {
  id: string;
  /** It is undefined if Marathon doesn't list the earlier version, as for a removed app. */
  versions?: { current: StoredVersion; earlier: StoredVersion; failure: string | undefined };
}

/** Reverts a deployment, after a question that says what becomes of each of its apps. */
export async function undo(deployment: DeploymentInfo, title: string): Promise<void> {
  const [ids, addedIds] = [listAffectedIds(deployment), listAddedIds(deployment)];
  const reversals = await Promise.all(
    ids
      .filter((id) => !addedIds.includes(id))
      .map((id) => readReversal(id, deployment).catch((): Reversal => ({ id }))),
  );
  const effects = reversals.map(
    ({ id, versions }): Effect => (versions ? toEffect(versions.current, versions.earlier) : { kind: 'replace', id }),
  );
  const onlyRemoves = reversals.length === 0;
  const isDone = await performChange(
    onlyRemoves ? `${title}: being removed` : `${title}: the deployment is being undone`,
    {
      question: `Undo the deployment of ${title}?`,
      action: onlyRemoves ? 'Remove' : 'Undo',
      effects: [...effects, ...addedIds.map((id): Effect => ({ kind: 'remove', id }))],
      details: reversals.map((reversal) => <ReversalText key={reversal.id} {...reversal} />),
      send: () => undoDeployment(deployment.id, ids),
    },
  );
  for (const { current, earlier } of isDone ? reversals.flatMap(({ versions }) => versions ?? []) : []) {
    const path = labelledFolder(earlier, current);
    if (path !== undefined && commitOf(earlier) !== commitOf(current))
      warnOfSource(planRestore(current, earlier, { path }, new Date()));
  }
}

async function readReversal(id: string, deployment: DeploymentInfo): Promise<Reversal> {
  const current = apps.peek().get(id) ?? pods.peek().get(id)?.spec;
  const history = await readHistory(id, 2, new AbortController().signal);
  const found = history.find(({ version }) => Date.parse(version) < Date.parse(deployment.version));
  if (!current || !found) return { id };
  const earlier = await readVersion(id, 'containers' in current, found.version);
  return { id, versions: { current, earlier, failure: found.failure } };
}

function ReversalText({ id, versions }: Reversal) {
  if (!versions) return <p>{id} gets the definition that it had before this deployment.</p>;
  const { current, earlier, failure } = versions;
  return (
    <>
      <p>
        {id} goes back to the version of {formatDate(earlier.version)}.
      </p>
      <RestoreChanges preview={previewRestore(current, earlier)} />
      {failure !== undefined && (
        <p class="change-warning" role="note">
          That version has failed: {failure}. Roll back, on{' '}
          <a href={formatRoute({ page: 'app', id, tab: 'versions' })}>the page of {id}</a>, skips the versions that
          failed.
        </p>
      )}
    </>
  );
}
