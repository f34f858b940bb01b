// Finds the apps and files for which a project's definitions are rejected, so that `deploy --watch` can deploy the others.
import { allApps } from '../../definitions/definition.ts';
import type { RenderedDefinitions } from '../../definitions/render.ts';
import { selectApps } from '../../definitions/select-apps.ts';
import type { FailureIsolation } from '../../loading/failure-isolation.ts';

type Validate = (definitions: readonly RenderedDefinitions[]) => Promise<void>;

/** Leaves out the files and apps that have failed so far. */
export function omitFailed(
  definitions: readonly RenderedDefinitions[],
  isolation: FailureIsolation | undefined,
): readonly RenderedDefinitions[] {
  if (!isolation) return definitions;
  const { files, apps } = isolation;
  const soundFiles = definitions.filter(({ source }) => !files.has(source));
  return apps.size === 0 ? soundFiles : soundFiles.map((file) => selectApps(file, (id) => !apps.has(id)));
}

/**
 * Validates a growing part of the project, and records each file or app whose addition is rejected. That also finds one of
 * two definitions that only clash with each other.
 * @throws the error of a validation that fails without any definition
 */
export async function isolateRejections(
  isolation: FailureIsolation,
  files: readonly RenderedDefinitions[],
  validate: Validate,
): Promise<void> {
  await validate([]);
  const accepted: RenderedDefinitions[] = [];
  for (const file of files) {
    const validateBesideAccepted = (part: RenderedDefinitions) => validate([...accepted, part]);
    const errors = new Map<string, unknown>();
    await isolation.attempt(errors, file.source, () => validateBesideAccepted(file));
    if (errors.size > 0) await isolateInFile(isolation, file, validateBesideAccepted);
    accepted.push(...omitFailed([file], isolation));
  }
}

async function isolateInFile(
  isolation: FailureIsolation,
  file: RenderedDefinitions,
  validate: (part: RenderedDefinitions) => Promise<void>,
): Promise<void> {
  const addedIds = new Set<string>();
  const validateAdded = () => validate(selectApps(file, (id) => addedIds.has(id) && !isolation.apps.has(id)));
  // An error in a group's own fields remains without its apps.
  await isolation.attempt(isolation.files, file.source, validateAdded);
  if (isolation.files.has(file.source)) return;
  for (const { id } of allApps(file)) {
    addedIds.add(id);
    await isolation.attempt(isolation.apps, id, validateAdded);
  }
}
