// Adds to an incident what the rules of a diagnosis find in its task.

import type { Workload } from '../../../protocols/marathon/workload.ts';
import { awaitLaunch, type Cause } from '../../diagnosis/cause.ts';
import { domainOf, type Evidence } from '../../diagnosis/evidence.ts';
import { observeTask } from '../../diagnosis/inspect.ts';
import type { Observation } from '../../diagnosis/observation.ts';
import { describeTask } from '../../diagnosis/task-profile.ts';
import type { Incident, IncidentOf } from '../types.ts';

/** The other rules are about tasks that have never worked. */
const rulesWithoutOutput = ['memory', 'url-port', 'disk'];
const rulesAboutOutput = ['error', 'missing-variable', 'localhost', 'peer-port'];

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
    urlPortIndex: incident.kind === 'requests' && isGatewayFailure(incident) ? incident.portIndex : undefined,
    seen: {},
    lookups: [],
    domain: domainOf(evidence),
  };
  // Without its check, the task gets no request from its agent.
  const observations = await observeTask(situation, { ...task, check: undefined }, evidence);
  // The last error of a task that was killed or didn't respond may be old, and about something else.
  const isFromOutside = isGatewayFailure(incident) || (incident.kind === 'ended' && isKilled(incident));
  const rules = isFromOutside ? rulesWithoutOutput : [...rulesWithoutOutput, ...rulesAboutOutput];
  return observations.filter(({ rule }) => rules.includes(rule));
}

/** Whether a proxy has responded in the place of the task. */
export const isGatewayFailure = (incident: Incident): boolean =>
  incident.kind === 'requests' && incident.gatewayFailure !== undefined;

const isKilled = ({ wasUnhealthy, reason }: IncidentOf<'ended'>) => wasUnhealthy || reason.isOutOfMemory;

function toCause(incident: IncidentOf<'ended' | 'requests'>): Cause {
  if (incident.kind === 'requests') return awaitLaunch(false);
  const { reason, sentence: end, taskId, count: starts, line } = incident;
  return { kind: 'ended', reason, end, taskId, starts, nextTrySeconds: 0, lines: line ? [line] : [] };
}
