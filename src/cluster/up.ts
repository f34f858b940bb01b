import { dirname } from 'node:path';
import { applyDefaults } from '../config/defaults.ts';
import type { LoadedConfig } from '../config/load.ts';
import { presentIn } from '../config/present.ts';
import type { ClusterConfig, Engine } from '../config/types.ts';
import { makePlan } from '../plan/plan.ts';
import type { ClusterPlan, NodeSite, Site } from '../plan/types.ts';
import type { PullPolicy, Runtime, SiteRequest, UnitStatus } from '../runtime/types.ts';
import { adaptCommands, verbatim } from '../support/command-lines.ts';
import { DevclusterError } from '../support/errors.ts';
import { settleAll } from '../support/settle.ts';
import { trace } from '../support/trace.ts';
import { refuseSeed } from './app-time.ts';
import { comparePlans, refuseConflicts, refuseOtherData } from './changes.ts';
import { chooseRuntimeAndEngine, realComponents } from './choose.ts';
import type { ClusterContext } from './context.ts';
import { withCredentials } from './credentials.ts';
import { canFallBack, insteadOfDocker } from './fall-back.ts';
import { pullImages } from './images.ts';
import { keptOn } from './kept-on.ts';
import { withClusterLock } from './lock.ts';
import { reportMissing, reportMove } from './missing-parts.ts';
import { type ClusterOwner, refuseOtherOwner } from './owner.ts';
import { breakDown, breakdownLines, momentsOf } from './readiness/start-up.ts';
import type { Leaders } from './readiness/state.ts';
import { startAndWait, timeLimit } from './readiness/wait.ts';
import { type ClusterRecord, isPlanned, newRecord, type PlannedRecord, refuseOthersFolder } from './record.ts';
import { findRenewals, renewNodes, withoutSteps } from './renew-nodes.ts';
import { stopFirstRelease } from './stop-nodes.ts';
import { downCommand, type Existing, existingOf, hasDataWithoutRecord, rollBack } from './undo-up.ts';
import { doWork, findWork, type Work } from './work.ts';

export interface UpOptions {
  loaded: LoadedConfig;
  /** Which images of real programs to pull; default: the missing ones. */
  pull?: PullPolicy;
  /** Keep a new cluster when its start fails. */
  keepFailed: boolean;
  /** Wait for another command that changes the cluster. */
  wait: boolean;
  /** Makes it a throw-away cluster. It must be new, or belong to this owner already. */
  owner?: ClusterOwner;
}

export interface UpResult {
  record: PlannedRecord;
  runtime: Runtime;
  leaders: Leaders;
  /** `unchanged`: everything ran and was as configured. */
  outcome: 'created' | 'changed' | 'repaired' | 'unchanged';
  /** What there was before, for `undoUp`. A cluster whose data was kept is `created` too. */
  existing: Existing;
  seconds: number;
}

/**
 * Creates the cluster, or updates an existing one to its configuration, and waits until it is ready. If that fails, a
 * new cluster is removed again except for data from before, and an existing one is left as it is.
 * @throws DevclusterError
 */
export async function up(context: ClusterContext, options: UpOptions): Promise<UpResult> {
  const { records } = context;
  const { name } = options.loaded.config;
  await refuseOthersFolder(records.paths);
  const lock = { doing: verbatim('devcluster up'), wait: options.wait, signal: context.signal };
  return withClusterLock(records.paths, name, lock, async () => {
    trace('lock held');
    const begun = performance.now();
    const before = await records.read(name);
    refuseOtherOwner(before, options.owner);
    const config = configFor(options.loaded, before);
    const living = before && before.phase !== 'kept' ? before : undefined;
    if (living) refuseConflicts(living, config);
    else if (before) refuseOtherData(before, config);
    const record: ClusterRecord = {
      ...(living ?? (await startRecord(context, config, before))),
      config,
      configFolder: options.loaded.file === undefined ? undefined : dirname(options.loaded.file),
      configFile: options.loaded.file,
      overrides: { ...before?.overrides, ...options.loaded.overrides },
      ...(options.owner ? { owner: options.owner } : {}),
    };
    refuseSeed(config, record.engine);
    const existing = existingOf(record);
    if (!living) await records.write(record);
    try {
      context.signal.throwIfAborted();
      return { ...(await planAndStart(context, record, living, begun, options)), existing };
    } catch (error) {
      if (existing !== 'cluster' && !options.keepFailed) await rollBack(context, record, existing);
      else if (record.phase === 'creating')
        context.progress.warn(
          adaptCommands`kept as it is: see \`devcluster status\` and \`devcluster logs\`, then \`${downCommand(name, existing)}\``,
        );
      throw error;
    }
  });
}

/**
 * Settings from a flag or variable, when the cluster was made, hold until a flag, a variable or the file says
 * otherwise. So a plain `up` changes nothing.
 */
function configFor(loaded: LoadedConfig, record: ClusterRecord | undefined): ClusterConfig {
  if (!record?.overrides) return loaded.config;
  const configured = Object.fromEntries(Object.entries(loaded.raw).filter(([, value]) => value !== undefined));
  return applyDefaults({ ...record.overrides, ...configured }, loaded.config.name);
}

