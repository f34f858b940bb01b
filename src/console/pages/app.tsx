import { useState } from 'preact/hooks';
import { isProblem } from '../../features/incidents/state.ts';
import { incidents } from '../data/store.ts';
import { selectMainIncident } from '../model/incidents.ts';
import { toneOf } from '../model/reasons.ts';
import { IncidentText } from '../parts/incident-text.tsx';
import { CodeVersion } from './app-code.tsx';
import { type Rollback, useRollback } from './app-rollback.tsx';
import './app.css';
import { findDnsName } from '../data/addresses.ts';
import { createGuardedNavigate } from '../data/router.ts';
import { diagnoses, loaded, refreshStore, workloads } from '../data/store.ts';
import { type AppAction, listActionButtons } from '../model/app-actions.ts';
import { formatCpus, formatMemory } from '../model/format.ts';
import { appTabs, formatRoute, type Route } from '../model/routes.ts';
import { type AppSummary, describeInstanceCount } from '../model/workloads.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { AppLink } from '../parts/app-link.tsx';
import { Copyable } from '../parts/copyable.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { LoadingFromMarathon } from '../parts/loading.tsx';
import { DiagnosisText } from '../parts/sentence.tsx';
import { Tabs } from '../parts/tabs.tsx';
import { useResource } from '../parts/use-resource.ts';
import {
  removeWorkload,
  restartWorkload,
  scaleWorkload,
  startWorkload,
  stopWorkload,
} from '../parts/workload-changes.ts';
import { DefinitionTab } from './app-definition.tsx';
import { DiagnosisPanel } from './app-diagnosis.tsx';
import { LocalFacts } from './app-local-facts.tsx';
import { OutputTab } from './app-output.tsx';
import { RequestsTab } from './app-requests.tsx';
import { TasksTab } from './app-tasks.tsx';
import { VersionsTab } from './app-versions.tsx';
import { Volumes } from './app-volumes.tsx';
import { OrphanedDraft } from './new.tsx';

type AppRoute = Extract<Route, { page: 'app' }>;

const tabTitles = {
  output: 'Logs',
  tasks: 'Tasks',
  requests: 'Requests',
  definition: 'Definition',
  versions: 'Versions',
};

export function AppPage({ route }: { route: AppRoute }) {
  const { id, tab } = route;
  const workload = workloads.value.find((each) => each.id === id);
  const [isExpanded, setExpanded] = useState(false);
  const rollback = useRollback(id);
  if (!loaded.value) return <LoadingFromMarathon what={id} />;
  if (!workload) return <Missing id={id} />;
  return (
    <div class={isExpanded ? 'page app-page' : 'page app-page folded'}>
      <Heading
        workload={workload}
        rollback={rollback}
        isExpanded={isExpanded}
        onToggle={() => setExpanded(!isExpanded)}
      />
      <LocalFacts key={id} id={id} />
      <Volumes key={`volumes of ${id}`} id={id} />
      <DiagnosisPanel id={id} isEditing={tab === 'definition'} rollback={rollback} />
      {rollback.dialog}
      <Tabs
        label="About the app"
        tabs={appTabs}
        titles={tabTitles}
        selected={tab}
        addressOf={(each) => formatRoute({ page: 'app', id, tab: each })}
      />
      {tab === 'tasks' && <TasksTab id={id} chosenTaskId={route.task} view={route.view ?? 'output'} />}
      {tab === 'output' && <OutputTab id={id} />}
      {tab === 'requests' && <RequestsTab key={id} id={id} />}
      {tab === 'definition' && <DefinitionTab key={id} id={id} />}
      {tab === 'versions' && <VersionsTab id={id} />}
    </div>
  );
}

/** Shown for an unknown app. It fetches the app first, since the app may have just been created. */
function Missing({ id }: { id: string }) {
  const { value: isFetched } = useResource(async () => {
    await refreshStore({ ids: new Set([id]) });
    return true;
  }, [id]);
  if (!isFetched) return <LoadingFromMarathon what={id} />;
  return (
    <div class="page">
      <p class="panel empty">
        There is no app {id} (any more). <a href="#/apps">All apps</a>
      </p>
      <OrphanedDraft id={id} />
    </div>
  );
}

