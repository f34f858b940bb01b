// The changes of one app or pod that need no definition, for its page and for its row in the list.

import { appOperations, podOperations } from '../data/actions.ts';
import { pods } from '../data/store.ts';
import { findEarlierInstanceCount } from '../data/versions.ts';
import { performChange } from './change.tsx';

/** A pod is sent whole, so its definition is looked up after the question, during which it may have changed. */
function operationsOf(id: string) {
  const pod = pods.peek().get(id)?.spec;
  return pod ? podOperations(pod) : appOperations(id);
}

export function startWorkload(id: string): Promise<boolean> {
  return performChange(`${id} is being started`, {
    question: `Start ${id}?`,
    action: 'Start',
    effects: [{ kind: 'scale', id }],
    async send(force) {
      const instances = await findEarlierInstanceCount(id, pods.peek().has(id));
      return operationsOf(id).scale(instances, force);
    },
  });
}

export function stopWorkload(id: string): Promise<boolean> {
  return performChange(`${id} is being stopped`, {
    question: `Stop ${id}?`,
    action: 'Stop',
    effects: [{ kind: 'scale', id, instances: 0 }],
    send: (force) => operationsOf(id).scale(0, force),
  });
}

export function scaleWorkload(id: string, instances: number): Promise<boolean> {
  return performChange(`${id} is being scaled to ${instances}`, {
    question: `Scale ${id} to ${instances}?`,
    action: 'Scale',
    effects: [{ kind: 'scale', id, instances }],
    isConfirmed: true,
    send: (force) => operationsOf(id).scale(instances, force),
  });
}

export function restartWorkload(id: string): Promise<boolean> {
  return performChange(`${id} is being restarted`, {
    question: `Restart ${id}?`,
    action: 'Restart',
    effects: [{ kind: 'replace', id }],
    send: (force) => operationsOf(id).restart(force),
  });
}

export function removeWorkload(id: string): Promise<boolean> {
  return performChange(`${id} is being removed`, {
    question: `Remove ${id}?`,
    action: 'Remove',
    effects: [{ kind: 'remove', id }],
    send: (force) => operationsOf(id).remove(force),
  });
}
