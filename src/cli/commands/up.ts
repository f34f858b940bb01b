import { askTroubles } from '../../apps/troubles/ask.ts';
import type { Trouble } from '../../apps/troubles/trouble.ts';
import { clientsOf } from '../../cluster/clients.ts';
import { warnOfLostResolver } from '../../cluster/resolver.ts';
import { accessNotesOf, describe, endpointsByLeaders } from '../../cluster/status.ts';
import type { UpResult } from '../../cluster/up.ts';
import type { Deployed } from '../../operations/deploy/deploy.ts';
import { bringUp } from '../../operations/up.ts';
import { componentsIn, servicesOf } from '../../plan/services.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { componentTable, forApps } from '../../protocols/components.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { byDeadline, graceMs } from '../../support/deadline.ts';
import { exitCodes } from '../../support/errors.ts';
import { trace } from '../../support/trace.ts';
import type { Context } from '../commands.ts';
import { readConfiguration } from '../configuration.ts';
import { clusterContext } from '../open-cluster.ts';
import { settingValues } from '../setting-options.ts';
import type { Style } from '../spec.ts';
import { formatAccessNotes, formatEndpoints, formatTroubles } from '../status/text.ts';
import { formatList } from '../terminal/table.ts';

/** `up` */
export async function run(context: Context<'up'>): Promise<number> {
  trace('up begins');
  const { options } = context;
  const loaded = await readConfiguration(context, settingValues('up', options));
  if (loaded.warning) context.progress.warn(loaded.warning);
  trace('configuration read');
  const { pull = 'missing', keepFailed = false, wait = false } = options;
  const notesInstances = !process.stderr.isTTY;
  const { deployed, ...result } = await bringUp(context, { loaded, pull, keepFailed, wait, notesInstances });
  await warnOfLostResolver(clusterContext(context), result.record.name);
  const { output } = context;
  // The complete status needs a request to every service, so it is only queried if it is printed.
  const document = output.json
    ? await describe(result.record, result.runtime, { ready: true, troubles: askTroubles })
    : undefined;
  output.result(document, output.json ? '' : summary(result, deployed, await waitingApps(result), output.style));
  trace('done');
  return deployed.some((each) => 'state' in each && each.state === 'failed') ? exitCodes.deployment : exitCodes.ok;
}

/** Why apps that the cluster had before don't run. While none waits for a launch, this takes one request. */
async function waitingApps({ record: { plan, config }, outcome, seconds }: UpResult): Promise<Trouble[]> {
  if (outcome === 'created' || plan.endpoints.marathon.length === 0) return [];
  const { marathon, mesos } = clientsOf(plan);
  const asking = marathon.queue().then((queue) => (queue.length > 0 ? askTroubles(marathon, mesos, plan) : []));
  const deadline = performance.now() + Math.max(graceMs, (config.timeouts.up - seconds) * 1000);
  // The cluster is ready without this.
  const troubles = await byDeadline(asking, deadline, () => new Error('no answer')).catch(() => []);
  // On nodes that have just started, all apps are starting.
  return troubles.filter(({ kind }) => kind !== 'starting' || outcome === 'unchanged');
}

/** Whose programs run, and how to try the others: beside this cluster, so that its data stays. */
function programsOf({ name, runtime, nodes }: ClusterPlan): string {
  const services = nodes.flatMap(servicesOf).filter(({ component }) => !componentTable[component].own);
  const original = [...new Set(services.filter(({ engine }) => engine === 'mesos').map(({ component }) => component))];
  const where = runtime === 'docker' ? 'in Docker' : 'as local processes';
  const beside = (engine: string) =>
    `run in a cluster beside it: \`devcluster -c ${name}-${engine} up --engine ${engine}\``;
  if (original.length === 0)
    return `These are devcluster's embedded servers ${where}; the upstream programs ${beside('mesos')}`;
  const all = services.every(({ engine }) => engine === 'mesos');
  const titles = original.map((component) => componentTable[component].title).join(', ');
  return `${all ? 'These are the upstream programs' : `The upstream programs run for ${titles}`} ${where}; the embedded servers ${beside('embedded')}`;
}

function nextStep(outcome: UpResult['outcome'], app: string | undefined): string {
  if (app !== undefined) return adaptCommands`  devcluster logs ${app}`;
  // An existing cluster has its apps; it isn't known whether the samples are among them.
  return outcome === 'created' ? adaptCommands('  devcluster samples deploy') : adaptCommands('  devcluster logs -f');
}

function summary(result: UpResult, deployed: readonly Deployed[], troubles: readonly Trouble[], style: Style): string {
  const { record, runtime, leaders, outcome, seconds } = result;
  // A new cluster's choice was explained when it was made.
  const explained = outcome === 'created' && record.config.engine === 'auto';
  const outcomes = deployed.filter((each) => 'state' in each);
  const removed = outcomes.flatMap((each) => each.removed ?? []);
  const apps = outcomes.flatMap((each) => each.apps).filter((app) => !removed.includes(app));
  const what =
    outcome === 'unchanged'
      ? `is ready; ${apps.length + removed.length > 0 ? 'only apps were changed' : 'nothing had to be changed'}`
      : `is ready${outcome === 'created' ? '' : ` (${outcome})`} in ${seconds.toFixed(2)} s`;
  const present = componentsIn(record.plan);
  const runsApps = forApps.every((component) => present.includes(component));
  return [
    `${style.bold(`Cluster '${record.name}'`)} ${what}`,
    ...(explained ? [] : [style.dim(programsOf(record.plan))]),
    '',
    formatEndpoints(endpointsByLeaders(record.plan, leaders), leaders, style),
    ...formatAccessNotes(accessNotesOf(record, runtime), style),
    ...(apps.length > 0 ? ['', formatList('Apps:', apps)] : []),
    ...(removed.length > 0 ? ['', formatList('Removed:', removed)] : []),
    ...(troubles.length > 0 ? ['', ...formatTroubles(troubles, style)] : []),
    '',
    'Try next:',
    ...(present.includes('console') ? [adaptCommands('  devcluster open')] : []),
    adaptCommands('  devcluster status'),
    ...(runsApps
      ? [adaptCommands('  devcluster apps'), nextStep(outcome, apps[0])]
      : [adaptCommands('  devcluster logs -f')]),
    adaptCommands`  eval "$(devcluster env)"`,
    adaptCommands('  devcluster down  # deletes its data too'),
  ].join('\n');
}
