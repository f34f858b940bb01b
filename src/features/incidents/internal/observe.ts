// Adds to an incident what the rules of a diagnosis find in its task.

import type { Workload } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { chooseWording } from '#support/wording';
import { awaitLaunch, type Cause } from '../../diagnosis/cause.ts';
import { domainOf, type Evidence } from '../../diagnosis/evidence.ts';
import { observeTask } from '../../diagnosis/inspect.ts';
import type { Observation } from '../../diagnosis/observation.ts';
import { describeTask } from '../../diagnosis/task-profile.ts';
import type { Incident, IncidentOf } from '../types.ts';
import { findRequestPeriod } from './request-period.ts';

/** The other rules are about tasks that have never worked. */
const rulesWithoutOutput = ['memory', 'url-port', 'disk'];
const rulesAboutOutput = ['error', 'missing-variable', 'localhost', 'peer-port'];

/** @param others the incidents whose requests may have been close to this one's */
export async function observeIncident(
  incident: IncidentOf<'ended' | 'requests'>,
  workloads: readonly Workload[],
  evidence: Evidence,
  others: readonly Incident[],
): Promise<Observation[]> {
  const workload = workloads.find(({ id }) => id === incident.app);
  const task = workload && describeTask(workload, incident.taskId);
  if (!workload || !task) return [];
  // A task that was killed or didn't respond has written nothing about that.
  const isFromOutside = isGatewayFailure(incident) || (incident.kind === 'ended' && isKilled(incident));
  const period = incident.kind === 'requests' && !isFromOutside ? findRequestPeriod(incident, others) : undefined;
  const situation = {
    hasWorked: true,
    period,
    // Without the time of a request, no line is known to belong to it.
    failureLines: incident.kind === 'requests' || isFromOutside ? [] : undefined,
    cause: toCause(incident),
    workload,
    peers: workloads.filter((each) => each !== workload),
    urlPortIndex: incident.kind === 'requests' && isGatewayFailure(incident) ? incident.portIndex : undefined,
    seen: {},
    lookups: [],
    domain: domainOf(evidence),
  };
  // Without its check, the task gets no request from its agent.
  const observations = await observeTask(situation, { ...task, check: undefined }, withoutRefusals(evidence));
  if (isFromOutside) return observations.filter(({ rule }) => rulesWithoutOutput.includes(rule));
  const relevant = observations.filter(({ rule }) => [...rulesWithoutOutput, ...rulesAboutOutput].includes(rule));
  return relevant.length > 0 || !lacksQuote(incident) ? relevant : [pointToOutput(incident)];
}

/** A refused connection is an incident of its own. */
const withoutRefusals = (evidence: Evidence): Evidence => ({ ...evidence, refusedConnections: undefined });

const lacksQuote = (incident: IncidentOf<'ended' | 'requests'>): boolean =>
  incident.kind === 'requests' || !incident.line;

function pointToOutput({ app, kind }: Incident): Observation {
  const command = chooseWording({
    cli: adaptCommands`devcluster logs ${app}${kind === 'ended' ? ' --finished' : ''}`,
    library: `cluster.logs('app:${app}')`,
  });
  return { rule: 'output', fact: `\`${command}\` has its output.` };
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
