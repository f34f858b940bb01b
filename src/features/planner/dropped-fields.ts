// Marathon 1.11 accepts some fields of an app without storing them, so they would count as a change in every plan.

import { isArchive } from '#protocols/marathon/definition/modernize';
import { isKnownVersion } from '#protocols/marathon/known-version';
import type { MarathonInfo } from '#protocols/marathon/types';
import { isObject } from '#support/values/is-object';
import { isPod } from '../definitions/definition.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';

/** The embedded Marathon stores these fields, and other upstream versions may do so. */
export function isKnownToDropFields({ buildref, version }: Pick<MarathonInfo, 'buildref' | 'version'>): boolean {
  return buildref !== 'embedded' && isKnownVersion(version);
}

/** @param keepsExecutorResources whether the app has them already, or is sent in a group, where Marathon reads them */
export function toStoredForm(definition: WorkloadDefinition, keepsExecutorResources = false): WorkloadDefinition {
  if (isPod(definition)) return definition;
  const app: Record<string, unknown> = structuredClone({ ...definition });
  const { container, healthChecks } = app;
  if (!keepsExecutorResources) deleteField(app, 'executorResources');
  if (Array.isArray(healthChecks)) for (const check of healthChecks) deleteField(check, 'ignoreHttp1xx');
  if (isObject(container) && container.type === 'MESOS') deleteField(container.docker, 'privileged');
  else deleteField(container, 'linuxInfo');
  return { ...convertUris(app), id: definition.id };
}

/** Marathon replaces `uris` with `fetch`, and extracts more kinds of files than the embedded one does. */
function convertUris(app: Record<string, unknown>): Record<string, unknown> {
  const { uris, ...rest } = app;
  const isFurtherArchive = (uri: string) => /^[^?#]*\.(tar|gz)([?#]|$)/.test(uri) && !isArchive(uri);
  if (app.fetch || !Array.isArray(uris) || !uris.some(isFurtherArchive)) return app;
  const isExtracted = (uri: string) => isFurtherArchive(uri) || isArchive(String(uri));
  return { ...rest, fetch: uris.map((uri) => ({ uri, extract: isExtracted(uri) })) };
}

function deleteField(owner: unknown, field: string): void {
  if (isObject(owner)) Reflect.deleteProperty(owner, field);
}
