import { graceMs, withDeadline } from '#support/async/deadline';
import { adaptCommands } from '#support/command-lines';
import { amendError, DevclusterError } from '#support/errors';
import { describeMachineLoad } from '#support/time/cpu-contention';
import { describeOverload } from '#support/time/lag-aware-clock';
import { describeUnreachable, mayHaveBeenProcessed } from '../../clients/http.ts';
import { outageOf } from '../../cluster/status.ts';
import type { Outage } from '../../components/outage.ts';
import { isFailedDeployment } from '../../features/rollout/deployment-error.ts';
import { accountsForTimeout } from '../../features/rollout/strongest-evidence.ts';
import { locksOf } from '../../features/rollout/submit-when-unlocked.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import { describeRunningStart } from '../cluster/running-start.ts';
import type { CommandContext } from '../table/spec.ts';
import { findFullClusterDisk, mayComeFromFullDisk, withFullDisk } from './full-disk.ts';

const usesTarget = (context: CommandContext) => 'findTarget' in context && context.targetChoice.isInEffect();

/** Replaces a command's error by one that names the root cause: a starting or stopped cluster, lost nodes or a full disk. */
export async function explainRootCause(thrown: unknown, context: CommandContext): Promise<unknown> {
  // The lock is read before the nodes, so that a start which ends in between isn't taken for an outage.
  const runningStart = await findRunningStart(thrown, context).catch(() => undefined);
  const explained = await explainUnreachable(withLockOption(thrown, context), context);
  if (runningStart) return withRunningStart(explained as DevclusterError, thrown as DevclusterError, runningStart);
  const error = await explainOverload(await explainMissingApp(explained, context), context);
  if (!mayComeFromFullDisk(error)) return error;
  try {
    if (await usesTarget(context)) return error;
    const cluster = await openCluster(context).catch(() => undefined);
    const disk = await findFullClusterDisk(context, cluster?.plan.runtime ?? 'process');
    return disk ? withFullDisk(error, disk) : error;
  } catch {
    return error;
  }
}

/** An id without its first slash may have been taken for a node. */
const unknownIdCodes = ['MARATHON_NOT_FOUND', 'NO_SUCH_NODE'];

async function explainMissingApp(error: unknown, context: CommandContext): Promise<unknown> {
  if (!(error instanceof DevclusterError) || !unknownIdCodes.includes(error.code)) return error;
  try {
    if (await usesTarget(context)) return error;
    return await (await import('./undeployed-app.ts')).explainUndeployedApp(error, context);
  } catch {
    return error;
  }
}

/** A cluster causes these errors until it has started. */
const notStartedCodes = ['NO_SUCH_CLUSTER', 'NODE_NOT_RUNNING', 'SERVICE_UNREACHABLE'];

async function findRunningStart(error: unknown, context: CommandContext): Promise<string | undefined> {
  if (!(error instanceof DevclusterError) || !notStartedCodes.includes(error.code)) return undefined;
  return (await usesTarget(context)) ? undefined : describeRunningStart(context);
}

/** Replaces the cause and the hint. The code, exit code and details of `explained` still say what has failed. */
function withRunningStart(explained: DevclusterError, thrown: DevclusterError, runningStart: string): DevclusterError {
  const [, ...outcome] = thrown.message.split('\n');
  const hint = mayHaveBeenProcessed(thrown)
    ? adaptCommands('Wait until it is done. After that, `devcluster apps` shows whether the change was stored.')
    : 'Wait until it is done, then try again.';
  return amendError(explained, { message: [runningStart, ...outcome].join('\n'), hint });
}

/** Adds to a timeout on the user's own cluster that the machine is overloaded, by its load or by a node's report. */
async function explainOverload(error: unknown, context: CommandContext): Promise<unknown> {
  if (!(error instanceof DevclusterError)) return error;
  // The error may name the overload already, or nodes that are down, which explain it.
  const details = error.details as { overload?: string; outage?: Outage } | undefined;
  if (details?.overload || details?.outage) return error;
  if (isFailedDeployment(error) && error.details?.troubles?.some(accountsForTimeout)) return error;
  const isTimeout = error.kind === 'timeout' || ['DEPLOYMENT_TIMEOUT', 'SERVICE_UNREACHABLE'].includes(error.code);
  const findOverload = async () => {
    if (await usesTarget(context)) return undefined;
    const readUnits = () => openCluster(context).then(({ plan, runtime }) => runtime.inspect(plan));
    const units = await withDeadline(readUnits(), performance.now() + graceMs, () => error).catch(() => []);
    return describeOverload('a node', Math.max(0, ...units.map(({ lostMs = 0 }) => lostMs))) ?? describeMachineLoad();
  };
  const overload = isTimeout && (await findOverload().catch(() => undefined));
  if (!overload) return error;
  return Object.assign(error, {
    message: `${error.message}\nPossible cause: ${overload}`,
    details: { ...details, overload },
  });
}

/** Adds to the hint of a lock the option that gets past it, if this command has one that wasn't given. */
function withLockOption(error: unknown, { options }: CommandContext): unknown {
  if (!(error instanceof DevclusterError)) return error;
  const isDeployment = locksOf(error).length > 0;
  if (!isDeployment && error.code !== 'CLUSTER_LOCKED') return error;
  const lacks = (name: string) => name in options && !(options as Record<string, unknown>)[name];
  const option = isDeployment && lacks('force') ? '--force to cancel it' : lacks('wait') && '--wait';
  return option ? Object.assign(error, { hint: `Wait until it is done, or add ${option}.` }) : error;
}

/** Adds the outage behind the servers' errors to the message. The code and exit code still say what has failed. */
function withOutage(error: DevclusterError, outage: Outage | undefined): DevclusterError {
  if (!outage) return error;
  // The first line has the servers' errors, and any further lines say what became of the change.
  const [firstLine = '', ...outcome] = error.message.split('\n');
  const { service } = (error.details ?? {}) as { service?: string };
  const symptom = service === undefined ? firstLine : describeUnreachable(service);
  const cause = outage.leaderless ? [`${symptom}: ${outage.message}`] : [firstLine, outage.message];
  const message = [...cause, ...outcome].join('\n');
  const followUpHint = mayHaveBeenProcessed(error)
    ? adaptCommands(' After that, `devcluster apps` shows whether the change was stored.')
    : '';
  const details = { ...(error.details as object | undefined), outage };
  return amendError(error, { message, hint: outage.hint + followUpHint, details });
}

/**
 * If a service doesn't answer because nodes are down or Docker isn't running, returns an error that says so.
 */
async function explainUnreachable(error: unknown, context: CommandContext): Promise<unknown> {
  if (!(error instanceof DevclusterError) || error.code !== 'SERVICE_UNREACHABLE') return error;
  try {
    if (await usesTarget(context)) return error;
    const { plan, runtime } = await openCluster(context);
    const units = await runtime.inspect(plan);
    if (units.some(({ state }) => state !== 'stopped')) return withOutage(error, outageOf(plan, units));
    return new DevclusterError('missing', 'CLUSTER_STOPPED', `The cluster '${plan.name}' is stopped`, {
      hint: adaptCommands('Run `devcluster start` first.'),
      cause: error,
    });
  } catch (failure) {
    return failure instanceof DevclusterError && failure.code === 'NO_DOCKER' ? failure : error;
  }
}