interface HeadingProps {
  workload: AppSummary;
  rollback: Rollback;
  /** Whether a phone shows the actions, names and code. Wider windows always do. */
  isExpanded: boolean;
  onToggle(): void;
}

function Heading({ workload, rollback, isExpanded, onToggle }: HeadingProps) {
  const { id, condition, cpus, mem, deploying } = workload;
  const name = findDnsName(id);
  const diagnosis = diagnoses.value.get(id);
  const incident = diagnosis ? undefined : selectMainIncident(incidents.value.get(id));
  return (
    <>
      <header>
        <h1>
          <Crumbs id={id} />
        </h1>
        <span class={`condition ${condition}`} title={workload.detail}>
          {condition}
        </span>
        {deploying && condition !== 'deploying' && (
          <a class="badge busy" href="#/deployments">
            deploying
          </a>
        )}
        <span class="grow" />
        <button type="button" class="button more" aria-expanded={isExpanded} onClick={onToggle}>
          {isExpanded ? 'Less' : 'More'}
        </button>
        <Actions workload={workload} rollback={rollback} />
      </header>
      <p class="facts-line">
        <span class="soft">
          {describeInstanceCount(workload)}, {formatCpus(cpus)} cpu and {formatMemory(mem)} each
        </span>
        <CodeVersion id={id} />
        {name && <Copyable text={name} />}
        <AppLink id={id} />
        {diagnosis && toneOf(diagnosis) === 'starting' && !diagnosis.observations && (
          <span class="soft">
            <DiagnosisText diagnosis={diagnosis} />
          </span>
        )}
      </p>
      {incident && (
        <p class="facts-line">
          <span class={isProblem(incident) ? 'badge troubled' : 'badge'}>incident</span>
          <span>
            <IncidentText incident={incident} />
          </span>
        </p>
      )}
    </>
  );
}

function Crumbs({ id }: { id: string }) {
  const parts = id.split('/').slice(1);
  return (
    <>
      {parts.slice(0, -1).map((part, i) => (
        <span key={i}>
          <a class="crumb" href={formatRoute({ page: 'apps', group: `/${parts.slice(0, i + 1).join('/')}` })}>
            {part}
          </a>
          <span class="soft"> / </span>
        </span>
      ))}
      {parts.at(-1)}
    </>
  );
}

function Actions({ workload, rollback }: { workload: AppSummary; rollback: Rollback }) {
  const { id, instances } = workload;
  const [isScaling, setScaling] = useState(false);
  const handlers: Record<AppAction, () => unknown> = {
    start: () => startWorkload(id),
    scale: () => setScaling(true),
    restart: () => restartWorkload(id),
    stop: () => stopWorkload(id),
    rollback: rollback.openDialog,
    async remove() {
      const navigateIfStillHere = createGuardedNavigate();
      if (await removeWorkload(id)) navigateIfStillHere({ page: 'apps' });
    },
  };
  return (
    <div class="line app-actions">
      {listActionButtons({ instances, rollbackProblem: rollback.problem }).map(
        ({ action, label, title, isDisabled }) => (
          <ActionButton
            key={action}
            class={action === 'remove' ? 'button danger' : 'button'}
            title={title}
            aria-disabled={isDisabled}
            onClick={handlers[action]}
          >
            {label}
          </ActionButton>
        ),
      )}
      {isScaling && <Scale workload={workload} onClose={() => setScaling(false)} />}
    </div>
  );
}

function Scale({ workload: { id, instances }, onClose }: { workload: AppSummary; onClose(): void }) {
  const [desired, setDesired] = useState(String(Math.max(1, instances)));
  return (
    <Dialog
      title={`How many instances of ${id}?`}
      action="Scale"
      onClose={onClose}
      onDo={() => scaleWorkload(id, Number(desired))}
    >
      <input
        class="field"
        type="number"
        min="0"
        required
        aria-label="Instances"
        value={desired}
        onInput={(event) => setDesired(event.currentTarget.value)}
      />
    </Dialog>
  );
}
