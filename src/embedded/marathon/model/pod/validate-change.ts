import { createErrors } from '../../../../protocols/marathon/definition/json-check.ts';
import { double } from '../../../../protocols/marathon/definition/validate.ts';
import type { PodDefinition } from '../../../../protocols/marathon/pods.ts';
import type { FieldErrors } from '../../../../protocols/marathon/types.ts';
import { sameJson } from '../../../../support/same-json.ts';
import { keepsData, resourcesOf, wantedHostPorts } from '../run-spec.ts';

/** Finds the changes to a pod with persistent volumes that wouldn't fit its existing reservations. */
export function validatePodChange(from: PodDefinition, to: PodDefinition): FieldErrors[] {
  if (!keepsData(from) && !keepsData(to)) return [];
  const errors = createErrors();
  const kept = (pod: PodDefinition) => pod.volumes.filter((volume) => 'persistent' in volume);
  const [before, after] = [kept(from), kept(to)];
  const same =
    before.length === after.length &&
    before.every((volume) => after.some((other) => other.name === volume.name && sameJson(other, volume)));
  if (!same) errors.add('/', 'persistent volumes cannot be updated');
  for (const name of ['cpus', 'mem', 'disk', 'gpus'] as const)
    if (resourcesOf(from)[name] !== resourcesOf(to)[name])
      errors.add('/', `${name} cannot be updated if a pod has persistent volumes`);
  const ports = (pod: PodDefinition) => [...wantedHostPorts(pod)].filter((port) => port !== undefined).sort();
  if (!sameJson(ports(from), ports(to)))
    errors.add('/', 'host ports cannot be updated if a pod has persistent volumes');
  if (to.upgradeStrategy.maximumOverCapacity !== 0)
    errors.add(
      '/upgradeStrategy/maximumOverCapacity',
      `got ${double(to.upgradeStrategy.maximumOverCapacity)}, expected 0.0`,
    );
  return errors.list();
}
