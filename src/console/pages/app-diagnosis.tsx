import { useLayoutEffect, useRef } from 'preact/hooks';
import type { AppInfo, QueueItem } from '#protocols/marathon/types';
import { cutLine } from '#support/text/cut-line';
import { condenseStackTrace } from '#support/text/stack-trace';
import { restartsOf } from '../../features/activity/restarts.ts';
import { resetLaunchDelay } from '../data/actions.ts';
import { readActivityLog } from '../data/activity-log.ts';
import { findNodeName } from '../data/addresses.ts';
import { getJson } from '../data/requests.ts';
import type { TimedDiagnosis } from '../data/store.ts';
import { apps, cluster, diagnoses, pods, queue } from '../data/store.ts';
import { describeDeclinedOffer } from '../model/declined-offers.ts';
import { toNodeState } from '../model/down-nodes.ts';
import { plural } from '../model/format.ts';
import { toneOf } from '../model/reasons.ts';
import { formatRoute } from '../model/routes.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { performChange } from '../parts/change.tsx';
import { DiagnosisText, NextTry, Observations } from '../parts/sentence.tsx';
import { useResource } from '../parts/use-resource.ts';
import type { Rollback } from './app-rollback.tsx';

interface DiagnosisProps {
  id: string;
  /** Whether the definition is being edited below. */
  isEditing: boolean;
  rollback: Rollback;
}

/** Why an app doesn't run, with the last output of its latest task, and what can be done about it. */
export function DiagnosisPanel({ id, isEditing, rollback }: DiagnosisProps) {
  const diagnosis = diagnoses.value.get(id);
  if (!diagnosis || (toneOf(diagnosis) === 'starting' && !diagnosis.observations)) return null;
  return <Panel id={id} isEditing={isEditing} rollback={rollback} diagnosis={diagnosis} />;
}

function Panel({ id, isEditing, rollback, diagnosis }: DiagnosisProps & { diagnosis: TimedDiagnosis }) {
  const box = useRef<HTMLElement>(null);
  useKeptHeight(box);
  const app = apps.value.get(id);
  const lines = diagnosis.kind === 'ended' ? condenseStackTrace(diagnosis.lines).map((line) => cutLine(line)) : [];
  return (
    <section ref={box} class={`why ${toneOf(diagnosis)}`} aria-label="Why it doesn’t run as it should">
      <p>
        <span>
          <DiagnosisText diagnosis={diagnosis} />
        </span>
        <Observations diagnosis={diagnosis} />
      </p>
      {lines.length > 1 && <pre>{lines.join('\n')}</pre>}
      {app && diagnosis.kind === 'unplaced' && <DeclinedOffers app={app} />}
      <div class="line">
        {rollback.isPossible && (
          <button type="button" class="button small" onClick={rollback.openDialog}>
            Roll back…
          </button>
        )}
        {!isEditing && (
          <a class="button small" href={formatRoute({ page: 'app', id, tab: 'definition' })}>
            Edit the definition
          </a>
        )}
        {diagnosis.kind === 'ended' && (
          <ActionButton
            class="button small"
            disabled={diagnosis.nextTrySeconds === 0}
            onClick={() =>
              performChange(`${id} is tried now`, {
                question: `Try ${id} now?`,
                action: 'Try now',
                send: () => resetLaunchDelay(id),
              })
            }
          >
            Try now
          </ActionButton>
        )}
        {diagnosis.kind === 'ended' && (
          <span class="soft count">
            <NextTry diagnosis={diagnosis} />
            <CrashCount id={id} diagnosis={diagnosis} />
          </span>
        )}
      </div>
    </section>
  );
}

/** The crashes of all instances of the current version, as the Activity page and `devcluster apps` count them. */
function CrashCount({
  id,
  diagnosis: { taskId, starts },
}: {
  id: string;
  diagnosis: { taskId: string; starts: number };
}) {
  const definition = apps.value.get(id) ?? pods.value.get(id)?.spec;
  const { value } = useResource(
    async (signal) => ({ log: await readActivityLog({ app: id, type: 'crash' }, signal) }),
    [taskId],
  );
  if (!value) return null;
  // A Marathon without an activity log only knows the last crash, so the restarts are counted instead.
  if (!value.log) return <>{starts > 1 && plural(starts - 1, 'restart')}</>;
  const crashes = definition && restartsOf(definition, value.log);
  return <>{crashes && plural(crashes.count, 'crash', 'crashes')}</>;
}

/** Keeps an element from shrinking, so that the content below doesn't jump when its text is briefly shorter. */
function useKeptHeight(box: { readonly current: HTMLElement | null }): void {
  const lastSize = useRef({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const element = box.current as HTMLElement;
    const { offsetWidth: width } = element;
    if (lastSize.current.width !== width) element.style.minHeight = '';
    lastSize.current = { width, height: element.offsetHeight };
    element.style.minHeight = `${lastSize.current.height}px`;
  });
}

/** The nodes that couldn't take the next instance. */
function DeclinedOffers({ app }: { app: AppInfo }) {
  const { value: offers = [] } = useResource(
    async (signal) => {
      const path = 'marathon/v2/queue?embed=lastUnusedOffers';
      const { queue: items } = await getJson<{ queue: QueueItem[] }>(path, signal);
      return items.find((item) => item.app?.id === app.id)?.lastUnusedOffers ?? [];
    },
    [app.id, queue.value],
  );
  const byNode = new Map(offers.map((each) => [findNodeName(each.offer.hostname), describeDeclinedOffer(each, app)]));
  for (const { name, down } of cluster.value?.nodes.map(toNodeState) ?? [])
    if (down) byNode.set(name, 'doesn’t answer');
  return (
    <ul class="refusals" aria-label="Nodes that can’t take it">
      {[...byNode].sort().map(([node, why]) => (
        <li key={node}>
          <strong>{node}</strong> {why}
        </li>
      ))}
    </ul>
  );
}
