// The changes that stop and start an app or pod while its data is moved.

import { isPod, withInstances } from '../definitions/definition.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { type ChangeRequest, emptyChange } from './change.ts';

export function planScaling(
  current: { definition: WorkloadDefinition; instances: number },
  instances: number,
): ChangeRequest {
  const { definition } = current;
  // The embedded Marathon would restart a pod that is put unchanged.
  if (current.instances === instances) return emptyChange;
  if (isPod(definition)) return { kind: 'putPod', pod: withInstances(definition, instances) };
  return { kind: 'patchApp', id: definition.id, fields: { instances } };
}

/** Marks a change as a step that `rollback` must not return to. */
export function asInterim(change: ChangeRequest): ChangeRequest {
  return { ...change, options: { purpose: 'restore' } };
}
