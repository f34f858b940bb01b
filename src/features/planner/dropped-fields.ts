// Marathon 1.11 accepts some fields of an app without storing them, so they would count as a change in every plan.
import type { MarathonInfo } from '../../protocols/marathon/types.ts';
import { isObject } from '../../support/values/is-object.ts';
import { isPod } from '../definitions/definition.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';

/** The embedded Marathon stores these fields, and other upstream versions may do so. */
export function isKnownToDropFields({ buildref, version }: Pick<MarathonInfo, 'buildref' | 'version'>): boolean {
  return buildref !== 'embedded' && /^v?1\.11\./.test(version);
}

/** @param keepsExecutorResources whether the app has them already, or is sent in a group, where Marathon reads them */
export function omitDroppedFields(definition: WorkloadDefinition, keepsExecutorResources = false): WorkloadDefinition {
  if (isPod(definition)) return definition;
  const app: Record<string, unknown> = structuredClone({ ...definition });
  const { container, healthChecks } = app;
  if (!keepsExecutorResources) deleteField(app, 'executorResources');
  if (Array.isArray(healthChecks)) for (const check of healthChecks) deleteField(check, 'ignoreHttp1xx');
  if (isObject(container) && container.type === 'MESOS') deleteField(container.docker, 'privileged');
  else deleteField(container, 'linuxInfo');
  return { ...app, id: definition.id };
}

function deleteField(owner: unknown, field: string): void {
  if (isObject(owner)) Reflect.deleteProperty(owner, field);
}
