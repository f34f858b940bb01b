import type { RenderedDefinitions as Definitions } from '../../apps/definitions/render.ts';
import { askTroubles } from '../../apps/troubles/ask.ts';
import { chooseRuntimeAndEngine } from '../../cluster/choose.ts';
import type { ClusterContext } from '../../cluster/context.ts';
import { accessNotesOf, describe, endpointsByLeaders } from '../../cluster/status.ts';
import { undoUp } from '../../cluster/undo-up.ts';
import { type UpResult, up } from '../../cluster/up.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { componentsIn, servicesOf } from '../../plan/services.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { componentTable, forApps } from '../../protocols/components.ts';
import { pullPolicies } from '../../runtime/types.ts';
import { exitCodes } from '../../support/errors.ts';
import { trace } from '../../support/trace.ts';
import { clusterFlags, readConfiguration } from '../configuration.ts';
import { type Deployed, deployDefinitions, runDeployment } from '../deploying/deploying.ts';
import { clusterApps } from '../deploying/destination.ts';
import { clusterContext } from '../open-cluster.ts';
import { repairSamples } from '../repair-samples.ts';
import type { CommandContext, Style } from '../spec.ts';
import { formatAccessNotes, formatEndpoints } from '../status/text.ts';
import { formatList } from '../terminal/table.ts';

/** `up` */
export async function run(context: CommandContext): Promise<number> {
  trace('up begins');
  const { options } = context;
  const loaded = await readConfiguration(context, {
    ...clusterFlags(context),
    samples: options.samples === false ? false : undefined,
  });
  trace('configuration read');
  // Unreadable definitions are reported before anything is started.
  const clusters = clusterContext(context);
  const definitions = loaded.config.apps.length > 0 ? await readApps(context, clusters, loaded.config) : [];
  if (loaded.config.catalog.length > 0)
    await (await import('../catalog.ts')).checkEntries(context, loaded.config.catalog);
  const result = await up(clusters, {
    loaded,
    pull: pullPolicies.find((policy) => policy === options.pull) ?? 'missing',
    keepFailed: options.keepFailed === true,
    wait: options.wait === true,
  });
  let deployed: Deployed[];
  try {
    await storeSecrets(context, result);
    deployed = [...(await repairSamples(context, result)), ...(await deployApps(context, result, definitions))];
    context.signal.throwIfAborted();
  } catch (error) {
    if (context.signal.aborted && options.keepFailed !== true)
      await undoUp(clusterContext({ ...context, signal: new AbortController().signal }), result);
    throw error;
  }
  const { output } = context;
  // The complete status needs a request to every service, so it is only queried if it is printed.
  const document = output.json
    ? await describe(result.record, result.runtime, { ready: true, troubles: askTroubles })
    : undefined;
  output.result(document, output.json ? '' : summary(result, deployed, output.style));
  trace('done');
  return deployed.some((each) => 'state' in each && each.state === 'failed') ? exitCodes.deployment : exitCodes.ok;
}

/**
 * Deploys the samples if the cluster is new, and the apps of the configuration. The code for this is only loaded if
 * there is something to deploy.
 */
async function deployApps(
  context: CommandContext,
  { record, outcome, runtime }: UpResult,
  definitions: readonly Definitions[],
): Promise<Deployed[]> {
  const { config, plan, site } = record;
  const wanted = config.samples && outcome === 'created';
  const missing = forApps.filter((component) => !componentsIn(plan).includes(component));
  if (wanted && missing.length > 0)
    context.progress.note(
      `no sample apps: the cluster has no ${missing.map((component) => componentTable[component].title).join(' and no ')}`,
    );
  const samples = wanted && missing.length === 0;
  if (!samples && definitions.length + config.catalog.length === 0) return [];
  const destination = clusterApps(clusterContext(context), { plan, record, runtime });
  const { marathon } = destination;
  const own = { ...context, options: { ...context.options, timeout: config.timeouts.deployment, wait: true } };
  if (definitions.length > 0) {
    const [{ checkSecrets }, { refuseMistakes }] = await Promise.all([
      import('../secrets.ts'),
      import('../../apps/definitions/mistakes.ts'),
    ]);
    await refuseMistakes(marathon, definitions);
    await checkSecrets(context, destination, definitions);
  }
  const deployed: Deployed[] = [];
  if (samples) {
    const { sampleDefinitions } = await import('../../apps/definitions/samples.ts');
    const { sampleValues, templatesDir } = await import('../sample-values.ts');
    const group = await sampleDefinitions(templatesDir, await sampleValues(plan, site, runtime));
    deployed.push(
      await runDeployment(own, destination, {
        title: 'Sample apps',
        apps: [group.id],
        change: (force) => marathon.putGroup(group, force),
        instances: false,
        // The samples are known to stay up, and the user is waiting for `up`.
        stayUpMs: 0,
      }),
    );
    trace('samples deployed');
  }
  if (config.catalog.length > 0) {
    const { addInTurn } = await import('../deploying/catalog-turn.ts');
    const patient = { ...own, options: { ...own.options, timeout: undefined } };
    // One after the other, since each may need the whole machine to start.
    for (const entry of config.catalog) deployed.push((await addInTurn(patient, destination, entry)).deployed);
  }
  deployed.push(...(await deployDefinitions(own, destination, definitions)));
  return deployed;
}

