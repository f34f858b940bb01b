// Every button that changes an app or a pod calls `submitChange`. A button only says what its change does, and the
// warnings and the question follow from that.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import type { GroupInfo } from '#protocols/marathon/types';
import { listAffectedIds } from '#protocols/marathon/workload';
import { readUpgrade } from '../../features/rollout/read-upgrade.ts';
import { readInfo, readPodVersion, readQueue, readSomeApps, readVersion } from '../data/marathon.ts';
import { getJson } from '../data/requests.ts';
import { apps, cluster, deployments, pods, queue, workloads } from '../data/store.ts';
import { describeDependents } from '../model/dependents.ts';
import { describeTaskRisk, type Effect, mayStopHealthyTasks } from '../model/upgrade-risk.ts';
import { DataLossNote } from './data-loss-note.tsx';
import { Dialog } from './dialog.tsx';
import { performAction } from './notices.tsx';
import './change.css';
import { describeLargeGrowth } from '../model/workloads.ts';

interface Change {
  /** Such as “Restart /web?”. */
  question: string;
  /** The label of the button that confirms. */
  action: string;
  effects?: readonly Effect[];
  /** What the user has to see first. A change with details always asks. */
  details?: ComponentChildren;
  /** Whether the button is in a dialog of its own, so that only a warning justifies another question. */
  isConfirmed?: boolean;
  send(force: boolean): Promise<unknown>;
}

interface Question {
  change: Change;
  warnings: readonly string[];
  confirm(): Promise<unknown>;
  cancel(): void;
}

/** The first question is shown. A second one only arises from a click while the first change was being checked. */
const questions = signal<readonly Question[]>([]);

addEventListener('hashchange', () => {
  for (const question of questions.peek()) question.cancel();
});

/**
 * Sends a change. It asks first if the change removes an app, adds very many instances, may stop healthy tasks, or is
 * meant for a target, which other people use.
 * @returns false if the user has declined
 * @throws what `send` throws
 */
export async function submitChange(change: Change, force: boolean): Promise<boolean> {
  const { effects = [], details, isConfirmed } = change;
  const cancellations = force ? listCancellations(effects) : [];
  const warnings = (await Promise.all([...effects, ...cancellations].map(findWarning)))
    .concat(effects.map(findGrowthWarning))
    .flatMap((each) => each ?? []);
  const send = () => change.send(force).then(() => true);
  const needsConsent = Boolean(details) || listRemovedIds(change).length > 0 || cluster.peek()?.target !== undefined;
  if (warnings.length === 0 && (isConfirmed || !needsConsent)) return send();
  return new Promise((resolve) => {
    const question: Question = {
      change,
      warnings,
      confirm() {
        const sending = send();
        resolve(sending);
        return sending.catch(() => {});
      },
      cancel() {
        resolve(false);
        questions.value = questions.peek().filter((each) => each !== question);
      },
    };
    questions.value = [...questions.peek(), question];
  });
}

/** Submits a change, and reports the result in a notice. @returns whether the change was made */
export function performChange(successText: string, change: Change): Promise<boolean> {
  return performAction(successText, (force) => submitChange(change, force));
}

const listRemovedIds = ({ effects = [] }: Change) => effects.flatMap(({ kind, id }) => (kind === 'remove' ? id : []));

/** A forced change also cancels the deployments of the other apps that are locked together with its own. */
function listCancellations(effects: readonly Effect[]): Effect[] {
  const isOwn = (id: string) => effects.some((effect) => effect.id === id);
  const locks = deployments.peek().map(listAffectedIds);
  const others = locks.flatMap((ids) => (ids.some(isOwn) ? ids.filter((id) => !isOwn(id)) : []));
  return others.map((id) => ({ kind: 'cancel', id }));
}

function findGrowthWarning({ id, instances }: Effect): string | undefined {
  const workload = workloads.peek().find((each) => each.id === id);
  return workload && instances !== undefined ? describeLargeGrowth(workload, instances) : undefined;
}

/** A failed check stops no change. */
async function findWarning(effect: Effect): Promise<string | undefined> {
  if (effect.kind === 'remove') {
    const root = await getJson<GroupInfo>('marathon/v2/groups').catch(() => undefined);
    return root && describeDependents(root, effect.id);
  }
  if (!mayStopHealthyTasks(cluster.peek())) return undefined;
  const state = await readState(effect.id);
  if (!state.workload) return undefined;
  const reader = { version: readVersion, podVersion: readPodVersion, queue: async () => state.queue };
  const [upgrade, info] = await Promise.all([readUpgrade(reader, state.workload), readInfo().catch(() => undefined)]);
  return info && describeTaskRisk(effect, state.workload, upgrade, info.version);
}

/** During a deployment, tasks change faster than the page's copy, and have to match the launch queue. */
async function readState(id: string) {
  const known = { queue: queue.peek(), workload: apps.peek().get(id) ?? pods.peek().get(id) };
  if (!deployments.peek().some(({ affectedApps }) => affectedApps.includes(id))) return known;
  return Promise.all([readQueue(), readSomeApps([id])]).then(
    ([items, found]) => ({ queue: items, workload: found.get(id) }),
    () => known,
  );
}

/** The dialog of `submitChange`. It belongs to the frame, since a row or a deployment may vanish while it is open. */
export function ChangeQuestion() {
  const [question] = questions.value;
  if (!question) return null;
  const { change, warnings, confirm, cancel } = question;
  const removedIds = listRemovedIds(change);
  return (
    <Dialog
      key={question}
      title={change.question}
      action={change.action}
      danger={removedIds.length + warnings.length > 0}
      onDo={confirm}
      onClose={cancel}
    >
      {change.details}
      {removedIds.length > 0 && (
        <p>
          This removes {removedIds.join(', ')}, and ends the instances. Marathon may keep the versions for a later app
          with the same id.
        </p>
      )}
      {removedIds.map((id) => (
        <DataLossNote key={id} id={id} />
      ))}
      {warnings.map((warning) => (
        <p key={warning} class="change-warning" role="note">
          {warning}
        </p>
      ))}
    </Dialog>
  );
}
