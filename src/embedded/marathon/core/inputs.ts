import type { SchedulerEvent } from '../../../protocols/mesos/types.ts';
import type { ProbeAnswer } from '../probe.ts';
import { endDelay } from './delays.ts';
import { reviveOffers } from './demand.ts';
import { beginDeployment } from './deployments.ts';
import { agentLost, reconcile, subscribed } from './framework.ts';
import { checkHealth, judgeHealth } from './health.ts';
import { repeatKill } from './kills.ts';
import { useMatchedOffer } from './launches.ts';
import { takeOffers } from './offers.ts';
import { checkReadiness, judgeReadiness } from './readiness.ts';
import type { AfterStore, AgendaTask, Marathon, Probe } from './state.ts';
import { takeStatus } from './statuses.ts';
import { refillTokens } from './tokens.ts';
import { endOverdue, expunge, giveUp, scaleAll } from './upkeep.ts';

/**
 * Dispatches the core's inputs, except for API requests: the master's events, timers, results of probes, and completed
 * writes to ZooKeeper.
 */

export function takeEvent(marathon: Marathon, event: SchedulerEvent): void {
  const { effects } = marathon;
  switch (event.type) {
    case 'SUBSCRIBED':
      subscribed(marathon, event.subscribed.framework_id.value, event.subscribed.master_info);
      break;
    case 'OFFERS':
      takeOffers(marathon, event.offers.offers);
      break;
    case 'UPDATE':
      takeStatus(marathon, event.update.status);
      break;
    case 'MESSAGE': {
      const { agent_id, executor_id, data } = event.message;
      effects.publish({
        eventType: 'framework_message_event',
        slaveId: agent_id.value,
        executorId: executor_id.value,
        message: [...Buffer.from(data, 'base64')],
      });
      break;
    }
    case 'FAILURE':
      effects.log.info('an agent or executor is gone', { ...event.failure });
      if (event.failure.agent_id && !event.failure.executor_id) agentLost(marathon, event.failure.agent_id.value);
      break;
  }
}

/** Runs the tasks of all timers that are due. */
export function wake(marathon: Marathon): void {
  const { agenda, sources } = marathon;
  while (agenda[0] && agenda[0].at <= sources.monotonic()) perform(marathon, agenda.shift()!.task);
}

function perform(marathon: Marathon, task: AgendaTask): void {
  switch (task.do) {
    case 'refill tokens':
      refillTokens(marathon);
      break;
    case 'revive offers':
      reviveOffers(marathon);
      break;
    case 'end delay':
      endDelay(marathon, task.key, task.delay);
      break;
    case 'repeat kill':
      repeatKill(marathon, task.instanceId, task.kill);
      break;
    case 'check health':
      checkHealth(marathon, task);
      break;
    case 'check readiness':
      checkReadiness(marathon, task);
      break;
    case 'reconcile':
      reconcile(marathon);
      break;
    case 'scale':
      scaleAll(marathon);
      break;
    case 'kill overdue':
      endOverdue(marathon);
      break;
    case 'expunge':
      expunge(marathon);
      break;
    case 'mark inactive':
      giveUp(marathon, task.instanceId, task.since);
      break;
  }
}

export function answered(marathon: Marathon, { for: task }: Probe, answer: ProbeAnswer): void {
  if (task.do === 'check health') judgeHealth(marathon, task, answer);
  else judgeReadiness(marathon, task, answer);
}

/** Runs the first `count` actions of `afterStore`. Call it when the changes that preceded them are stored. */
export function stored(marathon: Marathon, count: number): void {
  for (const next of marathon.afterStore.splice(0, count)) goOn(marathon, next);
}

function goOn(marathon: Marathon, next: AfterStore): void {
  const { effects } = marathon;
  switch (next.do) {
    case 'use offer':
      useMatchedOffer(marathon, next.offer);
      break;
    case 'begin deployment': {
      const { id, groupId, version } = next;
      beginDeployment(marathon, id);
      effects.publish({ eventType: 'group_change_success', groupId, version });
      break;
    }
    case 'acknowledge': {
      const { agent_id, task_id, uuid } = next.status;
      if (agent_id && uuid !== undefined)
        effects.call({ type: 'ACKNOWLEDGE', acknowledge: { agent_id, task_id, uuid } });
    }
  }
}