async function readApps(
  context: CommandContext,
  clusters: ClusterContext,
  config: ClusterConfig,
): Promise<Definitions[]> {
  const { readDefinitions } = await import('../deploying/definitions.ts');
  const { definitions } = await readDefinitions(context, {
    paths: config.apps,
    cluster: { name: config.name, domain: config.network.domain, nodes: config.nodes.length },
    containers: chooseRuntimeAndEngine(config, await clusters.survey(config)).runtime !== 'process',
    build: true,
    // With new labels each time, an `up` without changes would start a deployment.
    label: false,
  });
  return definitions;
}

/** Copies the configuration's secrets to where apps find them. */
async function storeSecrets(context: CommandContext, result: UpResult): Promise<void> {
  if (Object.keys(result.record.config.secrets).length === 0) return;
  const { freshSecrets } = await import('../secrets.ts');
  const { problems } = await freshSecrets(context, result);
  for (const problem of problems) context.progress.warn(problem);
}

/** Whose programs run, and how to try the others: beside this cluster, so that its data stays. */
function programsOf({ name, runtime, nodes }: ClusterPlan): string {
  const services = nodes.flatMap(servicesOf).filter(({ component }) => !componentTable[component].own);
  const original = [...new Set(services.filter(({ engine }) => engine === 'mesos').map(({ component }) => component))];
  const where = runtime === 'docker' ? 'in Docker' : 'as local processes';
  const beside = (engine: string) =>
    `run in a cluster beside it: \`devcluster -c ${name}-${engine} up --engine ${engine}\``;
  if (original.length === 0)
    return `These are devcluster's own servers ${where}; the original programs ${beside('mesos')}`;
  const all = services.every(({ engine }) => engine === 'mesos');
  const titles = original.map((component) => componentTable[component].title).join(', ');
  return `${all ? 'These are the original programs' : `The original programs run for ${titles}`} ${where}; devcluster's own servers ${beside('embedded')}`;
}

function nextStep(outcome: UpResult['outcome'], app: string | undefined): string {
  if (app !== undefined) return `  devcluster logs ${app}`;
  // An existing cluster has its apps; it isn't known whether the samples are among them.
  return outcome === 'created' ? '  devcluster samples deploy' : '  devcluster logs -f';
}

function summary(result: UpResult, deployed: readonly Deployed[], style: Style): string {
  const { record, runtime, leaders, outcome, seconds } = result;
  // A new cluster's choice was explained when it was made.
  const explained = outcome === 'created' && record.config.engine === 'auto';
  const what =
    outcome === 'unchanged'
      ? 'is ready; nothing had to be changed'
      : `is ready${outcome === 'created' ? '' : ` (${outcome})`} in ${seconds.toFixed(2)} s`;
  const present = componentsIn(record.plan);
  const runsApps = forApps.every((component) => present.includes(component));
  const apps = deployed.flatMap((each) => ('state' in each ? each.apps : []));
  return [
    `${style.bold(`Cluster '${record.name}'`)} ${what}`,
    ...(explained ? [] : [style.dim(programsOf(record.plan))]),
    '',
    formatEndpoints(endpointsByLeaders(record.plan, leaders), leaders, style),
    ...formatAccessNotes(accessNotesOf(record, runtime), style),
    ...(apps.length > 0 ? ['', formatList('Apps:', apps)] : []),
    '',
    'Try next:',
    ...(present.includes('console') ? ['  devcluster open'] : []),
    '  devcluster status',
    ...(runsApps ? ['  devcluster apps', nextStep(outcome, apps[0])] : ['  devcluster logs -f']),
    `  eval "$(devcluster env)"`,
    '  devcluster down',
  ].join('\n');
}
