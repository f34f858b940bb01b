// Adds to an incident what the rules of a diagnosis find in its task.
import type { Workload } from '../../protocols/marathon/workload.ts';
import { awaitLaunch, type Cause } from '../diagnosis/cause.ts';
import type { Evidence } from '../diagnosis/diagnose.ts';
import { observeTask } from '../diagnosis/inspect.ts';
import type { Observation } from '../diagnosis/rules/types.ts';
import { describeTask } from '../diagnosis/task-profile.ts';
import type { IncidentOf } from './types.ts';

/** The other rules are about tasks that have never worked. */
const rulesForRunningTasks = ['error', 'memory', 'url-port', 'missing-variable', 'localhost', 'peer-port', 'disk'];

export async function observeIncident(
  incident: IncidentOf<'ended' | 'requests'>,
  workloads: readonly Workload[],
  evidence: Evidence,
): Promise<Observation[]> {
  const workload = workloads.find(({ id }) => id === incident.app);
  const task = workload && describeTask(workload, incident.taskId);
  if (!workload || !task) return [];
  const situation = {
    cause: toCause(incident),
    workload,
    peers: workloads.filter((each) => each !== workload),
    urlPortIndex: incident.kind === 'requests' && incident.gatewayFailure ? incident.portIndex : undefined,
    seen: {},
    lookups: [],
    domain: evidence.domain ?? 'mesos',
  };
  // Without its check, the task gets no request from its agent.
  const observations = await observeTask(situation, { ...task, check: undefined }, evidence);
  return observations.filter(({ rule }) => rulesForRunningTasks.includes(rule));
}

function toCause(incident: IncidentOf<'ended' | 'requests'>): Cause {
  if (incident.kind === 'requests') return awaitLaunch(false);
  const { reason, sentence: end, taskId, count: starts, line } = incident;
  return { kind: 'ended', reason, end, taskId, starts, nextTrySeconds: 0, lines: line ? [line] : [] };
}
