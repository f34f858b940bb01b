import { useMemo } from 'preact/hooks';
import { createActivityLogReader } from '../data/activity-log.ts';
import { toneOf } from '../model/reasons.ts';
import { Breakable } from '../parts/breakable.tsx';
import { useResource } from '../parts/use-resource.ts';
import './deployments.css';
import type { DeploymentInfo, MarathonEvent } from '#protocols/marathon/types';
import { listAffectedIds } from '#protocols/marathon/workload';
import { stopDeployment } from '../data/deployment-actions.ts';
import { events } from '../data/event-log.ts';
import { apps, deployments, diagnoses, loaded, workloads } from '../data/store.ts';
import {
  countInstancesByVersion,
  listEndedDeployments,
  type Step,
  stepsOf,
  toEndedDeployment,
} from '../model/deployments.ts';
import { formatTime, plural } from '../model/format.ts';
import { formatRoute } from '../model/routes.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { performChange } from '../parts/change.tsx';
import { Loading, LoadingFromMarathon } from '../parts/loading.tsx';
import { Meter } from '../parts/meter.tsx';
import { DiagnosisText, Observations } from '../parts/sentence.tsx';
import { Ago } from '../parts/time.tsx';
import { undo } from '../parts/undo.tsx';

export function DeploymentsPage() {
  if (!loaded.value) return <LoadingFromMarathon what="the deployments" />;
  return (
    <div class="page">
      <header>
        <h1>Deployments</h1>
      </header>
      {deployments.value.length === 0 && <p class="panel empty">Nothing is being changed.</p>}
      {deployments.value.map((deployment) => (
        <Deployment key={deployment.id} deployment={deployment} />
      ))}
      <Earlier />
    </div>
  );
}

function Deployment({ deployment }: { deployment: DeploymentInfo }) {
  const { id, version, totalSteps, currentStep } = deployment;
  const affected = listAffectedIds(deployment);
  const title = affected.length > 3 ? plural(affected.length, 'app') : affected.join(', ');
  return (
    <section class="panel deployment" aria-label={`Deployment of ${title}`}>
      <header>
        <h2>
          <Breakable>{title}</Breakable>
        </h2>
        <span class="soft">
          step {currentStep} of {totalSteps}, for <Ago time={version} />
        </span>
        <span class="grow" />
        <ActionButton
          class="button small"
          title="Restores what this deployment has changed, and removes what it has created"
          onClick={() => undo(deployment, title)}
        >
          Undo
        </ActionButton>
        <ActionButton
          class="button small"
          title="Cancels the deployment, and keeps the new definitions"
          onClick={() =>
            performChange(`${title}: the deployment was stopped`, {
              question: `Stop the deployment of ${title}?`,
              action: 'Stop',
              effects: affected.map((each) => ({ kind: 'cancel', id: each })),
              send: () => stopDeployment(id),
            })
          }
        >
          Stop
        </ActionButton>
      </header>
      <ol>
        {stepsOf(deployment).map((step, i) => (
          <StepItem key={i} step={step} />
        ))}
      </ol>
    </section>
  );
}

const stepTones = { done: 'good', now: 'starting', later: 'stopped' };

function StepItem({ step: { state, actions } }: { step: Step }) {
  return (
    <li aria-current={state === 'now' ? 'step' : undefined}>
      <span class={`condition ${stepTones[state]}`}>{state}</span>
      <ul>
        {actions.map(({ verb, id }) => (
          <li key={id} class="line">
            <span class="soft">{verb}</span>
            <a href={formatRoute({ page: 'app', id, tab: 'output' })}>
              <Breakable>{id}</Breakable>
            </a>
            {state === 'now' && <Progress id={id} />}
          </li>
        ))}
      </ul>
    </li>
  );
}

function Progress({ id }: { id: string }) {
  const workload = workloads.value.find((each) => each.id === id);
  const diagnosis = diagnoses.value.get(id);
  if (!workload) return null;
  const { instances } = workload;
  const { now: up, old } = countInstancesByVersion(apps.value.get(id)) ?? { now: workload.running, old: 0 };
  const text = `${up} of ${instances} ${old > 0 ? 'new instances ' : ''}up`;
  return (
    <>
      <Meter used={up} total={instances} label={text} tone="busy" />
      <span class="soft">
        {text}
        {old > 0 && `, ${plural(old, 'old instance')} still ${old === 1 ? 'runs' : 'run'}`}
      </span>
      {diagnosis && (
        <span class={`step-reason ${toneOf(diagnosis)}`}>
          <DiagnosisText diagnosis={diagnosis} />
          <Observations diagnosis={diagnosis} />
        </span>
      )}
    </>
  );
}

/** The deployments that have ended. An upstream Marathon doesn't keep them, so then the page lists those that it has seen. */
function Earlier() {
  const runningIds = deployments.value.map(({ id }) => id).join();
  const readLog = useMemo(createActivityLogReader, [runningIds]);
  // The log is polled, since the page may never see a short deployment run, and a crash or recovery changes an outcome.
  const { value, error } = useResource(readLog, [readLog], true);
  if (!value) return error ? <p class="empty">{error}</p> : <Loading what="the deployments that have ended" />;
  const { log } = value;
  const seen = events.value.flatMap(({ source, event }) =>
    source === 'marathon' ? (toEndedDeployment(event as MarathonEvent) ?? []) : [],
  );
  const ended = log ? listEndedDeployments(log.entries) : seen;
  if (ended.length === 0) return null;
  return (
    <section class="panel scrolls" aria-labelledby="earlier">
      <header>
        <h2 id="earlier">{log ? 'Ended' : 'Ended since you opened this page'}</h2>
        {!log && <span class="soft">This Marathon doesn’t record whether their tasks stayed up.</span>}
      </header>
      <table class="table">
        <tbody>
          {ended
            .slice(-50)
            .reverse()
            .map(({ id, at, outcome, ids }) => (
              <tr key={id}>
                <td class="soft">{formatTime(at)}</td>
                <td class="deployment-summary">
                  <div class="line">
                    <span>
                      <Breakable>{ids.length > 4 ? plural(ids.length, 'app') : ids.join(', ')}</Breakable>
                    </span>
                    <span class={`condition ${outcome.tone}`}>{outcome.text}</span>
                  </div>
                </td>
              </tr>
            ))}
        </tbody>
      </table>
    </section>
  );
}
