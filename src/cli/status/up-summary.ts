import { appComponents, componentTable } from '#protocols/devcluster/components';
import { adaptCommands } from '#support/command-lines';
import { accessNotesOf, endpointsByLeaders } from '../../cluster/status.ts';
import type { UpResult } from '../../cluster/up.ts';
import { describeIsolation, describeOpenCluster } from '../../config/isolation.ts';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import type { BringUpResult } from '../../features/project/up.ts';
import type { Deployed } from '../../features/rollout/run-deployment.ts';
import { componentsIn, servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { Output } from '../table/spec.ts';
import { formatList } from '../terminal/table.ts';
import { type AppUrls, formatAppUrls } from './app-urls.ts';
import { chooseSuggestedApp } from './suggested-app.ts';
import { formatAccessNotes, formatDiagnoses, formatEndpoints } from './text.ts';

interface SummaryDetails {
  diagnoses: readonly Diagnosis[];
  urls: AppUrls;
  suggestsCommands: boolean;
}

/**
 * The text that `up` prints at its end. In a terminal, the apps come first and the outcome last. In a pipe, the outcome
 * and the servers come first, since a log is read from its top.
 */
export function formatUpSummary(
  result: BringUpResult,
  { diagnoses, urls, suggestsCommands }: SummaryDetails,
  { style, isTerminal }: Pick<Output, 'style' | 'isTerminal'>,
): string {
  const { record, runtime, leaders, outcome } = result;
  const { apps, removed } = listChangedApps(result.deployed);
  // If `up` has chosen the engine of a new cluster, it has explained that choice already.
  const isEngineExplained = outcome === 'created' && record.config.engine === 'auto';
  const engine = isEngineExplained ? [] : [style.dim(describeEngine(record.plan))];
  const ready = `${style.bold(`Cluster '${record.name}'`)} ${describeOutcome(result, apps.length + removed.length > 0)}`;
  const endpoints = formatEndpoints(endpointsByLeaders(record.plan, leaders), leaders, style);
  const { router } = record.plan;
  const isolationNote = style.dim(router ? describeIsolation(router.allowed) : (describeOpenCluster(record) ?? ''));
  const accessNotes = formatAccessNotes(accessNotesOf(record, runtime, result.accessProblems), style);
  const servers = [endpoints, ...accessNotes, '', isolationNote];
  const appTable = formatAppUrls(urls, style, isTerminal ? apps : []);
  const changes = [
    removed.length > 0 ? [formatList('Removed:', removed, style.columns)] : [],
    formatDiagnoses(diagnoses, style),
  ];
  // If `up` has only added a catalog entry, the user's own apps are among the unchanged ones.
  const candidates = apps.length > 0 ? [...apps, ...Object.keys(urls)] : [];
  const suggestedApp = chooseSuggestedApp(candidates, isTerminal ? listFailingApps(diagnoses) : []);
  const suggestions = suggestsCommands ? [style.bold('Try next:'), ...suggestCommands(result, suggestedApp)] : [];
  const join = (...paragraphs: string[][]) =>
    paragraphs
      .map((lines) => lines.join('\n'))
      .filter(Boolean)
      .join('\n\n');
  if (!isTerminal)
    return join(
      [ready, ...engine],
      servers,
      apps.length > 0 ? [formatList('Apps:', apps)] : [],
      [appTable],
      ...changes,
      suggestions,
    );
  const appLines = appTable ? [style.bold('Apps:'), appTable] : [];
  // The user has seen the servers and the tips when the cluster started.
  if (outcome === 'unchanged')
    return join(appLines, accessNotes.filter(Boolean), router ? [] : [isolationNote], ...changes, [ready]);
  return join([...appLines, style.bold('Servers:'), ...servers, ...suggestions], ...changes, [...engine, ready]);
}

function listChangedApps(deployed: readonly Deployed[]): { apps: string[]; removed: string[] } {
  const outcomes = deployed.filter((each) => 'state' in each);
  const removed = outcomes.flatMap((each) => each.removed ?? []);
  const apps = outcomes.flatMap((each) => each.apps).filter((app) => !removed.includes(app));
  return { apps, removed };
}

/** Lists the apps whose tasks have run and failed. One that still waits for a node has no logs. */
function listFailingApps(diagnoses: readonly Diagnosis[]): string[] {
  return diagnoses.filter(({ kind }) => kind === 'ended' || kind === 'unhealthy').map(({ app }) => app);
}

function describeOutcome({ outcome, existing, seconds, preparedIds }: BringUpResult, hasChangedApps: boolean): string {
  const jobs = `\`prepare\` of ${preparedIds.join(', ')} has run`;
  const withJobs = hasChangedApps ? `apps were changed, and ${jobs}` : jobs;
  const withoutJobs = hasChangedApps ? 'only apps were changed' : 'nothing had to be changed';
  if (outcome === 'unchanged')
    return `is ready; ${preparedIds.length > 0 ? withJobs : withoutJobs} (${seconds.toFixed(2)} s)`;
  if (existing === 'data') return `is ready in ${seconds.toFixed(2)} s, with its kept data`;
  return `is ready${outcome === 'created' ? '' : ` (${outcome})`} in ${seconds.toFixed(2)} s`;
}

/** Says whether embedded or upstream servers run. Embedded ones are suggested for a second cluster, so no data is lost. */
function describeEngine({ name, runtime, nodes }: ClusterPlan): string {
  const services = nodes.flatMap(servicesOf).filter(({ component }) => !componentTable[component].own);
  const upstream = [...new Set(services.filter(({ engine }) => engine === 'mesos').map(({ component }) => component))];
  const where = runtime === 'docker' ? 'in Docker' : 'as local processes';
  if (upstream.length === 0) return `These are devcluster's embedded servers ${where}`;
  const isAllUpstream = services.every(({ engine }) => engine === 'mesos');
  const titles = upstream.map((component) => componentTable[component].title).join(', ');
  const subject = isAllUpstream ? 'These are the upstream programs' : `The upstream programs run for ${titles}`;
  return adaptCommands`${subject} ${where}; the embedded servers can run in a second cluster: \`devcluster -c ${name}-embedded up --engine embedded\``;
}

function suggestCommands({ record, outcome, existing }: UpResult, deployedApp: string | undefined): string[] {
  const clusterComponents = componentsIn(record.plan);
  const canRunApps = appComponents.every((component) => clusterComponents.includes(component));
  return [
    ...(clusterComponents.includes('console') ? [adaptCommands('  devcluster open')] : []),
    ...(canRunApps
      ? [suggestAppCommand(outcome === 'created' && existing !== 'data', deployedApp)]
      : [adaptCommands('  devcluster status'), adaptCommands('  devcluster logs -f')]),
    adaptCommands`  eval "$(devcluster env)"`,
    adaptCommands('  devcluster down  # keeps its data'),
  ];
}

function suggestAppCommand(isNew: boolean, deployedApp: string | undefined): string {
  if (deployedApp !== undefined) return adaptCommands`  devcluster logs ${deployedApp}`;
  // An existing cluster may have the samples already, so they are only suggested for a new one.
  return isNew ? adaptCommands('  devcluster samples deploy') : adaptCommands('  devcluster apps');
}
