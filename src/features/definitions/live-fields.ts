// Adds what a build's `live` changes to an app's definition, and takes it out again. Everything in this file is pure.
// The planner and `prepare` compare definitions without these fields, so starting `--watch` makes no migration due.
//
// Live folders are mounts, because a copy into a container is lost when Marathon starts the task again. The price is
// that the Docker daemon must have the user's files, and that a live version doesn't keep its code.
import { type LiveVersion, liveLabel, parseLiveLabel } from '#protocols/marathon/live-label';
import { sameJson } from '#support/values/same-json';
import { listObjects, type WorkloadDefinition, type WorkloadFields } from './shape.ts';

/** What an app gets under `deploy --watch`. */
export interface LiveFields {
  version: LiveVersion;
  cmd?: string | undefined;
}

export function readLiveVersion({ labels }: WorkloadFields): LiveVersion | undefined {
  return parseLiveLabel(labels?.[liveLabel]);
}

export function addLiveFields(app: WorkloadDefinition, { version, cmd }: LiveFields): WorkloadDefinition {
  const mounts = Object.entries(version.mounts).map(([containerPath, hostPath]) => ({
    containerPath,
    hostPath,
    mode: 'RO',
  }));
  const mounted = {
    ...app,
    container: { ...app.container, volumes: [...listObjects(app.container?.volumes), ...mounts] },
    labels: { ...app.labels, [liveLabel]: JSON.stringify(version) },
  };
  return cmd === undefined ? mounted : withCommand(mounted, { cmd }, omitEntrypoint(listParameters(app)));
}

/**
 * Returns an app as it would run without `live`. A version that isn't live is returned as it is.
 * @param plain supplies the command that `live` has replaced
 */
export function removeLiveFields<T extends WorkloadFields>(app: T, plain: WorkloadDefinition): T {
  const version = readLiveVersion(app);
  if (!version) return app;
  const { [liveLabel]: _, ...labels } = app.labels ?? {};
  const volumes = listObjects(app.container?.volumes).filter((each) => !(`${each.containerPath}` in version.mounts));
  const unmounted = { ...app, labels, container: { ...app.container, volumes } };
  if (!version.replacesCommand) return unmounted;
  const [running, desired] = [listParameters(app), listParameters(plain)];
  const parameters = sameJson(running, omitEntrypoint(desired)) ? desired : running;
  return withCommand(unmounted, plain, parameters);
}

const listParameters = ({ container }: WorkloadFields) => listObjects(container?.docker?.parameters);
const omitEntrypoint = (parameters: Record<string, unknown>[]) => parameters.filter(({ key }) => key !== 'entrypoint');

function withCommand<T extends WorkloadFields>(
  app: T,
  { cmd, args }: { readonly [field: string]: unknown },
  parameters: readonly object[],
): T {
  const { cmd: _cmd, args: _args, ...fields } = app as T & { cmd?: unknown; args?: unknown };
  const container = { ...app.container, docker: { ...app.container?.docker, parameters } };
  return {
    ...fields,
    ...(cmd !== undefined && { cmd }),
    ...(args !== undefined && { args }),
    container,
  } as unknown as T;
}