/** The record of a new cluster; if data was kept, it keeps the ports and addresses too. */
async function startRecord(
  context: ClusterContext,
  config: ClusterConfig,
  kept: ClusterRecord | undefined,
): Promise<ClusterRecord> {
  const wanted = {
    ...config,
    // Data that was kept is only there.
    ...(kept && { runtime: kept.runtime, engine: kept.engine }),
  };
  const choice = chooseRuntimeAndEngine(wanted, await context.survey(wanted));
  if (choice.explanation) context.progress.note(choice.explanation);
  const record = newRecord({ name: config.name, runtime: choice.runtime, engine: choice.engine, config });
  return {
    ...record,
    ...((kept || (await hasDataWithoutRecord(context, record))) && { hasData: true }),
    ...(kept?.site && { site: kept.site, leftPlaces: kept.leftPlaces }),
  };
}

async function planAndStart(
  context: ClusterContext,
  begunAs: ClusterRecord,
  known: ClusterRecord | undefined,
  begun: number,
  options: Pick<UpOptions, 'loaded' | 'pull'>,
): Promise<Omit<UpResult, 'existing'>> {
  const { records, progress, signal } = context;
  const { config } = begunAs;
  const { record: before, runtime, places } = await findPlaces(context, begunAs, known !== undefined);
  const site = withCredentials(places, before.site, config, before.runtime);
  trace('places reserved');
  if (begunAs.site) reportMove(progress, begunAs.site, site);
  for (const remark of site.remarks) if (!known?.site?.remarks.includes(remark)) progress.note(remark);
  const plan = makePlan({ config, site, runtime: before.runtime, engine: before.engine });
  const changes = comparePlans(known?.plan, plan);
  if (known?.plan && changes.removedNodes.length > 0) {
    const kept = await keptOn(known.plan, changes.removedNodes);
    await removeNodes(runtime, known.plan, changes.removedNodes);
    const names = changes.removedNodes.join(', ');
    if (kept.length === 0)
      progress.note(`${names} left the cluster; what apps keep there comes back when it is added again`);
    else
      progress.warn(
        `${names} left the cluster with data of ${kept.join(', ')}, which comes back when it is added again`,
      );
  }
  const outdated = [...new Set([...(known?.outdatedUnits ?? []), ...changes.changedUnits])];
  let record: PlannedRecord = { ...before, site, leftPlaces: placesLeft(before, site), plan, outdatedUnits: outdated };
  await records.write(record);
  trace('planned');
  const pullSeconds = await pullImages(context, runtime, record, options.pull);
  const times: StartTimes = { imagesMs: performance.now(), askedMs: undefined, units: new Map() };

  const { givenTimeout } = options.loaded;
  const waiting = {
    runtime,
    plan,
    timeoutSeconds: givenTimeout ?? timeLimit(config, plan),
    isRealTime: givenTimeout !== undefined,
    serviceTimeoutSeconds: config.timeouts.service,
    signal,
    probe: context.probe,
  };
  const statuses = await inspectOrStop(context, runtime, known?.plan, plan);
  const work = findWork(plan.nodes, statuses);
  const { renewals, newer } = findRenewals(plan, statuses, outdated);
  const later = outdated.filter((id) => newer.includes(id));
  if (later.length > 0) progress.note(`${later.join(', ')} of a newer devcluster: changed by its next \`up\``);
  const left = await renewNodes(renewals, work, { ...waiting, progress }, async ({ id }) => {
    record = { ...record, outdatedUnits: record.outdatedUnits?.filter((other) => other !== id) ?? [] };
    await records.write(record);
    times.imagesMs = performance.now();
  });
  const { leaders, checks } = await startAndWait(
    { ...waiting, nodes: plan.nodes, progress: work.length > 0 ? progress : withoutSteps(progress) },
    (timed) => start(context, timed, plan, left, times),
  );
  trace('ready');
  if (work.length > 0) {
    const { imagesMs, askedMs = imagesMs, units } = times;
    const startUp = { imagesMs, askedMs, readyMs: performance.now(), services: momentsOf(checks, units) };
    for (const line of breakdownLines(breakDown(startUp))) progress.detail(line);
  }

  const seconds = Math.round(performance.now() - begun - pullSeconds * 1000) / 1000;
  const changed =
    outdated.length - later.length + renewals.length + changes.addedNodes.length + changes.removedNodes.length > 0;
  const outcome =
    !known || known.phase === 'creating' ? 'created' : changed ? 'changed' : work.length > 0 ? 'repaired' : 'unchanged';
  const { outdatedUnits: _, hasData: __, ...rest } = record;
  const done: PlannedRecord = {
    ...rest,
    ...(later.length > 0 && { outdatedUnits: later }),
    phase: 'up',
    ...(outcome === 'unchanged' ? {} : { readyInSeconds: seconds }),
  };
  await records.write(done);
  return { record: done, runtime, leaders, outcome, seconds };
}

