// Explains health checks and readiness checks that fail.

import { isPodStatus } from '#protocols/marathon/workload';
import type { Cause } from '../../cause.ts';
import { type CheckFailure, readMissingProgram } from '../../check-failure.ts';
import { quote } from '../../observation.ts';
import type { RuleResult, Situation } from './types.ts';
import { nameSubject } from './wording.ts';

function findCheckFailure(cause: Cause): CheckFailure | undefined {
  if (cause.kind === 'unhealthy') return cause.reason;
  return cause.kind === 'starting' && 'check' in cause.reason ? cause.reason.failure : undefined;
}

export function readCheckStatus(cause: Cause): number | undefined {
  const failure = findCheckFailure(cause);
  return failure?.type === 'status' ? failure.status : undefined;
}

export function findFailedCheckStatus(situation: Situation): RuleResult {
  const { cause, task, checkStatus: status } = situation;
  if (status === undefined || !task?.check) return undefined;
  const { name, path = 'it' } = task.check;
  const fact = readCheckStatus(cause) ? undefined : `${nameSubject(task)} returns ${status} for GET ${path}.`;
  const host = status === 400 && findCheckedHost(situation);
  if (host)
    return {
      fact: `${fact ? `${fact} ` : ''}The ${name} sends the header \`Host: ${host}\`.`,
      remedy: `Let the program accept any host on ${path}, since that address differs from task to task. In Django, that is ALLOWED_HOSTS.`,
    };
  if (status === 404 || status === 405)
    return { fact, remedy: `Set the ${name}'s \`path\` to one that the program serves, or make it serve ${path}.` };
  if (status === 401 || status === 403)
    return { fact, remedy: `Serve ${path} without a login, since the ${name} sends no credentials.` };
  if (status < 400) return { fact, remedy: `Add ${status} to \`httpStatusCodesForReady\`, or use another \`path\`.` };
  return {
    fact,
    remedy: `The ${name} reaches the program, so fix what makes it return ${status}, or give it longer to start.`,
  };
}

/** Marathon calls a task's host port, or else its own address. An agent calls the task from inside its node. */
function findCheckedHost({ task, seen }: Situation): string | undefined {
  const { port, isRunByAgent } = task?.check ?? {};
  if (!port?.number) return undefined;
  if (!isRunByAgent && port.hostPort) return `${task?.host}:${port.hostPort}`;
  const isOnLoopback = seen.sockets?.every(({ address }) => address !== task?.host) ?? true;
  const nodeAddress = isRunByAgent && isOnLoopback ? '127.0.0.1' : task?.host;
  return `${seen.addresses?.[0] ?? nodeAddress}:${port.number}`;
}

export function findFailedCheckCommand({ cause, task }: Situation): RuleResult {
  const failure = findCheckFailure(cause);
  const program = failure?.type === 'missing-program' && readMissingProgram(failure.response);
  if (!program) return undefined;
  const where = task?.hasImage ? 'in the image' : 'on the node';
  return { remedy: `Install ${quote(program)} ${where}, where the check runs, or use an HTTP or TCP check.` };
}

export function findMisdirectedCheck({ cause, task }: Situation): RuleResult {
  if (findCheckFailure(cause)?.type === 'not-tls')
    return {
      fact: "Its health check uses HTTPS, but the port doesn't speak TLS.",
      remedy: "Use HTTP as the check's `protocol`.",
    };
  const port = task?.check?.unmappedPort;
  if (port === undefined || cause.kind === 'ended') return undefined;
  return {
    fact: `Marathon sends its health check to port ${port} of the node, which doesn't lead to the container.`,
    remedy: "Replace the check's `port` by `portIndex`, the index of a port mapping.",
  };
}

/** Marathon counts a killed task as a failure only if a health check was the reason. */
export function wasKilledByCheck({ workload, cause }: Pick<Situation, 'workload' | 'cause'>): boolean {
  if (isPodStatus(workload) || workload.lastTaskFailure?.state !== 'TASK_KILLED') return false;
  const { taskId, version } = workload.lastTaskFailure;
  if (cause.kind === 'ended') return cause.taskId === taskId;
  return cause.kind === 'unhealthy' && version >= workload.versionInfo.lastConfigChangeAt;
}

export function findShortGracePeriod(situation: Situation): RuleResult {
  const { cause, task, workload } = situation;
  const seconds = task?.check?.graceSeconds;
  const wasKilled = wasKilledByCheck(situation);
  // An app whose deployment is over has been healthy, so its grace period was long enough.
  const wasHealthy = !isPodStatus(workload) && (workload.deployments ?? []).length === 0;
  if (seconds === undefined || wasHealthy || (cause.kind !== 'unhealthy' && !wasKilled)) return undefined;
  // A task that has passed an extra probe can be unhealthy before its grace period is over.
  if (situation.hasWorked) return undefined;
  // More time doesn't help a task that has opened the checked port, or whose check can never pass.
  const isListening = situation.seen.sockets?.some(({ port }) => port === task?.check?.port?.number);
  if (isListening || situation.checkStatus || findFailedCheckCommand(situation) || findMisdirectedCheck(situation))
    return undefined;
  const consequence = wasKilled ? ', and was killed for that' : '';
  return {
    fact: `${nameSubject(task)} failed its health check after its grace period of ${seconds} s${consequence}.`,
    remedy: 'If the program only needs longer to start, raise `gracePeriodSeconds`.',
  };
}
