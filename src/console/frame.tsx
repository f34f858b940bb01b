import { effect } from '@preact/signals';
import { areNodesCurrent } from './data/coverage.ts';
import { drafts } from './data/drafts.ts';
import { type Connection, connection } from './data/live.ts';
import { route } from './data/router.ts';
import { cluster, deployments, isChecking, loaded, urgentWorkloads, workloads } from './data/store.ts';
import { nodeServing, outageOf } from './model/cluster.ts';
import { type Route, sectionTitles } from './model/routes.ts';
import { ActivityPage } from './pages/activity.tsx';
import { AppPage } from './pages/app.tsx';
import { AppsPage } from './pages/apps.tsx';
import { DeploymentsPage } from './pages/deployments.tsx';
import { InternalsPage } from './pages/internals.tsx';
import { NewPage } from './pages/new.tsx';
import { NodesPage } from './pages/nodes.tsx';
import { TaskOutputPage } from './pages/task-output.tsx';
import { ChangeQuestion } from './parts/change.tsx';
import { Notices } from './parts/notices.tsx';
import { Sentence } from './parts/sentence.tsx';
import { Ago, now } from './parts/time.tsx';
import { type Theme, theme } from './theme.ts';

/** The root component: the navigation bar, the bars about outages, the current page, and notices. */
export function Frame() {
  return (
    <div class="frame">
      <TopBar />
      <div>
        <OutageBar />
        <ConnectionBar />
      </div>
      <main tabIndex={-1}>{renderPage(route.value)}</main>
      <ChangeQuestion />
      <Notices />
    </div>
  );
}

function renderPage(to: Route) {
  switch (to.page) {
    case 'apps':
      return <AppsPage group={to.group ?? '/'} />;
    case 'new':
      return <NewPage />;
    case 'app':
      return <AppPage key={to.id} route={to} />;
    case 'activity':
      return <ActivityPage />;
    case 'output':
      return <TaskOutputPage key={to.task} agent={to.agent} task={to.task} />;
    case 'deployments':
      return <DeploymentsPage />;
    case 'nodes':
      return <NodesPage />;
    case 'internals':
      return <InternalsPage section={to.section} item={to.item} />;
  }
}

const nextTheme: Readonly<Record<Theme, Theme>> = { system: 'light', light: 'dark', dark: 'system' };

const themeTitles: Readonly<Record<Theme, string>> = { system: 'like the system', light: 'light', dark: 'dark' };
const themeMarks: Readonly<Record<Theme, string>> = {
  system: 'M8 2a6 6 0 0 1 0 12z',
  light: 'M8 5.5a2.5 2.5 0 1 1 0 5 2.5 2.5 0 0 1 0-5z',
  dark: 'M8 2a6 6 0 1 1 0 12A6 6 0 0 1 8 2z',
};

function TopBar() {
  const { page } = route.value;
  const needingAttention = urgentWorkloads.value.length;
  const ariaCurrentFor = (...pages: Route['page'][]) => (pages.includes(page) ? 'page' : undefined);
  const { name, target, nodes = [] } = cluster.value ?? {};
  const isSlow = nodes.some(({ services }) => services.some(({ slow }) => slow));
  return (
    <header class="bar">
      <a class="name" href="#/apps">
        <svg width="18" height="18" viewBox="0 0 18 18" aria-hidden="true">
          <path d="M9 1.2 15.8 5v8L9 16.8 2.2 13V5z" fill="none" stroke="currentColor" stroke-width="1.6" />
          <circle cx="9" cy="9" r="2.4" fill="currentColor" />
        </svg>
        {target ?? name ?? 'devcluster'}
      </a>
      <nav aria-label="Pages">
        <a href="#/apps" aria-current={ariaCurrentFor('apps', 'app', 'new')}>
          Apps
          <Count number={needingAttention} tone="bad" meaning="need attention" />
          {needingAttention === 0 && isChecking.value && (
            <span class="badge" title="Checking the apps">
              ?
            </span>
          )}
        </a>
        <a href="#/activity" aria-current={ariaCurrentFor('activity', 'output')}>
          Activity
        </a>
        <a href="#/deployments" aria-current={ariaCurrentFor('deployments')}>
          Deployments
          <Count number={deployments.value.length} tone="busy" meaning="under way" />
        </a>
        <a href="#/nodes" aria-current={ariaCurrentFor('nodes')}>
          Cluster
          {isSlow && (
            <span class="badge" title="A server is slow to respond">
              slow
            </span>
          )}
        </a>
        <a href="#/frameworks" aria-current={ariaCurrentFor('internals')}>
          Internals
        </a>
      </nav>
      <span class="grow" />
      <button
        type="button"
        class="button plain small"
        title={`Colours: ${themeTitles[theme.value]}`}
        aria-label={`Colours: ${themeTitles[theme.value]}`}
        onClick={() => {
          theme.value = nextTheme[theme.value];
        }}
      >
        <svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true">
          <circle cx="8" cy="8" r="6" fill="none" stroke="currentColor" stroke-width="1.5" />
          <path d={themeMarks[theme.value]} fill="currentColor" />
        </svg>
      </button>
    </header>
  );
}