/** By `performance.now()`. */
interface StartTimes {
  /** When all images were there, or something else had delayed the start after that. */
  imagesMs: number;
  /** When the runtime began to start the first unit. */
  askedMs: number | undefined;
  /** When each unit was started. */
  units: Map<string, number>;
}

function start(
  { progress, signal }: ClusterContext,
  runtime: Runtime,
  plan: ClusterPlan,
  work: readonly Work[],
  times: StartTimes,
): Promise<void> {
  const begun = performance.now();
  return doWork(runtime, plan, work, {
    signal,
    onAsked() {
      times.askedMs ??= performance.now();
    },
    onStarted({ id }) {
      times.units.set(id, performance.now());
      progress.detail(`${id} was started after ${((performance.now() - begun) / 1000).toFixed(2)} s`);
    },
  });
}

/** The state of an existing cluster's units, after those were stopped that can't work with new ones. */
async function inspectOrStop(
  context: ClusterContext,
  runtime: Runtime,
  before: ClusterPlan | undefined,
  plan: ClusterPlan,
): Promise<UnitStatus[]> {
  const inspect = async () => (before ? runtime.inspect(plan) : []);
  const statuses = await inspect();
  const stopped = before !== undefined && (await stopFirstRelease(context, runtime, before, statuses));
  return stopped ? inspect() : statuses;
}

/** Nodes that were removed from the configuration are stopped while the old plan, which still has them, is known. */
async function removeNodes(runtime: Runtime, plan: ClusterPlan, names: readonly string[]): Promise<void> {
  const nodes = plan.nodes.filter((node) => names.includes(node.name));
  await settleAll(nodes.map((node) => runtime.stop(plan, node)));
}

/**
 * Reserves ports and addresses for the cluster where it was chosen to run. If `auto` chose Docker but its engine has no
 * place or no working image, without Docker.
 */
async function findPlaces(
  context: ClusterContext,
  record: ClusterRecord,
  lives: boolean,
): Promise<{ record: ClusterRecord; runtime: Runtime; places: Site }> {
  const runtime = await context.runtime(record.runtime);
  if (lives && record.phase !== 'creating' && isPlanned(record)) await reportMissing(context, runtime, record.plan);
  try {
    return { record, runtime, places: await reserve(runtime, record, lives) };
  } catch (error) {
    const instead = canFallBack(record, lives) ? insteadOfDocker(record, error) : undefined;
    if (!instead || context.signal.aborted) throw error;
    context.progress.note(instead.explanation);
    await runtime
      .remove(record.name, { keepData: false })
      .catch(() =>
        context.progress.warn(adaptCommands('something may be left in Docker, which `devcluster prune` removes')),
      );
    await context.records.write(instead.record);
    return findPlaces(context, instead.record, lives);
  }
}

/**
 * An existing cluster keeps its ports and addresses. If somebody else has them now, it gets others only if it was
 * removed except for its data, or was never ready: then nobody uses the old ones. Task ports stay even then, since an
 * agent with data refuses to start with others.
 */
async function reserve(runtime: Runtime, record: ClusterRecord, lives: boolean): Promise<Site> {
  const { name, config, engine, site, leftPlaces = [], phase } = record;
  const request = { ...siteRequest(config, engine), canFallBack: canFallBack(record, lives) };
  try {
    const known = site && { ...site, nodes: [...site.nodes, ...leftPlaces] };
    return await runtime.reserve(request, known);
  } catch (error) {
    const taken = error instanceof DevclusterError && error.kind === 'conflict';
    const begun = lives && phase === 'creating';
    if ((lives && !begun) || !site || !taken) throw error;
    if (begun) await runtime.remove(name, { keepData: true });
    const hasAgents = presentIn(config).includes('mesos-agent');
    return runtime.reserve({ ...request, keptTaskPorts: hasAgents ? site.nodes : undefined });
  }
}

/** The places of nodes that aren't in the cluster now; of no use once it has moved. */
function placesLeft({ site: before, leftPlaces = [] }: ClusterRecord, now: Site): NodeSite[] | undefined {
  const known = [...(before?.nodes ?? []), ...leftPlaces];
  const nowOf = ({ name }: NodeSite) => now.nodes.find((node) => node.name === name);
  const hasMoved = known.some((place) => (nowOf(place) ?? place).address !== place.address);
  const left = known.filter((place) => !nowOf(place));
  return hasMoved || left.length === 0 ? undefined : left;
}

/** What a runtime needs to know to reserve ports and addresses for a cluster. */
export function siteRequest(config: ClusterConfig, engine: Engine): SiteRequest {
  const real = realComponents(config, engine);
  return {
    cluster: config.name,
    nodes: config.nodes.map(({ name, control, taskPorts }) => ({
      name,
      control,
      ...(taskPorts === undefined ? {} : { taskPorts }),
    })),
    components: presentIn(config),
    ports: config.ports,
    fixedPorts: config.network.fixedPorts,
    dockerNetworks: config.network.dockerNetworks,
    addresses: config.network.addresses,
    publish: config.network.publish,
    subnet: config.network.subnet,
    timeoutSeconds: config.timeouts.up,
    programs:
      real.length === 0
        ? undefined
        : real.map((component) => ({ component, version: config.components[component].version })),
  };
}