/** A badge with a count. It lies above its link's corner, so that the navigation doesn't shift. */
function Count({ number, tone, meaning }: { number: number; tone: string; meaning: string }) {
  if (number === 0) return null;
  return (
    <span class={`badge ${tone}`}>
      {number}
      <span class="unseen"> {meaning}</span>
    </span>
  );
}

/** Reports lost connections; the rest of the page stays as last known. */
function ConnectionBar() {
  const state = connection.value;
  const { lostAt } = state;
  // Changes of the leader take less than a second, and aren't worth a message.
  if (lostAt === undefined || now.value - lostAt < 1000) return null;
  // The other nodes' consoles are still being probed.
  if (state.console === 'lost' && state.otherConsoleResponds === undefined) return null;
  return (
    <div class="trouble-bar" role="status">
      {describeLostConnection(state)}.{' '}
      {loaded.value && (
        <>
          This is what was known <Ago time={lostAt} /> ago.{' '}
        </>
      )}
      {describeRecovery(state)}
    </div>
  );
}

function describeLostConnection({
  console: server,
  marathon,
  mesos,
  apps: appsError,
  otherConsoleResponds,
  cutOff,
}: Connection): string {
  const servingNode = cluster.value && nodeServing(cluster.value, location.origin)?.name;
  const node = servingNode ? `${servingNode}, which serves this page,` : 'The node that serves this page';
  if (server === 'lost') return otherConsoleResponds ? `${node} doesn’t answer` : 'The cluster doesn’t answer';
  if (cutOff) return `${node} is cut off from the others`;
  if (marathon === 'lost') return 'No Marathon leads at the moment';
  if (mesos === 'lost') return 'No Mesos master leads at the moment';
  return `The apps can’t be read: ${appsError}`;
}

function describeRecovery({ console: server, otherConsoleResponds, cutOff }: Connection): string {
  const isLost = server === 'lost';
  if ((isLost || cutOff) && drafts.size > 0)
    return `The page stays here until it ${isLost ? 'answers' : 'reaches them'}, because of your draft.`;
  return (isLost && otherConsoleResponds) || cutOff
    ? 'The page moves to another node.'
    : 'The page tries again by itself.';
}

function chooseIconColor(failingApps: number): string {
  const [grey, red, blue] = ['#7d828c', '#c73434', '#2459c9'];
  if (connection.value.console === 'lost' || !loaded.value) return grey;
  if (failingApps > 0) return red;
  return isChecking.value ? grey : blue;
}

const buildIconUrl = (color: string) =>
  `data:image/svg+xml,${encodeURIComponent(
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 18 18"><path d="M9 1.2 15.8 5v8L9 16.8 2.2 13V5z" fill="${color}"/><circle cx="9" cy="9" r="2.6" fill="#fff"/></svg>`,
  )}`;

/** The page's name in the browser's tab and history. */
function titleOf(to: Route): string {
  switch (to.page) {
    case 'apps':
      return to.group ?? 'Apps';
    case 'new':
      return 'New app';
    case 'app':
      return to.tab === 'output' ? to.id : `${to.id}, ${to.tab}`;
    case 'activity':
      return 'Activity';
    case 'output':
      return 'Output of a task';
    case 'deployments':
      return 'Deployments';
    case 'nodes':
      return 'Cluster';
    case 'internals':
      return sectionTitles[to.section];
  }
}

function formatTitlePrefix(failingApps: number): string {
  if (failingApps > 0) return `(${failingApps} failing) `;
  return isChecking.value ? '(checking) ' : '';
}

// The title and icon of the tab also show whether something needs attention, for when it is in the background.
effect(() => {
  const failingCount = workloads.value.filter(({ condition }) =>
    ['crashing', 'unhealthy', 'outdated'].includes(condition),
  ).length;
  const name = cluster.value?.target ?? cluster.value?.name ?? 'devcluster';
  document.title = `${formatTitlePrefix(failingCount)}${titleOf(route.value)} · ${name}`;
  const color = chooseIconColor(failingCount);
  document.querySelector<HTMLLinkElement>('link[rel=icon]')?.setAttribute('href', buildIconUrl(color));
});

/** Says on every page which nodes are down, and what to do. */
function OutageBar() {
  if (!areNodesCurrent.value) return null;
  const outage = cluster.value && outageOf(cluster.value);
  if (!outage) return null;
  return (
    <section class="outage-bar" aria-label="Outage" aria-live="polite">
      {outage.message}. <Sentence text={outage.hint} />
    </section>
  );
}
